/** Decides whether the disk takes documents: Elasticsearch's watermarks, and a trial after a failed write. */
import { join } from 'node:path'
import type { Disk, Logger } from '../../host/host.ts'
import { illegalArgument, SearchError } from '../body/errors.ts'
import { bytesOf } from '../body/units.ts'

const prefix = 'cluster.routing.allocation.disk.'
/**
 * Writes stop at `flood_stage` and resume below `high`. The headroom limits the free space that a percentage demands. Elasticsearch has
 * 150 GB and 100 GB there, for moving shards and merging them. This server needs space for one slice, and may run on a full laptop.
 */
export const diskDefaults: Readonly<Record<string, string>> = {
  [`${prefix}threshold_enabled`]: 'true',
  [`${prefix}watermark.high`]: '90%',
  [`${prefix}watermark.high.max_headroom`]: '1536mb',
  [`${prefix}watermark.flood_stage`]: '95%',
  [`${prefix}watermark.flood_stage.max_headroom`]: '1gb',
}
const trialBytesMax = 8 * 1024 * 1024

export const floodText = 'TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark, index has read-only-allow-delete block'
export const isNoSpace = (error: unknown): boolean => /^(?:ENOSPC|EDQUOT)$/.test((error as NodeJS.ErrnoException | undefined)?.code ?? '')

/** The answer to a write that was not stored. Shippers send it again after both statuses. */
export function diskRefusal(error: Error, index?: string): SearchError {
  const subject = index === undefined ? '' : `index [${index}] `
  if (isNoSpace(error)) return new SearchError(429, 'cluster_block_exception', `${subject}blocked by: [${floodText}];`)
  return new SearchError(503, 'unavailable_shards_exception', `${subject}cannot be written, and nothing was stored: ${error.message}`)
}

/** The free bytes that a watermark demands: a percentage or ratio of used space, or a size of free space. */
function freeBytesOf(value: string, name: string, total: number, headroom = -1): number {
  const [, number, percent] = /^\s*(\d*\.?\d+)\s*(%?)\s*$/.exec(value) ?? []
  if (number === undefined) return bytesOf(value, name)
  const used = Number(number) / (percent ? 100 : 1)
  if (used > 1)
    throw illegalArgument(`failed to parse setting [${name}] with value [${value}]: use 0% to 100%, a ratio up to 1, or a size such as 5gb`)
  return Math.min(total * (1 - used), headroom < 0 ? Infinity : headroom)
}
/** Throws if `name` is one of the settings above, and `value` is not valid for it. */
export function checkDiskSetting(name: string, value: string): void {
  if (!Object.hasOwn(diskDefaults, name)) return
  if (name.endsWith('max_headroom')) bytesOf(value, name)
  else if (name.includes('watermark')) freeBytesOf(value, name, 0)
  else if (value !== 'true' && value !== 'false')
    throw illegalArgument(`Failed to parse value [${value}] as only [true] or [false] are allowed.`)
}

interface Parts {
  readonly disk: Disk
  readonly folder: string
  readonly logger: Logger
  setting(name: string): string | undefined
}

export class DiskSpace {
  readonly #parts: Parts
  #flood: Error | undefined
  /** The watermarks at the last check. New ones are applied as if writes had not stopped. */
  #marks = ''
  #failure: Error | undefined
  #trial: Promise<void> | undefined

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Why no documents are taken, as of the last check. */
  get failure(): Error | undefined {
    return this.#flood ?? this.#failure
  }
  /** A quota or a defect does not show in the free space. Taking a write back is slow, so a trial must succeed before the next one. */
  failed(error: Error): void {
    this.#failure = error
  }
  /** `size`: the bytes that are about to be written. */
  async check(size: number): Promise<void> {
    await this.#checkWatermarks(size)
    if (this.#flood || !this.#failure) return
    this.#trial ??= this.#try(size).finally(() => (this.#trial = undefined))
    await this.#trial
  }

  async #checkWatermarks(size: number): Promise<void> {
    const { disk, folder, logger } = this.#parts
    // Some file systems do not tell their size.
    const { total, usable } = await disk.space(folder).catch(() => ({ total: 0, usable: 0 }))
    const isEnabled = total > 0 && this.#setting('threshold_enabled') !== 'false'
    const stopBytes = this.#freeBytes('flood_stage', total)
    const resumeBytes = Math.max(stopBytes, this.#freeBytes('high', total))
    const marks = `${stopBytes} ${resumeBytes}`
    const isFull = isEnabled && usable - size < (this.#flood && marks === this.#marks ? resumeBytes : stopBytes)
    this.#marks = marks
    if (isFull === (this.#flood !== undefined)) return
    this.#flood = isFull ? Object.assign(new Error('the disk is nearly full'), { code: 'ENOSPC' }) : undefined
    const facts = { folder, freeBytes: usable }
    if (!isFull) logger.warn('the disk has room again; documents are accepted', facts)
    else
      logger.warn('flood-stage watermark exceeded; documents are refused with 429 until there is room. Delete indices or other files', {
        ...facts,
        requestBytes: size,
        resumesAtFreeBytes: Math.ceil(resumeBytes),
      })
  }
  #freeBytes(mark: 'flood_stage' | 'high', total: number): number {
    const name = `watermark.${mark}`
    const own = this.#setting(name)
    // As in Elasticsearch, a watermark that is set has no headroom unless that is set, too.
    const headroom = this.#setting(`${name}.max_headroom`) ?? (own === undefined ? diskDefaults[`${prefix}${name}.max_headroom`] : '-1')
    return freeBytesOf(own ?? diskDefaults[prefix + name], name, total, bytesOf(headroom, name))
  }
  /** Earlier releases stored any value. One that is not valid counts as not set. */
  #setting(name: string): string | undefined {
    const value = this.#parts.setting(prefix + name)
    try {
      if (value !== undefined) checkDiskSetting(prefix + name, value)
      return value
    } catch {
      return undefined
    }
  }
  async #try(size: number): Promise<void> {
    const { disk, folder, logger } = this.#parts
    const path = join(folder, 'trial')
    try {
      await disk.replaceFile(path, Buffer.alloc(Math.min(trialBytesMax, size + 1)))
      this.#failure = undefined
      logger.warn('the disk can be written again; documents are accepted', { folder })
    } catch (error) {
      this.#failure = error as Error
    }
    await Promise.allSettled([disk.remove(path), disk.remove(`${path}.tmp`)])
  }
}
