/** Decides whether a new file has content of its own, or is a copy that rotation made of a known file. Names count where bytes cannot. */
import { inodeOf, isDetached } from './file-state.ts'
import type { FollowedFile } from './followed-file.ts'
import type { Head } from './head.ts'
import type { LogFile } from './log-file.ts'
import { familyOf, isRotationOf, mayBeMadeOf } from './rotated-names.ts'

/** Different files may have the same beginning up to this size. */
export const copySizeMin = 256

/**
 * - `successor`: the content continues in the new file.
 * - `short`: the same, but the copy ends before the bytes that were read from the original.
 * - `copy`: the original is still there, and the new file has nothing else.
 * - `twin`: the same, but its name is not that of a copy. It may be the log of another writer.
 * - `unknown`: the original has just lost its content. The next scan decides.
 */
type Relation = 'separate' | 'successor' | 'short' | 'copy' | 'twin' | 'unknown'

export const hasCopyName = (found: FollowedFile, known: FollowedFile): boolean =>
  known.names.some((name) => mayBeMadeOf(found.location, name))

/** `found` is blank and open. `known` is open if its file exists. */
export async function relationOf(found: FollowedFile, head: Head, known: FollowedFile): Promise<Relation> {
  const isNamed = hasCopyName(found, known)
  const isLong = Math.min(head.bytes.length, known.state.headSize) >= copySizeMin
  const file = found.file!
  if (known.file) {
    if (!isNamed && !isLong) return 'separate'
    const relation = await toOpen(file, known.file, async () =>
      (await known.file!.isRemoved()) ? true : isLong && isRotationOf(known.firstPath, found.location),
    )
    // The original must have had the content during the whole comparison.
    known.isOverwritten ||= !(await known.isIn(known.file))
    if (known.isOverwritten) return 'unknown'
    return relation !== 'copy' || (isNamed && isLong) || file.isCompressed ? relation : 'twin'
  }
  const wasCompared = found.copied?.original === known && found.copied.size === (await file.size())
  const isSameFile = inodeOf(found.state.id) === inodeOf(known.state.id) && found.location === known.state.path
  if (isSameFile || !(isNamed || isLong || wasCompared)) return 'separate'
  const continues = await known.isContinuedBy(file)
  if (continues === 'no') return 'separate'
  if (continues === 'yes' && head.bytes.length >= known.state.headSize) return 'successor'
  // A writer adds lines between the copy and the truncation. They may have been read from the original.
  const isOlder = isLong && found.modifiedMs <= (known.state.goneMs ?? 0)
  const isWholeHead = head.bytes.length === known.state.headSize
  const isCopy =
    known.place === 'missing'
      ? isNamed || wasCompared || (isLong && isWholeHead && isDetached(known.state))
      : isNamed && (wasCompared || isOlder || isWholeHead)
  return isCopy ? 'short' : 'separate'
}
/** `mayContinue`: a longer file that has all of the original takes its place. */
async function toOpen(file: LogFile, original: LogFile, mayContinue: () => Promise<boolean>): Promise<Relation> {
  const { size, tail } = await file.end()
  const same = await original.before(size)
  if (same) return tail?.equals(same) ? 'copy' : 'separate'
  if (!(await mayContinue())) return 'separate'
  const end = await original.end()
  const there = await file.before(end.size)
  return there && end.tail?.equals(there) ? 'successor' : 'separate'
}

/** Whether the file with the id of a state that has no checksums is still that file, and not a new one with its inode. */
export async function isPlausible({ state, position }: FollowedFile, path: string, file: LogFile): Promise<boolean> {
  if (state.headSize > 0 || position === 0) return true
  return state.path === '' || familyOf(path) === familyOf(state.path) || (await file.before(position))?.at(-1) === 10
}
