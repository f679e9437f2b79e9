import { EventEncoder } from '../event.ts'
import { codecOf } from './codec.ts'
import type { OutputFactory } from './output.ts'

export const console: OutputFactory = (settings, { stdout, metadata }) => {
  const encode = codecOf(settings, new EventEncoder(metadata))
  settings.accept('bulk_max_size', 'queue')
  return {
    async write(events) {
      stdout(events.map((event) => `${encode(event)}\n`).join(''))
    },
    async close() {},
  }
}
