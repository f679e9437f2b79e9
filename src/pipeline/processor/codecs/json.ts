import { readJson, writeJson } from '../../../text/json.ts'
import { isFields, type Event, type Fields, type Value } from '../event/event.ts'
import type { Settings } from '../settings.ts'
import type { Codec, CodecFactory, EmitFields } from './codec-interface.ts'
import { charsetOf } from './charset.ts'
import { Lines } from './lines.ts'

const jsonOf = (event: Event): string => writeJson(event.fields)

/** Decodes JSON: an object becomes an event, and a list one event for each of its objects. */
function reader(settings: Settings, keepsOriginal: boolean): (text: string, emit: EmitFields) => void {
  const target = settings.text('target')
  if (target !== undefined && !/^(?:[^\][]+|(?:\[[^\][]+\])+)$/.test(target))
    settings.fail(`target => ${target}: not a reference to a field`)
  const path = target?.replace(/^\[|\]$/g, '').split('][')
  const inTarget = (fields: Fields): Fields => (path ? path.reduceRight<Fields>((inner, name) => ({ [name]: inner }), fields) : fields)
  return (text, emit) => {
    let value: Value
    try {
      value = readJson(text) as Value
    } catch {
      return emit({ message: text, tags: ['_jsonparsefailure'] })
    }
    const items = Array.isArray(value) ? value : [value]
    if (!items.every(isFields)) return emit({ message: text, tags: ['_jsonparsefailure'] })
    for (const item of items) {
      const fields = inTarget(item)
      if (keepsOriginal && items.length === 1) {
        const own = fields['event']
        if (own === undefined) fields['event'] = { original: text }
        else if (isFields(own) && own['original'] === undefined) own['original'] = text
      }
      emit(fields)
    }
  }
}

export const json: CodecFactory = (settings, { ecs }) => {
  const charset = charsetOf(settings)
  const read = reader(settings, ecs)
  const make = (): Codec => ({
    decode: (chunk, emit) => {
      // A record of Kafka without a value is no event.
      if (chunk.length > 0) read(charset.decode(chunk), emit)
    },
    flush: () => {},
    encode: jsonOf,
    fork: make,
  })
  return make
}

export const jsonLines: CodecFactory = (settings) => {
  const charset = charsetOf(settings)
  const delimiter = settings.text('delimiter', '\n')
  if (delimiter === '') settings.fail('delimiter must not be empty')
  const lengthMax = settings.number('decode_size_limit_bytes')
  const read = reader(settings, false)
  const make = (): Codec => {
    const lines = new Lines(charset, delimiter, lengthMax)
    const take = (emit: EmitFields) => (text: string) => {
      if (text.trim() !== '') read(text, emit)
    }
    return {
      decode: (chunk, emit) => lines.take(chunk, take(emit)),
      flush: (emit) => lines.flush(take(emit)),
      encode: (event) => jsonOf(event) + delimiter,
      fork: make,
      hasDelimiter: true,
    }
  }
  return make
}
