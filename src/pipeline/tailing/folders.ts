/** Looks for rotated files next to a log file, also where the pattern does not match them. It lists each folder once, for one scan. */
import { dirname, join } from 'node:path'
import type { Disk, FileFacts } from '../../host/host.ts'
import { familyOf } from './rotated-names.ts'

export interface Found extends FileFacts {
  readonly path: string
}

/** Paths that have no file are left out. */
export async function factsOfAll(disk: Disk, paths: Iterable<string>): Promise<Found[]> {
  const found: Found[] = []
  for (const path of paths) {
    const facts = await disk.facts(path).catch(() => undefined)
    if (facts?.kind === 'file') found.push({ ...facts, path })
  }
  return found
}

export class Folders {
  readonly #disk: Disk
  readonly #families = new Map<string, Map<string, string[]>>()
  readonly #ids = new Map<string, Map<string, Found>>()

  constructor(disk: Disk) {
    this.#disk = disk
  }
  async #familiesIn(folder: string): Promise<Map<string, string[]>> {
    let families = this.#families.get(folder)
    if (families) return families
    this.#families.set(folder, (families = new Map<string, string[]>()))
    for (const name of await this.#disk.list(folder).catch(() => [])) {
      const family = familyOf(name)
      if (!families.has(family)) families.set(family, [])
      families.get(family)!.push(join(folder, name))
    }
    return families
  }
  async isEmpty(folder: string): Promise<boolean> {
    return (await this.#familiesIn(folder)).size === 0
  }
  /** The files next to `path` that have the same name apart from the marks of rotation, the oldest first. */
  async relativesOf(path: string): Promise<Found[]> {
    const paths = (await this.#familiesIn(dirname(path))).get(familyOf(path)) ?? []
    return (await factsOfAll(this.#disk, paths)).sort((one, other) => one.modifiedMs - other.modifiedMs)
  }
  /** The file next to `path` that has this id. */
  async withId(path: string, id: string): Promise<Found | undefined> {
    const folder = dirname(path)
    if (!this.#ids.has(folder)) {
      const all = await factsOfAll(this.#disk, [...(await this.#familiesIn(folder)).values()].flat())
      this.#ids.set(folder, new Map(all.map((found) => [found.id, found])))
    }
    return this.#ids.get(folder)!.get(id)
  }
}
