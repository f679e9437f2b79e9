import { codecOf } from '../codecs/codec.ts'
import type { OutputFactory } from '../plugin-io.ts'

/** Prints events. */
export const stdout: OutputFactory = (settings, io) => {
  const codec = codecOf(settings.get('codec'), 'rubydebug', settings, io)
  return {
    write: async (events) => io.stdout(events.map((event) => codec.encode(event)).join('')),
    async close() {},
  }
}
