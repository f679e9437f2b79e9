/**
 * A segment on disk. Its parts are loaded when a search needs them. One cache limits their memory for all segments.
 *
 * file := magic:8 section… directory:JSON directorySize:uint32 crc32:uint32
 *
 * The directory contains the position and a checksum of each array. Arrays begin at multiples of 8 and are little-endian. The file can be
 * rebuilt from the log of the slice.
 */
import type { Disk } from '../../host/host.ts'
import { crc32 } from '../../wire/crc32.ts'
import { IdFilter } from './id-filter.ts'
import type { PartCache } from './part-cache.ts'
import type { Part } from './parts.ts'
import { Segment, type DocumentFacts } from './segment.ts'
import { readSource } from './slice-log.ts'
import { ByteTerms, type Terms } from './terms.ts'
import { byName } from '../body/names.ts'
import { hashOf as hashOfBytes } from './term-table.ts'

const magic = Buffer.from('OTTLASEG')
const formatVersion = 1
const factsPath = '\u0000facts'

type Numbers = Uint8Array | Uint32Array | Int32Array | Float64Array
interface Section {
  readonly type: 'u8' | 'u32' | 'i32' | 'f64'
  readonly at: number
  readonly size: number
  readonly crc: number
}
interface PartEntry {
  readonly kind: string
  readonly numbers: Readonly<Record<string, number>>
  readonly sections: Readonly<Record<string, Section>>
}
interface Directory {
  readonly version: number
  readonly size: number
  readonly logSize: number
  readonly sourceSize: number
  readonly hasNested: boolean
  readonly maxSeqNo: number
  readonly parts: Readonly<Record<string, PartEntry>>
}

const typeOf = (numbers: Numbers): Section['type'] =>
  numbers instanceof Float64Array ? 'f64' : numbers instanceof Int32Array ? 'i32' : numbers instanceof Uint32Array ? 'u32' : 'u8'
const bytesOf = (numbers: Numbers): Buffer => Buffer.from(numbers.buffer, numbers.byteOffset, numbers.byteLength)

function hashOf(id: string): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < id.length; at++) hash = Math.imul(hash ^ id.charCodeAt(at), 0x01000193)
  return hash >>> 0
}
/** The same without a string, if the id is ASCII. */
function hashAt(ids: ByteTerms, ordinal: number): number {
  const { bytes, starts } = ids
  for (let at = starts[ordinal]; at < starts[ordinal + 1]; at++) if (bytes[at] > 0x7f) return hashOf(ids.get(ordinal))
  return hashOfBytes(bytes, starts[ordinal], starts[ordinal + 1])
}

/** Returns the bytes of the file. `positions`: where the sources are in the log of the slice. */
export function segmentBytes(segment: Segment, positions: Float64Array, logSize: number): Buffer[] {
  const pieces: Buffer[] = [magic]
  let position = magic.length
  const parts = byName<PartEntry>()
  const add = (path: string, kind: string, numbers: Record<string, number>, arrays: Record<string, Numbers | undefined>): void => {
    const sections: Record<string, Section> = {}
    for (const [name, array] of Object.entries(arrays)) {
      if (!array) continue
      const padding = (8 - (position % 8)) % 8
      if (padding > 0) pieces.push(Buffer.alloc(padding))
      position += padding
      const bytes = bytesOf(array)
      sections[name] = { type: typeOf(array), at: position, size: bytes.length, crc: crc32(bytes) }
      pieces.push(bytes)
      position += bytes.length
    }
    parts[path] = { kind, numbers, sections }
  }
  for (const path of segment.paths) {
    const part = segment.part(path)!
    if (part.kind === 'numbers') {
      const { values, starts, lows, documentCount } = part
      add(path, 'numbers', { documentCount }, { values, starts, lows })
      continue
    }
    // Only parts that searches derive have other terms, and those are not stored.
    const { bytes, starts: termStarts } = part.terms as ByteTerms
    if (part.kind === 'terms') {
      const { counts, ordinals, starts, documentCount } = part
      add(path, 'terms', { documentCount }, { bytes, termStarts, counts, ordinals, starts })
    } else {
      const { counts, documentStarts, documents, positionStarts, positions, norms, documentCount, lengthSum } = part
      add(
        path,
        'text',
        { documentCount, lengthSum },
        { bytes, termStarts, counts, documentStarts, documents, positionStarts, positions, norms },
      )
    }
  }
  const { facts, size } = segment
  const { versions, versionRests, seqNos } = facts
  const ids = facts.idBytes!()
  const { bytes, starts: termStarts } = ids
  const sizes = Uint32Array.from({ length: size }, (_, ordinal) => {
    const { start, end } = facts.sourceBytes!(ordinal)
    return end - start
  })
  // A hash table with open addressing. An entry is an ordinal plus one. There are twice as many entries as documents.
  const table = new Uint32Array(2 ** Math.ceil(Math.log2(size * 2 + 1)))
  for (let ordinal = 0; ordinal < size; ordinal++) {
    if (segment.roots && !(segment.roots[ordinal >>> 5] & (1 << (ordinal & 31)))) continue
    let at = hashAt(ids, ordinal) & (table.length - 1)
    while (table[at] !== 0) at = (at + 1) & (table.length - 1)
    table[at] = ordinal + 1
  }
  add(factsPath, 'facts', {}, { bytes, termStarts, versions, versionRests, seqNos, positions, sizes, table, roots: segment.roots })
  const directory: Directory = {
    version: formatVersion,
    size,
    logSize,
    sourceSize: facts.sourceSize,
    hasNested: segment.roots !== undefined,
    maxSeqNo: facts.seqNos.reduce((most, one) => Math.max(most, one), -1),
    parts,
  }
  const text = Buffer.from(JSON.stringify(directory))
  const end = Buffer.alloc(8)
  end.writeUInt32LE(text.length, 0)
  end.writeInt32LE(crc32(text), 4)
  return [...pieces, text, end]
}

export class DamagedFileError extends Error {}

export interface OpenedSegment {
  readonly segment: Segment
  readonly logSize: number
  readonly maxSeqNo: number
}
/** `lost` receives the position of each source that the log does not have any more. */
export function openSegment(disk: Disk, path: string, logPath: string, cache: PartCache, lost: (position: number) => void): OpenedSegment {
  // Typed arrays need aligned memory.
  const read = (position: number, size: number, into = new ArrayBuffer(size), offset = 0): Buffer => {
    const bytes = Buffer.from(into, offset, size)
    const file = disk.openSync(path, 'read')
    try {
      if (file.readSync(bytes, position) < size) throw new DamagedFileError(`${path} ends at ${position}, where ${size} bytes are expected`)
    } finally {
      file.closeSync()
    }
    return bytes
  }
  const fileSize = disk.factsSync(path)!.size
  if (fileSize < magic.length + 8) throw new DamagedFileError(`${path} is too short`)
  const end = read(fileSize - 8, 8)
  const textSize = end.readUInt32LE(0)
  if (textSize > fileSize - 16) throw new DamagedFileError(`${path} has no directory`)
  const text = read(fileSize - 8 - textSize, textSize)
  if (crc32(text) !== end.readInt32LE(4)) throw new DamagedFileError(`the directory of ${path} is damaged`)
  const directory = JSON.parse(text.toString()) as Directory
  // A field may be called `constructor`.
  Object.setPrototypeOf(directory.parts, null)
  if (directory.version !== formatVersion)
    throw new DamagedFileError(`${path} has format ${directory.version}, this release reads ${formatVersion}`)

  // The number of a removed slice may be used again.
  const cached = `${path}\0${end.readInt32LE(4)}`
  /** The positions of sections that were whole. A second checksum would take as long as reading them from the page cache. */
  const whole = new Set<number>()
  const arrayOf = ({ type, at, size, crc }: Section, into?: ArrayBuffer, offset = 0): Numbers => {
    const bytes = read(at, size, into, offset)
    if (!whole.has(at) && crc32(bytes) !== crc) throw new DamagedFileError(`${path} is damaged between ${at} and ${at + size}`)
    whole.add(at)
    const { buffer } = bytes
    if (type === 'f64') return new Float64Array(buffer, offset, size / 8)
    if (type === 'i32') return new Int32Array(buffer, offset, size / 4)
    return type === 'u32' ? new Uint32Array(buffer, offset, size / 4) : new Uint8Array(buffer, offset, size)
  }
  const arrays = ({ sections }: PartEntry, names = Object.keys(sections)): { sizes: number; of: Record<string, Numbers> } => ({
    sizes: names.reduce((sum, name) => sum + sections[name].size, 0),
    of: Object.fromEntries(names.map((name) => [name, arrayOf(sections[name])])),
  })
  const load = (name: string): Part | undefined => {
    if (!Object.hasOwn(directory.parts, name)) return undefined
    const entry = directory.parts[name]
    return cache.get(`${cached}\0${name}`, () => {
      // Only phrases need the positions, which are half of a text field.
      const { positions, ...others } = entry.sections
      const { sizes, of } = arrays(entry, Object.keys(others))
      const terms = entry.kind === 'numbers' ? undefined : new ByteTerms(Buffer.from(of.bytes.buffer), of.termStarts as Uint32Array)
      return {
        size: sizes,
        value: {
          kind: entry.kind,
          starts: undefined,
          lows: undefined,
          ...entry.numbers,
          ...of,
          ...(terms && { terms }),
          get positions() {
            return cache.get(`${cached}\0${name}\0positions`, () => ({ size: positions.size, value: arrayOf(positions) }))
          },
        } as unknown as Part,
      }
    })
  }
  const column = (name: string): Float64Array | Int32Array | undefined => {
    if (!Object.hasOwn(directory.parts, name)) return undefined
    const { kind, sections } = directory.parts[name]
    const section = kind === 'numbers' ? sections.values : sections.ordinals
    if (kind === 'text' || sections.starts || sections.lows) return undefined
    const part = cache.find<Part>(`${cached}\0${name}`)
    if (part && part.kind !== 'text') return part.kind === 'numbers' ? part.values : part.ordinals
    return cache.pass(`${cached}\0${name}\0column`, section.size, (into) => arrayOf(section, into) as Float64Array | Int32Array)
  }
  const passingTerms = (name: string): Terms | undefined => {
    if (!Object.hasOwn(directory.parts, name) || directory.parts[name].kind !== 'terms') return undefined
    const part = cache.find<Part>(`${cached}\0${name}`)
    if (part?.kind === 'terms') return part.terms
    const { bytes, termStarts } = directory.parts[name].sections
    const into = cache.passing(termStarts.size + bytes.size)
    const starts = arrayOf(termStarts, into) as Uint32Array
    arrayOf(bytes, into, termStarts.size)
    return new ByteTerms(Buffer.from(into, termStarts.size, bytes.size), starts)
  }
  const factsEntry = directory.parts[factsPath]
  const facts = (): Record<string, Numbers> =>
    cache.get(`${cached}\0facts`, () => {
      const { sizes, of } = arrays(factsEntry, [
        'versions',
        'seqNos',
        'positions',
        'sizes',
        ...(factsEntry.sections.versionRests ? ['versionRests'] : []),
      ])
      return { size: sizes, value: of }
    })
  const ids = (): ByteTerms =>
    cache.get(`${cached}\0ids`, () => {
      const { sizes, of } = arrays(factsEntry, ['bytes', 'termStarts'])
      return { size: sizes, value: new ByteTerms(Buffer.from(of.bytes.buffer), of.termStarts as Uint32Array) }
    })
  const idTable = (): Uint32Array => {
    const { table } = factsEntry.sections
    return cache.pass(`${cached}\0table`, table.size, (into) => arrayOf(table, into) as Uint32Array)
  }
  let idFilter: IdFilter | undefined
  const { size } = directory
  const routingOf = (ordinal: number): string | undefined => {
    const part = load('_routing')
    if (part?.kind !== 'terms') return undefined
    const at = part.starts
      ? part.starts[ordinal] < part.starts[ordinal + 1]
        ? part.ordinals[part.starts[ordinal]]
        : -1
      : part.ordinals[ordinal]
    return at < 0 ? undefined : part.terms.get(at)
  }
  const stored: DocumentFacts = {
    sourceSize: directory.sourceSize,
    id: (ordinal) => ids().get(ordinal),
    get versions() {
      return facts().versions as Float64Array
    },
    get versionRests() {
      return facts().versionRests as Int32Array | undefined
    },
    get seqNos() {
      return facts().seqNos as Float64Array
    },
    routing: routingOf,
    source: (ordinal) => {
      const { positions, sizes } = facts()
      if (sizes[ordinal] === 0) return ''
      try {
        const text = readSource(disk, logPath, positions[ordinal], sizes[ordinal])
        // One broken source would make the whole response unreadable.
        JSON.parse(text)
        return text
      } catch {
        lost(positions[ordinal])
        return '{}'
      }
    },
    ordinalOf: (id) => {
      idFilter ??= new IdFilter(ids())
      if (!idFilter.mayHave(id)) return undefined
      const table = idTable()
      let newest: number | undefined
      // An id occurs several times if its document was written again. The last one is current.
      for (let at = hashOf(id) & (table.length - 1); table[at] !== 0; at = (at + 1) & (table.length - 1)) {
        const ordinal = table[at] - 1
        if ((newest === undefined || ordinal > newest) && ids().get(ordinal) === id) newest = ordinal
      }
      return newest
    },
  }
  const roots = directory.hasNested ? (arrays(factsEntry, ['roots']).of.roots as Uint32Array) : undefined
  const paths = Object.keys(directory.parts).filter((name) => name !== factsPath)
  const kept = <T>(key: string, make: () => { size: number; value: T }): T => cache.get(`${cached}\0${key}`, make)
  const segment = new Segment({ size, facts: stored, roots, fields: { get: load, keys: () => paths, column, passingTerms, kept } })
  return { segment, logSize: directory.logSize, maxSeqNo: directory.maxSeqNo }
}
