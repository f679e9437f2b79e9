import { isFields, type Value } from '../event/event.ts'
import { textOf } from '../event/template.ts'
import type { Codec, CodecFactory } from './codec-interface.ts'

/** Prints events for people, in the format of Ruby's awesome_print. */
export const rubydebug: CodecFactory = (settings) => {
  const withMetadata = settings.boolean('metadata', false)
  const make = (): Codec => ({
    decode: (_, emit) => emit({ message: '', tags: ['_rubydebug_only_writes'] }),
    flush: () => {},
    encode: (event) =>
      `${asRubyDebug(
        withMetadata && Object.keys(event.metadata).length > 0 ? { ...event.fields, '@metadata': event.metadata } : event.fields,
        0,
      )}\n`,
    fork: make,
  })
  return make
}

/** Aligns names to the right, with `=>` behind them. */
function asRubyDebug(value: Value, depth: number): string {
  const indent = '    '.repeat(depth + 1)
  const end = '    '.repeat(depth)
  if (value === null) return 'nil'
  if (typeof value === 'string') return JSON.stringify(value)
  if (Array.isArray(value)) {
    const digits = String(value.length - 1).length
    const items = value.map((item, index) => `${indent}[${String(index).padStart(digits)}] ${asRubyDebug(item, depth + 1)}`)
    return items.length === 0 ? '[]' : `[\n${items.join(',\n')}\n${end}]`
  }
  if (!isFields(value)) return textOf(value)
  const names = Object.keys(value)
  if (names.length === 0) return '{}'
  const width = names.reduce((longest, name) => Math.max(longest, name.length), 0) + 2
  const fields = names.map((name) => `${indent}${`"${name}"`.padStart(width)} => ${asRubyDebug(value[name], depth + 1)}`)
  return `{\n${fields.join(',\n')}\n${end}}`
}
