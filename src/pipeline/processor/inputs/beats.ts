import { readJson } from '../../../text/json.ts'
import { LumberjackReceiver } from '../../lumberjack/receiver.ts'
import type { Codec } from '../codecs/codec-interface.ts'
import { codecOf } from '../codecs/codec.ts'
import { copyOf, isFields, type Event, type Fields, type Value } from '../event/event.ts'
import { textOf } from '../event/template.ts'
import type { InputFactory } from '../plugin-io.ts'
import { listenerTlsOf } from '../tls-settings.ts'

/** Receives events from Beats and other senders of the Lumberjack protocol. They are acknowledged when the outputs have accepted them. */
export const beats: InputFactory = (settings, io, make) => {
  const at = { host: settings.text('host', '0.0.0.0'), port: Number(settings.required('port')) }
  if (!Number.isInteger(at.port) || at.port < 0 || at.port > 65_535) settings.fail(`port => ${at.port}: a number up to 65535 is needed`)
  const idleMs = settings.number('client_inactivity_timeout', 60) * 1000
  const tagsCodec = settings.boolean('include_codec_tag', true)
  const given = settings.get('codec')
  const codecName = given?.kind === 'plugin' ? given.plugin.name : given?.kind === 'text' ? given.text : 'plain'
  if (codecName === 'multiline')
    settings.fail('codec => multiline: lines are joined where they are read, by the multiline parser of filebeat.yml')
  const codec = codecOf(given, 'plain', settings, io)
  const tls = listenerTlsOf(settings, io)
  settings.accept('add_hostname', 'ecs_compatibility', 'enrich', 'event_loop_threads', 'executor_threads', 'congestion_threshold')

  const events = (text: string, address: string): Event[] => {
    const fields = fieldsOf(text)
    const metadata = fields['@metadata']
    if (isFields(metadata)) {
      if (io.ecs) metadata['input'] = { beats: { host: { ip: address } } }
      else metadata['ip_address'] = address
    }
    const line = ['message', 'line'].find((name) => fields[name] !== undefined && fields[name] !== null)
    if (line === undefined) return [make(tagged(fields, tagsCodec, 'beats_input_raw_event'))]
    const message = fields[line]
    delete fields[line]
    const tag = `beats_input_codec_${codecName}_applied`
    return decoded(codec, textOf(message)).map((found, index) =>
      make(tagged({ ...found, ...(index === 0 ? fields : (copyOf(fields) as Fields)) }, tagsCodec, tag)),
    )
  }

  let stop = (): void => {}
  const stopped = new Promise<void>((done) => (stop = done))
  return {
    keepsPosition: true,
    async run(deliver) {
      const receiver = await LumberjackReceiver.listen({
        host: io.host,
        at: { ...at, tls },
        idleMs,
        deliver: (texts, address) => deliver(texts.flatMap((text) => events(text, address))),
        onTrouble: (error, sender) =>
          io.logger.warn('the connection of a Beat ended; it will send unacknowledged events again', { sender, because: error.message }),
      })
      io.logger.info('waiting for Beats', { host: at.host, port: receiver.port })
      await stopped
      await receiver.close()
    },
    stop: () => stop(),
  }
}

function decoded(codec: Codec, message: string): Fields[] {
  const found: Fields[] = []
  const own = codec.fork()
  own.decode(Buffer.from(message), (fields) => found.push(fields))
  own.flush((fields) => found.push(fields))
  return found
}
function fieldsOf(text: string): Fields {
  try {
    const value = readJson(text) as Value
    if (isFields(value)) return value
  } catch {
    // After a closed connection the sender would repeat the same event for ever.
  }
  return { message: text, tags: ['_jsonparsefailure'] }
}
function tagged(fields: Fields, isWanted: boolean, tag: string): Fields {
  if (!isWanted) return fields
  const { tags } = fields
  fields['tags'] = [...(Array.isArray(tags) ? tags : tags === undefined ? [] : [tags]), tag]
  return fields
}
