import { codecOf } from '../codecs/codec.ts'
import type { Event } from '../event/event.ts'
import { wantsEcs } from '../filter.ts'
import type { InputFactory } from '../plugin-io.ts'
import { pathOf, putMissing } from './fields.ts'

/** Turns each datagram into a message. */
export const udp: InputFactory = (settings, io, make) => {
  const host = settings.text('host', '0.0.0.0')
  const port = settings.port('port')
  const codec = codecOf(settings.get('codec'), 'plain', settings, io)
  const sizeMax = settings.number('buffer_size', 65_536)
  const queueMax = settings.number('queue_size', 2_000)
  const receiveBufferBytes = settings.number('receive_buffer_bytes')
  const hostField = pathOf(settings.text('source_ip_fieldname', wantsEcs(settings, io) ? '[host][ip]' : 'host'))
  settings.accept('workers')
  let isStopped = false
  let wake = (): void => {}
  return {
    async run(deliver) {
      const waiting = new Set<Promise<void>>()
      let dropped = 0
      const socket = await io.datagrams.listen({ host, port, receiveBufferBytes }, (bytes, { address }) => {
        if (waiting.size >= queueMax) {
          // Senders of UDP cannot be slowed down.
          io.dropped(1)
          if (dropped++ % 10_000 === 0)
            io.logger.warn('dropping datagrams, because the outputs are too slow; queue.type: persisted stores more of them', {
              port,
              dropped,
            })
          return
        }
        const events: Event[] = []
        const take = (fields: Parameters<typeof make>[0]): void => {
          putMissing(fields, hostField, address)
          events.push(make(fields))
        }
        codec.decode(bytes.subarray(0, sizeMax), take)
        codec.flush(take)
        const delivering = deliver(events)
          .catch((error: Error) => io.logger.error('events of a datagram were not delivered', { from: address, because: error.message }))
          .finally(() => waiting.delete(delivering))
        waiting.add(delivering)
      })
      io.logger.info('listening for datagrams', { host, port: socket.port })
      if (!isStopped) await new Promise<void>((done) => (wake = done))
      await socket.close()
      await Promise.all(waiting)
    },
    stop() {
      isStopped = true
      wake()
    },
  }
}
