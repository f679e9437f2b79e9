import { codecOf } from '../codecs/codec.ts'
import { wantsEcs } from '../filter.ts'
import type { InputFactory } from '../plugin-io.ts'
import { ByteStream } from './byte-stream.ts'
import { putMissing } from './fields.ts'

/** Turns each line of standard input into an event. */
export const stdin: InputFactory = (settings, io, make) => {
  const codec = codecOf(settings.get('codec'), 'line', settings, io, { isStream: true })
  const hostField = wantsEcs(settings, io) ? ['host', 'hostname'] : ['host']
  let isStopped = false
  let wake = (): void => {}
  const stopped = new Promise<IteratorResult<Uint8Array>>((done) => (wake = () => done({ done: true, value: undefined })))
  return {
    async run(deliver) {
      const name = io.host.network.hostName()
      const stream = new ByteStream(
        codec,
        io,
        (fields) => {
          putMissing(fields, hostField, name)
          return make(fields)
        },
        deliver,
      )
      const chunks = io.stdin[Symbol.asyncIterator]()
      while (!isStopped) {
        const { done, value } = await Promise.race([chunks.next(), stopped])
        if (done) break
        await stream.take(value)
      }
      await stream.end()
    },
    stop() {
      isStopped = true
      wake()
    },
  }
}
