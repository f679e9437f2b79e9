import { EventEncoder } from '../event.ts'
import { codecFaultOf, codecOf } from './codec.ts'
import type { OutputFactory } from './output.ts'

export const console: OutputFactory = (settings, { stdout, metadata }) => {
  const encode = codecOf(settings, new EventEncoder(metadata))
  settings.accept('bulk_max_size', 'queue')
  return {
    faultOf: codecFaultOf(settings),
    async write(events) {
      stdout(events.map((event) => `${encode(event)}\n`).join(''))
    },
    async close() {},
  }
}
