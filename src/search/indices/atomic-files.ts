/**
 * Replaces and removes several files of one folder together: after a power cut, either all changes are there or none.
 *
 * Each new content is first written beside its file, as `NAME.next`. Only this needs free space. If there are several changes,
 * `commit.json` then lists them, and a start that finds this file completes them.
 */
import { dirname, join } from 'node:path'
import type { Disk } from '../../host/host.ts'

const listName = 'commit.json'
const formatVersion = 1

/** Paths are relative to the folder. */
interface Changes {
  readonly replaced: readonly string[]
  readonly removed: readonly string[]
}

export class AtomicFiles {
  readonly #disk: Disk
  readonly #folder: string
  /** What remains to be done for the last change, in order. */
  readonly #steps: (() => Promise<void>)[] = []

  constructor(disk: Disk, folder: string) {
    this.#disk = disk
    this.#folder = folder
  }

  /** If this rejects, no file has changed. Otherwise the change is not taken back, and `finish` brings it to the device. */
  async change(texts: ReadonlyMap<string, string>, removed: readonly string[]): Promise<void> {
    await this.finish()
    const changes = { replaced: [...texts.keys()], removed }
    const isListed = texts.size + removed.length > 1
    const written = isListed ? new Map([...texts, [listName, JSON.stringify({ version: formatVersion, ...changes })]]) : texts
    const deciding = this.#path(isListed ? listName : changes.replaced[0])
    try {
      for (const [name, text] of written) {
        const mode = (await this.#disk.facts(this.#path(name)))?.permissions
        await this.#disk.replaceFile(`${this.#path(name)}.next`, text, { durable: true, mode })
      }
      await this.#disk.rename(`${deciding}.next`, deciding)
    } catch (error) {
      const leftovers = [...written.keys()].flatMap((name) => [`${name}.next`, `${name}.next.tmp`])
      await Promise.allSettled(leftovers.map((name) => this.#disk.remove(this.#path(name))))
      throw error
    }
    this.syncLater(dirname(deciding))
    if (isListed) this.#plan(changes)
  }
  /** The next `finish` syncs this directory. */
  syncLater(directory: string): void {
    this.#steps.push(() => this.#sync(directory))
  }
  /** After a failure, the next call continues. */
  async finish(): Promise<void> {
    for (; this.#steps.length > 0; this.#steps.shift()) await this.#steps[0]()
  }
  /** Completes the change that an earlier run has begun. */
  async load(): Promise<void> {
    // A killed process may have left names that are not on the device.
    this.syncLater(this.#folder)
    const path = this.#path(listName)
    if (!(await this.#disk.facts(path))) return this.finish().catch(() => undefined)
    const { version, ...changes } = JSON.parse((await this.#disk.readFile(path)).toString()) as Changes & { version: number }
    if (version !== formatVersion) throw new Error(`${path} has format ${version}, this release reads ${formatVersion}`)
    this.#plan(changes)
    await this.finish()
  }

  #plan({ replaced, removed }: Changes): void {
    for (const path of replaced.map((name) => this.#path(name)))
      this.#steps.push(async () => {
        if (await this.#disk.facts(`${path}.next`)) await this.#disk.rename(`${path}.next`, path)
        await this.#sync(dirname(path))
      })
    // The list goes last. It must be gone before other files have the names in it.
    for (const path of [...removed, listName].map((name) => this.#path(name)))
      this.#steps.push(async () => {
        await this.#disk.remove(path)
        await this.#sync(dirname(path))
      })
  }
  /** The folder of an index may have been deleted since. */
  async #sync(directory: string): Promise<void> {
    if (await this.#disk.facts(directory)) await this.#disk.syncDirectory(directory)
  }
  #path(name: string): string {
    return join(this.#folder, name)
  }
}
