/** What is stored about a log file between two runs. */
import { createHash } from 'node:crypto'

export interface FileState {
  /** The last name that it had inside the pattern. */
  path: string
  /** The file behind `path`, if that leads through a symbolic link. */
  target?: string
  /** Device and inode. A blank and `since` follow when that file has other content. */
  id: string
  /** The id of the file that had the content first, if that was another one. */
  origin?: string
  /** It distinguishes the contents that had the same id one after the other. */
  since: number
  /** The outputs have accepted everything below it. */
  offset: number
  /** The checksum of the first `headSize` bytes. */
  headSize: number
  head: string
  /** `Head.lineSums` in Base64. They recognize a copy that is shorter than `headSize`. */
  lineSums?: string
  /** The checksum of the sample before `offset`. Empty if it is not known. */
  tail: string
  /** Earlier values of `offset` and `tail`, the oldest first. Reading continues at one of them if the file loses its end. */
  marks?: [number, string][]
  /** The size of the content when it was last seen. */
  size?: number
  /** The size on disk of a file that does not grow: it is compressed, or a copy that lacks the last lines of the original. */
  finalSize?: number
  /** When the file was first and last seen at `path`, in ms since 1970. */
  firstSeenMs?: number
  seenMs?: number
  /** When it was given up, in ms since 1970. It is remembered for a while, because a copy may appear, or its disk may be mounted again. */
  goneMs?: number
}

/** The stored states of one input. */
export interface FileStates {
  /** The states of earlier runs whose paths belong to the input. */
  claim(): FileState[]
  /** A state outside of those for the file with this id, or `taken` while another input reads the file under its earlier name. */
  inherit(id: string, path: string): FileState | 'taken' | undefined
  begin(id: string, path: string): FileState
  forget(state: FileState): void
  /** `isNew`: lines may be sent only after the next save, which keeps their identity the same after a crash. */
  changed(isNew?: boolean): void
}

export const checksum = (bytes: Uint8Array | string): string => createHash('sha256').update(bytes).digest('hex').slice(0, 32)

/** Identifies the content for outputs, together with `since`. A copy of the file has the same origin. */
export const originOf = ({ id, origin }: FileState): string => origin ?? id
/** The file of the state has other content now. */
export const isDetached = ({ id }: FileState): boolean => id.includes(' ')
export const inodeOf = (id: string): string => id.replace(/^.*:| .*$/g, '')
