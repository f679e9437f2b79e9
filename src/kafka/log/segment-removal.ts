/**
 * Deletes segments in two steps. Their files are renamed at once, so that the next start deletes them after a crash, and deleted after
 * `file.delete.delay.ms`, so that running reads can finish. A file stays open beyond that while responses send ranges of it.
 */
import type { Host } from '../../host/host.ts'
import type { Segment } from './segment.ts'
import type { SnapshotFiles } from './snapshot-files.ts'

/** The log, with its current state when the files are deleted: the directory may have been renamed by then. */
interface RemovedFrom {
  readonly directory: string
  readonly config: { readonly fileDeleteDelayMs: number }
}

/** An open file keeps its space on the disk, so a client that stops reading must not keep it for ever. */
const keptOpenMsMax = 600_000

export class SegmentRemoval {
  readonly #host: Host
  readonly #log: RemovedFrom
  readonly #snapshots: SnapshotFiles
  /**
   * Which segment has the renamed files, by base offset. After compaction or truncation a later segment has the same names, and its files
   * replace those of the earlier one.
   */
  readonly #owners = new Map<number, { readonly segment: Segment; deletion?: Promise<unknown> }>()

  constructor(host: Host, log: RemovedFrom, snapshots: SnapshotFiles) {
    this.#host = host
    this.#log = log
    this.#snapshots = snapshots
  }

  /**
   * Renames the files. The returned function deletes them later. Call it when the log no longer has the segments: readers may open their
   * files until then. Missing files are ignored.
   */
  async begin(gone: readonly Segment[], { snapshots }: { snapshots: boolean }): Promise<() => void> {
    const snapshotPaths: string[] = []
    for (const segment of gone) {
      const earlier = this.#owners.get(segment.baseOffset)
      this.#owners.set(segment.baseOffset, { segment })
      // A range of the earlier segment would be sent from this one's file, if its own had to be opened again.
      if (earlier) this.#afterRanges(earlier.segment, () => earlier.segment.generation++)
      if (earlier?.deletion) await earlier.deletion
      await segment.retire()
      const snapshot = snapshots ? await this.#snapshots.retire(this.#log.directory, segment.baseOffset) : undefined
      if (snapshot !== undefined) snapshotPaths.push(snapshot)
    }
    return () =>
      this.#host.timers.set(this.#log.config.fileDeleteDelayMs, () => {
        for (const segment of gone) void this.#finish(segment)
        void this.#delete(snapshotPaths)
      })
  }
  async #finish(segment: Segment): Promise<void> {
    this.#afterRanges(segment, () => segment.close())
    const owner = this.#owners.get(segment.baseOffset)
    if (owner?.segment !== segment) return
    await (owner.deletion = this.#delete(segment.paths))
    if (this.#owners.get(segment.baseOffset) === owner) this.#owners.delete(segment.baseOffset)
  }
  /** Keeps the file open until its ranges are sent, because it is about to lose its name. `end` makes the remaining ones invalid. */
  #afterRanges({ log, unsentRanges }: Segment, end: () => void): void {
    if (unsentRanges.isEmpty) return end()
    const sent = (): Promise<void> =>
      new Promise((done) => {
        const timer = this.#host.timers.set(keptOpenMsMax, done)
        unsentRanges.onEmpty(() => {
          timer.cancel()
          done()
        })
      })
    void log.with(sent).then(end, end)
  }
  #delete(paths: readonly string[]): Promise<unknown> {
    return Promise.allSettled(paths.map((path) => this.#host.disk.remove(`${this.#log.directory}/${nameOf(path)}`)))
  }
}
const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)
