import { codecOf } from '../codecs/codec.ts'
import type { Event } from '../event/event.ts'
import { wantsEcs } from '../filter.ts'
import type { InputFactory } from '../plugin-io.ts'
import { putMissing } from './fields.ts'

const batchSize = 125

/** Generates events, to try or to measure a pipeline. */
export const generator: InputFactory = (settings, io, make) => {
  const count = settings.number('count', 0)
  const lines = settings.list('lines', [settings.text('message', 'Hello world!')]).map((line) => Buffer.from(line))
  const codec = codecOf(settings.get('codec'), 'plain', settings, io)
  const ecs = wantsEcs(settings, io)
  settings.accept('threads')
  let isStopped = false
  return {
    async run(deliver) {
      const name = io.host.network.hostName()
      for (let sequence = 0; !isStopped && (count <= 0 || sequence < count);) {
        const events: Event[] = []
        for (; events.length < batchSize && (count <= 0 || sequence < count); sequence++)
          for (const line of lines) {
            codec.decode(line, (fields) => {
              putMissing(fields, ecs ? ['host', 'name'] : ['host'], name)
              putMissing(fields, ecs ? ['event', 'sequence'] : ['sequence'], sequence)
              events.push(make(fields))
            })
            codec.flush((fields) => events.push(make(fields)))
          }
        await deliver(events)
      }
    },
    stop() {
      isStopped = true
    },
  }
}
