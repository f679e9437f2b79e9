/** Compares the lines of log files with the origins that records name. */
import { isUtf8 } from 'node:buffer'
import type { Disk } from '../../host/host.ts'
import { crc32 } from '../../wire/crc32.ts'
import { linesOf } from './lines.ts'

/** The origin of an event, as a shipper writes it. */
export interface Origin {
  readonly path: string
  readonly offset: number
  readonly message: string
}
/** A record, or a document or dead letter whose record was deleted. */
export interface Carrier {
  readonly kind: 'record' | 'document' | 'deadLetter'
  readonly id: string
}
interface Shipped extends Carrier {
  readonly path: string
  /** Offsets of the first and the last line of the message. */
  readonly first: number
  readonly last: number
  readonly lineCount: number
  isSeen: boolean
}
interface LineGap {
  readonly file: string
  readonly offset: number
}

/** Returns undefined for an event without an origin in a file. */
export function originOf(event: unknown): Origin | undefined {
  const { message, log } = (event ?? {}) as { message?: unknown; log?: { offset?: unknown; file?: { path?: unknown } } }
  const [path, offset] = [log?.file?.path, log?.offset]
  return typeof path === 'string' && typeof offset === 'number' && typeof message === 'string' ? { path, offset, message } : undefined
}
export function originIn(value: Buffer | null): Origin | undefined {
  try {
    return value === null ? undefined : originOf(JSON.parse(value.toString()))
  } catch {
    return undefined
  }
}

/** The name without what rotation adds: `access.log.2.gz` and `access.log-20261231` were `access.log`. */
const stemOf = (path: string): string => path.replace(/\.gz$/, '').replace(/[.-]\d[\d-]{0,30}$/, '')
/** The largest number of lines in one event. Further back, a line without a record is missing. */
const joinedMax = 10_000
/** Stands for the offset of an empty line, which a shipper leaves out. */
const emptyLine = -1

export class Origins {
  /** By the stem of the path, then by offset. After a rotation, two different lines can have the same path and offset. */
  readonly #shipped = new Map<string, Map<number, Shipped[]>>()

  add({ kind, id }: Carrier, { path, offset, message }: Origin): void {
    const lines = message.split('\n')
    const [first, last] = [lines[0], lines[lines.length - 1]].map((line) => sumOf(Buffer.from(line)))
    let offsets = this.#shipped.get(stemOf(path))
    if (!offsets) this.#shipped.set(stemOf(path), (offsets = new Map<number, Shipped[]>()))
    if (!offsets.has(offset)) offsets.set(offset, [])
    offsets.get(offset)!.push({ kind, id, path, first, last, lineCount: lines.length, isSeen: false })
  }
  /** After all files were compared: the carriers of a line that has an earlier one. Equal lines of two files are no double. */
  *doubles(): Generator<{ carrier: Carrier; earlier: Carrier; file: string; offset: number }> {
    for (const offsets of this.#shipped.values())
      for (const [offset, all] of offsets)
        for (const carrier of all.length > 1 ? all : []) {
          const earlier = all.find(
            (one) => one.first === carrier.first && one.last === carrier.last && one.lineCount === carrier.lineCount,
          )!
          if (earlier !== carrier && !carrier.isSeen) yield { carrier, earlier, file: carrier.path, offset }
        }
  }

  /**
   * Reads the file, and reports the carrier of each line or that it has none. `fromFirst` skips the lines before the first one that has a
   * record: they were shipped earlier. `toLast` skips those after the last one: they are shipped later. Returns the number of lines that it
   * checked.
   */
  async compare(
    disk: Disk,
    file: string,
    { fromFirst, toLast }: { fromFirst: boolean; toLast: boolean },
    { missing, found }: { missing: (gap: LineGap) => void; found: (carrier: Carrier) => void },
  ): Promise<number> {
    const groups = [...this.#shipped].flatMap(([stem, offsets]) =>
      file === stem || file.startsWith(`${stem}.`) || file.startsWith(`${stem}-`) ? [offsets] : [],
    )
    let count = 0
    let hasBegun = !fromFirst
    /** Lines that may belong to an event that has the offset of its last line. */
    let waiting: number[] = []
    let covered = 0
    const name = (offsets: readonly number[]): void => {
      for (const offset of offsets) if (offset !== emptyLine) missing({ file, offset })
      count += offsets.length
    }
    for await (const { offset, line } of linesOf(disk, file)) {
      const sum = sumOf(valid(line))
      if (covered > 0) {
        covered--
        count++
        continue
      }
      const shipped = groups
        .flatMap((offsets) => offsets.get(offset) ?? [])
        .find((one) => !one.isSeen && (one.last === sum || one.first === sum))
      if (!shipped) {
        if (hasBegun) waiting.push(line.length === 0 ? emptyLine : offset)
        if (waiting.length > joinedMax) name(waiting.splice(0, joinedMax / 2))
        continue
      }
      shipped.isSeen = true
      found(shipped)
      const others = shipped.lineCount - 1
      if (others > 0 && shipped.last === sum && waiting.length >= others) {
        waiting = waiting.slice(0, -others)
        count += others
      } else covered = others
      name(waiting)
      waiting = []
      hasBegun = true
      count++
    }
    if (!toLast) name(waiting)
    return count
  }
}

/** A shipper replaces bytes that are not UTF-8. */
const valid = (line: Buffer): Buffer => (isUtf8(line) ? line : Buffer.from(line.toString()))
const sumOf = (bytes: Uint8Array): number => crc32(bytes) | 0
