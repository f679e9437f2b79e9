/**
 * Stores the position in each file in the format of Logstash's `sincedb`, so that either program can continue where the other has stopped:
 *
 *     <inode> <major> <minor> <position> <seconds>.<generation> <path>
 *
 * `<seconds>` is the time when the file was last seen. Logstash ignores its fraction, `<generation>`: a random number for each beginning of
 * a file, also after a truncation. Event ids contain it, so that a line has the same id when it is read again, and lines of another file
 * with the same inode have other ids.
 *
 * That format has no field for the checksums that recognize a content. They are in `<sincedb>.files`, which is saved first:
 *
 *     { "version": 1, "sincedb": [checksums of the last and the next sincedb], "files": [{ "generation", …a `FileState` }] }
 *
 * It counts only with one of these two sincedbs. So it is ignored after the sincedb was removed, edited or written by Logstash.
 */
import { dirname } from 'node:path'
import type { Host } from '../../../../host/host.ts'
import { checksum, inodeOf, isDetached, originOf, type FileState, type FileStates } from '../../../tailing/file-state.ts'
import { ReservedFile } from '../../../tailing/reserved-file.ts'

interface Position extends FileState {
  generation: string
}
interface Details {
  readonly version: number
  readonly sincedb: readonly string[]
  readonly files: readonly Position[]
}
const version = 1

export class FilePositions implements FileStates {
  readonly #host: Host
  readonly #path: string
  readonly #details: ReservedFile
  readonly #keepMs: number
  readonly #isOwn: (path: string) => boolean
  readonly #own = new Set<Position>()
  /** Positions of files that the pattern does not match, by id. */
  readonly #others = new Map<string, Position>()
  /** The checksum of the sincedb on disk. Undefined if it is missing or empty. */
  #saved: string | undefined
  #isChanged = false
  #hasNew = false
  #isFailing = false
  /** `/dev/null` and similar devices: no position is stored. */
  #isKept = true

  /** `keepMs`: files that were not seen for this time are removed. */
  constructor(host: Host, path: string, keepMs: number, isOwn: (path: string) => boolean) {
    this.#host = host
    this.#path = path
    this.#details = new ReservedFile(host.disk, `${path}.files`)
    this.#keepMs = keepMs
    this.#isOwn = isOwn
  }
  async load(): Promise<void> {
    const { disk } = this.#host
    const facts = await disk.facts(this.#path)
    if (facts?.kind === 'directory') throw new Error(`sincedb_path ${this.#path} is a folder; name a file`)
    this.#isKept = facts?.kind !== 'other' && !/^nul$/i.test(this.#path)
    if (facts?.kind !== 'file') return
    const text = String(await disk.readFile(this.#path))
    if (text !== '') this.#saved = checksum(text)
    for (const position of (await this.#readDetails()) ?? text.split(/\r?\n/).flatMap((line) => this.#positionIn(line) ?? []))
      if (this.#isOwn(position.path)) this.#own.add(position)
      else this.#others.set(position.id, position)
  }
  async #readDetails(): Promise<readonly Position[] | undefined> {
    try {
      const text = await this.#details.read()
      const details = text === undefined ? undefined : (JSON.parse(text) as Details)
      if (details && details.version !== version) throw new Error(`it has version ${details.version}, and this program reads ${version}`)
      return details?.sincedb.includes(this.#saved ?? '') ? details.files : undefined
    } catch (error) {
      const facts = { file: `${this.#path}.files`, because: (error as Error).message }
      this.#host.logger.warn('the checksums of the log files cannot be read; continuing with the sincedb alone', facts)
      return undefined
    }
  }
  #positionIn(line: string): Position | undefined {
    if (line.trim() === '') return undefined
    const [, inode, major, minor, offset, seconds = '0', generation = '0', path = ''] =
      /^(\S+) (\d+) (\d+) (\d+)(?: (\d+)(?:\.(\d+))?(?: (.*))?)?$/.exec(line.trim()) ?? []
    if (inode === undefined) {
      this.#host.logger.warn('skipping an invalid line of the sincedb', { file: this.#path, line: line.slice(0, 200) })
      return undefined
    }
    const id = `${deviceOf(BigInt(major), BigInt(minor))}:${inode}`
    const since = Number(seconds) * 1000 || this.#host.clock.now()
    return { path, id, since, generation, offset: Number(offset), headSize: 0, head: '', tail: '' }
  }

  claim(): FileState[] {
    return [...this.#own]
  }
  inherit(id: string): FileState | undefined {
    const position = this.#others.get(id)
    this.#others.delete(id)
    if (position) this.#own.add(position)
    return position
  }
  begin(id: string, path: string): FileState {
    const generation = String(this.#host.random.below(1_000_000_000)).padStart(9, '0')
    const position = { path, id, since: this.#host.clock.now(), generation, offset: 0, headSize: 0, head: '', tail: '' }
    this.#own.add(position)
    this.changed(true)
    return position
  }
  forget(state: FileState): void {
    this.#own.delete(state as Position)
    this.changed()
  }
  changed(isNew = false): void {
    this.#isChanged = true
    this.#hasNew ||= isNew
  }
  /** Whether there are files that the last save did not contain. */
  get hasNew(): boolean {
    return this.#hasNew
  }
  /** The name of a content in the ids of its events. */
  nameOf(state: FileState): string {
    return `${inodeOf(originOf(state))}.${(state as Position).generation}`
  }

  async save(): Promise<void> {
    if (!this.#isChanged || !this.#isKept) return
    this.#isChanged = this.#hasNew = false
    const { disk, clock, logger } = this.#host
    for (const [id, { seenMs, since }] of this.#others) if ((seenMs ?? since) < clock.now() - this.#keepMs) this.#others.delete(id)
    const files = [...this.#others.values(), ...this.#own]
    const text = files.map((position) => (isDetached(position) ? '' : lineOf(position))).join('')
    const writeSincedb = async (): Promise<void> => {
      if (checksum(text) !== this.#saved) await disk.replaceFile(this.#path, text)
      this.#saved = checksum(text)
    }
    const details: Details = { version, sincedb: [this.#saved ?? checksum(text), checksum(text)], files }
    const detailsText = `${JSON.stringify(details)}\n`
    try {
      if (this.#saved === undefined) await disk.makeDirectory(dirname(this.#path)).then(writeSincedb)
      await this.#details.write(detailsText)
      this.#isFailing = false
      // On a full disk the details have the positions, and the sincedb follows later.
      await writeSincedb().catch(() => (this.#isChanged = true))
    } catch (error) {
      this.#isChanged = true
      const facts = { file: this.#path, because: (error as Error).message }
      if (!this.#isFailing) logger.error('positions in files cannot be saved; a restart would read lines again', facts)
      this.#isFailing = true
    }
  }
}

/** The host's id has the form `device:inode`. The sincedb has the device as the two numbers of Linux. */
function lineOf({ id, offset, seenMs, since, generation, path }: Position): string {
  const device = BigInt(/^(\d+):/.exec(id)?.[1] ?? 0)
  const major = ((device >> 8n) & 0xfffn) | ((device >> 32n) & 0xffff_f000n)
  const minor = (device & 0xffn) | ((device >> 12n) & 0xffff_ff00n)
  return `${inodeOf(id)} ${major} ${minor} ${offset} ${Math.floor((seenMs ?? since) / 1000)}.${generation} ${path}\n`
}
const deviceOf = (major: bigint, minor: bigint): bigint =>
  ((major & 0xfffn) << 8n) | ((major & 0xffff_f000n) << 32n) | (minor & 0xffn) | ((minor & 0xffff_ff00n) << 12n)
