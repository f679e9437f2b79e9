/** Decides for each blank file that has bytes: it continues a known content, it waits as a copy, or it is a new content. */
import type { Catalog } from './catalog.ts'
import { copySizeMin, hasCopyName, relationOf } from './copies.ts'
import { checksum, isDetached } from './file-state.ts'
import type { FollowedFile } from './followed-file.ts'
import { Head } from './head.ts'
import type { LogFile } from './log-file.ts'
import { familyOf, isRotationOf, unrotated } from './rotated-names.ts'

/** If two files have the same bytes and the newer one does not change for this long, they are separate files. */
const twinMs = 5_000
/** A compressed file is complete if it has not grown for this long. */
const compressingMs = 1_000

interface IdentificationOptions {
  readonly findsCopies: boolean
  readonly beginsAtEnd: (one: FollowedFile) => boolean
}
interface Match {
  readonly known: FollowedFile
  readonly isShort: boolean
}

/** The work of one scan. */
export class Identification {
  /** A file is still being compressed. It may be the copy of a missing one. */
  isCompressing = false
  readonly #catalog: Catalog
  readonly #options: IdentificationOptions
  /** The known contents by the keys of `keysOf`, so that a file is not compared with each of thousands. */
  #index: Map<string, FollowedFile[]> | undefined

  constructor(catalog: Catalog, options: IdentificationOptions) {
    this.#catalog = catalog
    this.#options = options
  }
  async run(): Promise<void> {
    const catalog = this.#catalog
    const blanks = [...catalog.all].filter((one) => one.isBlank && one.diskSize > 0 && (one.file || one.copied))
    // An original comes before its copies, and a copy with all bytes that were read before the oldest one that lacks some.
    const isRotated = ({ location }: FollowedFile): boolean => unrotated(location) !== location
    const short: FollowedFile[] = []
    for (const one of [...blanks.filter((blank) => !isRotated(blank)), ...blanks.filter(isRotated)])
      if ((await catalog.guarded(one.location, () => this.#identify(one, false))) === 'short') short.push(one)
    if (this.isCompressing) return
    for (const one of short.sort((a, b) => a.modifiedMs - b.modifiedMs))
      await catalog.guarded(one.location, () => this.#identify(one, true))
  }
  async #identify(one: FollowedFile, takesShort: boolean): Promise<'short' | void> {
    const catalog = this.#catalog
    if (one.isCertainCopy) return
    const file = await catalog.open(one)
    if (!file) return
    const head = new Head(await file.head())
    if (file.archive) {
      catalog.warn('a compressed file is not read; only gzip is supported', one.location, { format: file.archive })
      return one.close()
    }
    const quietMs = Math.max(catalog.now - one.changedAt, catalog.host.clock.now() - one.modifiedMs)
    if (file.isCompressed && quietMs < compressingMs) {
      catalog.isPending = this.isCompressing = true
      return
    }
    if (head.bytes.length === 0) return
    const match = this.#options.findsCopies ? await this.#match(one, head) : undefined
    if (match === 'waits') return
    if (!match) return this.#start(one, file, head)
    return match.isShort && !takesShort ? 'short' : this.#adopt(match, one, file, head)
  }

  async #match(one: FollowedFile, head: Head): Promise<Match | 'waits' | undefined> {
    const catalog = this.#catalog
    const isQuiet = catalog.now - one.changedAt > twinMs
    const matches: Match[] = []
    for (const known of this.#candidates(one, head)) {
      const isInside = known.place === 'inside'
      if (isInside && isQuiet && !hasCopyName(one, known) && !one.file!.isCompressed) continue
      const relation = !isInside || (await catalog.open(known)) ? await relationOf(one, head, known) : 'unknown'
      if (relation === 'separate' || (relation === 'twin' && isQuiet)) continue
      if (relation === 'successor' || relation === 'short') {
        matches.push({ known, isShort: relation === 'short' })
        continue
      }
      if (relation !== 'unknown') one.copied = { original: known, id: known.state.id, size: one.diskSize, isCertain: relation === 'copy' }
      catalog.isPending ||= relation !== 'copy'
      return 'waits'
    }
    return matches.sort((a, b) => Number(a.isShort) - Number(b.isShort) || b.known.position - a.known.position)[0]
  }
  #candidates(one: FollowedFile, head: Head): FollowedFile[] {
    if (!this.#index) {
      this.#index = new Map()
      for (const known of this.#catalog.all) if (!known.isBlank) this.#register(known)
    }
    const keys = keysOf([one.location], head.bytes)
    const near = new Set([...keys, ...(head.bytes.length >= copySizeMin ? [unseen] : [])].flatMap((key) => this.#index!.get(key) ?? []))
    if (one.copied && this.#catalog.all.has(one.copied.original)) near.add(one.copied.original)
    // A position without checksums, whose file was truncated before this run, can only go by the name.
    const isNamesake = ({ place, state }: FollowedFile): boolean =>
      place === 'missing' && isDetached(state) && isRotationOf(one.location, state.path)
    return [...near].filter((known) => (known.state.headSize > 0 ? known.beginsLike(head) : isNamesake(known)))
  }
  #register(known: FollowedFile): void {
    const isUnseen = known.head.length === 0 && known.state.headSize >= copySizeMin
    for (const key of [...keysOf(known.names, known.head), ...(isUnseen ? [unseen] : [])]) {
      if (this.#index?.has(key)) this.#index.get(key)!.push(known)
      else this.#index?.set(key, [known])
    }
  }

  async #adopt({ known, isShort }: Match, copy: FollowedFile, file: LogFile, head: Head): Promise<void> {
    const catalog = this.#catalog
    const size = await file.size()
    copy.file = undefined
    await catalog.forget(copy)
    await known.close()
    catalog.setId(known, copy.state.id)
    if (isShort || (!file.isCompressed && size < (known.state.size ?? 0))) known.state.finalSize = size
    else delete known.state.finalSize
    known.attach(file, copy.location, catalog.now)
    known.setHead(head.bytes)
    known.measure(size)
    known.modifiedMs = copy.modifiedMs
    known.changedAt = catalog.now
    if (copy.place === 'inside') known.state.path = copy.state.path
    catalog.place(known, copy.place)
  }
  async #start(one: FollowedFile, file: LogFile, head: Head): Promise<void> {
    const begin = this.#options.beginsAtEnd(one)
      ? (await file.end()).size
      : ((await this.#markIn(one, file, head)) ?? (await holeSizeOf(file, head)))
    // It has only a hole, or was truncated meanwhile.
    if (begin === undefined || !(await file.head()).subarray(0, head.bytes.length).equals(head.bytes)) return
    one.copied = undefined
    one.isCompressed = file.isCompressed
    one.recognize(head.bytes)
    one.measure(one.diskSize)
    this.#register(one)
    if (begin === 0) return
    one.accept(begin, '')
    one.rewind()
    one.accept(begin, await one.tailAt(begin))
  }
  /** A power cut takes away the end of a file, and the writer adds other lines. Returns the last accepted position before the cut. */
  async #markIn(one: FollowedFile, file: LogFile, head: Head): Promise<number | undefined> {
    if (!this.#options.findsCopies) return undefined
    const before = this.#candidates(one, head).find(({ state, place }) => place === 'missing' && state.path === one.location)
    for (const [offset, tail] of before?.state.marks?.toReversed() ?? []) {
      const sample = await file.before(offset)
      if (!sample || checksum(sample) !== tail) continue
      const facts = { fromByte: offset }
      this.#catalog.warn('a file has lost its end, as after a power cut; some lines may be sent twice', one.location, facts)
      return offset
    }
    return undefined
  }
}

/** The key of contents whose first bytes this run has not seen. */
const unseen = 'unseen'
/** A copy has the family of its original, or enough of the same bytes. */
const keysOf = (paths: readonly string[], head: Buffer): string[] => [
  ...new Set(paths.map((path) => `name ${familyOf(path)}`)),
  ...(head.length >= copySizeMin ? [`bytes ${head.toString('latin1', 0, copySizeMin)}`] : []),
]

/**
 * A writer that does not append continues at its old position after a truncation, behind a hole of zeros. Returns undefined if the file has
 * nothing else.
 */
async function holeSizeOf(file: LogFile, { bytes }: Head): Promise<number | undefined> {
  if (bytes.subarray(0, 4).some((byte) => byte !== 0)) return 0
  const piece = Buffer.allocUnsafe(256 * 1024)
  const zeros = Buffer.alloc(piece.length)
  for (let position = 0; ; position += piece.length) {
    const read = piece.subarray(0, await file.read(piece, position))
    if (!read.equals(zeros.subarray(0, read.length))) return position + read.findIndex((byte) => byte !== 0)
    if (read.length < piece.length) return undefined
  }
}
