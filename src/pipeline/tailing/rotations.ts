/** Finds the files that had the name of a log between two scans, and copies of it. The pattern need not match them. */
import { basename } from 'node:path'
import type { Host } from '../../host/host.ts'
import type { FileState } from './file-state.ts'
import type { Folders, Found } from './folders.ts'
import { mayBeMadeOf } from './rotated-names.ts'

/** One look may miss a file, because rotation renames several files one after the other. */
export const searchMs = 1_000
/** The coarsest modification times of a file system. */
const timeStepMs = 2_000

interface Rotation {
  readonly path: string
  readonly target: string | undefined
  /** Files that were modified earlier are known, or were there before the input. */
  readonly afterMs: number
  /** In monotonic ms. */
  readonly until: number
}

export class Rotations {
  readonly #host: Host
  /** When the input first saw a file, in ms since 1970. */
  readonly #firstSeenMs: number
  readonly #recent = new Map<string, Rotation>()

  constructor(host: Host, earlier: readonly FileState[]) {
    this.#host = host
    this.#firstSeenMs = earlier.reduce((first, { firstSeenMs = first }) => Math.min(first, firstSeenMs), host.clock.now())
  }
  /** The path of the state may have another content than at the last scan. */
  note({ path, target, seenMs }: FileState): void {
    if (seenMs === undefined) return
    const known = this.#recent.get(target ?? path)
    const afterMs = Math.min(Math.max(seenMs - timeStepMs, this.#firstSeenMs + 1), known?.afterMs ?? Infinity)
    this.#recent.set(target ?? path, { path, target, afterMs, until: this.#host.clock.monotonic() + searchMs })
  }
  async *candidates(folders: Folders): AsyncGenerator<Pick<Rotation, 'path' | 'target'> & { found: Found }> {
    const { clock, disk } = this.#host
    for (const [real, { path, target, afterMs, until }] of this.#recent) {
      if (clock.monotonic() >= until) this.#recent.delete(real)
      // A link may move from one dated file to the next.
      const hasMoved = basename(real) !== basename(path) && real !== (await disk.realPath?.(path).catch(() => real))
      for (const found of await folders.relativesOf(real))
        if (found.modifiedMs >= afterMs && (hasMoved || mayBeMadeOf(found.path, real))) yield { path, target, found }
    }
  }
}
