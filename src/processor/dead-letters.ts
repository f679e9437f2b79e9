/**
 * Stores events that an output has rejected, with the reason, as lines of JSON: `dead_letter_queue/<pipeline>.jsonl` in the data folder.
 * The input `dead_letter_queue` can read them again.
 */
import { dirname } from 'node:path'
import { writeJson } from '../text/json.ts'
import type { Host } from '../host/host.ts'
import type { Event } from './event/event.ts'

/** Above this file size, rejected events are only logged. */
const fileBytesMax = 1024 * 1024 * 1024
const retryMs = 1_000

export class DeadLetters {
  readonly path: string
  readonly #host: Host
  #written: Promise<void> = Promise.resolve()
  #count = 0

  constructor(host: Host, path: string) {
    this.#host = host
    this.path = path
  }
  get count(): number {
    return this.#count
  }
  /** Resolves when the events are on disk. */
  put(plugin: string, refused: readonly { readonly event: Event; readonly reason: string }[]): Promise<void> {
    this.#count += refused.length
    const now = this.#host.clock.now()
    const lines = refused.map(
      ({ event, reason }) =>
        `${writeJson({ id: event.id, plugin, reason, entry_time: now, event: event.fields, metadata: event.metadata })}\n`,
    )
    this.#host.logger.error('an output rejected events; they are in the dead letter queue', {
      plugin,
      events: refused.length,
      because: refused[0].reason,
      file: this.path,
    })
    return (this.#written = this.#written.then(() => this.#append(lines.join(''))))
  }
  /** Repeats the write until it succeeds: a full disk must not lose an event that exists nowhere else. */
  async #append(text: string): Promise<void> {
    const { logger, timers } = this.#host
    for (;;)
      try {
        return await this.#write(text)
      } catch (error) {
        logger.error('dead letters cannot be written; the pipeline waits; trying again', {
          file: this.path,
          because: (error as Error).message,
        })
        await timers.sleep(retryMs)
      }
  }
  async #write(text: string): Promise<void> {
    const { disk, logger } = this.#host
    await disk.makeDirectory(dirname(this.path))
    const file = await disk.open(this.path, 'create')
    const size = await file.size()
    try {
      if (size + text.length > fileBytesMax) {
        logger.error('the file of dead letters is full; move it away. This rejected event is only in this log line', {
          file: this.path,
          event: text.slice(0, 10_000),
        })
        return
      }
      await file.write([Buffer.from(text)], size)
      await file.sync()
    } catch (error) {
      // A partial line would damage the next one.
      await file.truncate(size).catch(() => {})
      throw error
    } finally {
      await file.close()
    }
  }
}
