import { isIP } from 'node:net'
import { floatOf, integerIn, integerOf, isNumeric, type Numeric } from '../../../text/numbers.ts'
import { copyOf, putAt, removeAt, textOf, type Value } from '../event.ts'
import type { ProcessorFactory } from './processor.ts'

export const convertTypes = ['integer', 'long', 'float', 'double', 'string', 'boolean', 'ip']

export const convert: ProcessorFactory = (settings) => {
  const changes = settings.sections('fields').map((one) => {
    const type = one.text('type')?.toLowerCase()
    if (type !== undefined && !convertTypes.includes(type)) one.fail('type', type, convertTypes.join(', '))
    return { from: one.text('from') ?? one.fail('from', null, 'the name of a field'), to: one.text('to'), type }
  })
  const [ignoresMissing, failsWhole] = [settings.boolean('ignore_missing', false), settings.boolean('fail_on_error', true)]
  const mode = settings.text('mode', 'copy')
  if (mode !== 'copy' && mode !== 'rename') settings.fail('mode', mode, 'copy or rename')
  settings.text('tag')
  return (event) => {
    const converted: (Value | undefined)[] = []
    for (const { from, type } of changes) {
      const value = event.get(from)
      const result = value === undefined || type === undefined ? value : convertedTo(value, type)
      if (result === undefined && failsWhole && !(value === undefined && ignoresMissing)) return 'failed'
      converted.push(result)
    }
    for (const [index, { from, to }] of changes.entries()) {
      const value = converted[index]
      if (value === undefined) continue
      putAt(event.fields, to ?? from, copyOf(value))
      if (to !== undefined && mode === 'rename') removeAt(event.fields, from)
    }
    return 'kept'
  }
}

const limits = { integer: 2 ** 31, long: 2 ** 63 } as const

/** Returns undefined if the value cannot be converted. */
export function convertedTo(value: Value, type: string): Value | undefined {
  const text = typeof value === 'string' ? value : undefined
  switch (type) {
    case 'integer':
    case 'long': {
      const number = text === undefined ? value : wholeIn(text)
      if (!isNumeric(number) || !Number.isFinite(Number(number))) return undefined
      const whole = integerOf(number)
      return text === undefined || (whole < limits[type] && whole >= -limits[type]) ? whole : undefined
    }
    case 'float':
    case 'double': {
      const number = isNumeric(value) || (text !== undefined && text.trim() === text && text !== '') ? Number(value) : NaN
      const rounded = type === 'float' ? single(number) : number
      return Number.isFinite(rounded) ? floatOf(rounded) : undefined
    }
    case 'string':
      return value === null ? undefined : textOf(value)
    case 'boolean':
      if (typeof value === 'boolean') return value
      return /^(?:1|t|T|TRUE|true|True)$/.test(text ?? '') ? true : /^(?:0|f|F|FALSE|false|False)$/.test(text ?? '') ? false : undefined
    case 'ip':
      return text !== undefined && isIP(text) !== 0 ? text : undefined
    default:
      return undefined
  }
}
function wholeIn(text: string): Numeric | undefined {
  if (/^[+-]?\d+$/.test(text)) return integerIn(text)
  const [, sign, hex] = /^([+-]?)(0x[\da-f]+)$/i.exec(text) ?? []
  return hex === undefined ? undefined : sign === '-' ? -BigInt(hex) : BigInt(hex)
}
/** The shortest decimal number that has the same 32-bit value. */
function single(number: number): number {
  if (!Number.isFinite(Math.fround(number))) return NaN
  for (let digits = 1; digits < 10; digits++) {
    const short = Number(number.toPrecision(digits))
    if (Math.fround(short) === Math.fround(number)) return short
  }
  return Math.fround(number)
}
