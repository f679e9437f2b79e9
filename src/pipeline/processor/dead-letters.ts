/**
 * Stores events that an output has rejected, with the reason, as lines of JSON: `dead_letter_queue/<pipeline>.jsonl` in the data folder.
 * The input `dead_letter_queue` can read them again.
 */
import { dirname } from 'node:path'
import { writeJson } from '../../text/json.ts'
import type { Host } from '../../host/host.ts'
import { Retries, troubleLog } from '../../host/retries.ts'
import type { Event } from './event/event.ts'

/** Above this file size, rejected events are only logged. */
const fileBytesMax = 1024 * 1024 * 1024

export interface Refused {
  readonly event: Event
  readonly reason: string
}

export class DeadLetters {
  readonly path: string
  readonly #host: Host
  readonly #retries: Retries
  #written: Promise<unknown> = Promise.resolve()
  #count = 0
  /** Whether the name of the file is on the device. An earlier process may have been killed before it flushed the folder. */
  #isNamed = false

  constructor(host: Host, path: string) {
    this.#host = host
    this.path = path
    this.#retries = new Retries(host.timers, troubleLog(host, 'dead letters cannot be written; the pipeline waits', { file: path }))
  }
  get count(): number {
    return this.#count
  }
  /** Resolves when the events are on disk, even if that is full for a while. False if the file has reached its limit. */
  async put(plugin: string, refused: readonly Refused[]): Promise<boolean> {
    const { clock, logger } = this.#host
    const now = clock.now()
    const lines = refused.map(
      ({ event, reason }) =>
        `${writeJson({ id: event.id, plugin, reason, entry_time: now, event: event.fields, metadata: event.metadata })}\n`,
    )
    const written = this.#written.then(() => this.#retries.until(() => this.#write(lines.join(''))))
    this.#written = written
    if (!(await written)) {
      for (const line of lines)
        logger.error('dropping a rejected event, because the file of dead letters is full; move it away', {
          file: this.path,
          event: line.slice(0, 10_000),
        })
      return false
    }
    this.#count += refused.length
    logger.error('an output rejected events; they are in the dead letter queue', {
      plugin,
      events: refused.length,
      because: refused[0].reason,
      file: this.path,
    })
    return true
  }
  async #write(text: string): Promise<boolean> {
    const { disk } = this.#host
    await disk.makeDirectory(dirname(this.path))
    const file = await disk.open(this.path, 'create')
    const size = await file.size()
    try {
      if (size + text.length > fileBytesMax) return false
      // A power cut may have left a part of a line, which would damage the next one.
      const last = Buffer.from('\n')
      if (size > 0) await file.read(last, size - 1)
      await file.write([Buffer.from(last[0] === 10 ? text : `\n${text}`)], size)
      await file.sync()
      if (!this.#isNamed || size === 0)
        for (const folder of [dirname(this.path), dirname(dirname(this.path))]) await disk.syncDirectory(folder)
      this.#isNamed = true
      return true
    } catch (error) {
      await file.truncate(size).catch(() => {})
      throw error
    } finally {
      await file.close()
    }
  }
}
