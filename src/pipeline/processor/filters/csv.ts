import { floatOf, integerIn, integerOf } from '../../../text/numbers.ts'
import { putField, type Value } from '../event/event.ts'
import { textOf } from '../event/template.ts'
import { Timestamp } from '../event/timestamp.ts'
import type { FilterFactory, PipelineContext } from '../filter.ts'
import { separatedValues } from '../separated-values.ts'

type Convert = (text: string, context: PipelineContext) => Value

/** As in Ruby's CSV library, a text that cannot be converted stays unchanged. */
const conversions: Readonly<Record<string, Convert>> = {
  integer: (text) => {
    const [, sign, digits] = /^\s*([+-]?)(0x[0-9a-f]+|0b[01]+|0o?[0-7]+|0|[1-9]\d*(?:_\d+)*)\s*$/i.exec(text) ?? []
    if (digits === undefined) return text
    const plain = digits.replaceAll('_', '').replace(/^0(?=[0-7])/, '0o')
    return /^0./.test(plain) ? integerOf(sign === '-' ? -BigInt(plain) : BigInt(plain)) : integerIn(sign + plain)
  },
  float: (text) =>
    /^\s*[+-]?(?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?\s*$/i.test(text) && Number.isFinite(Number(text)) ? floatOf(Number(text)) : text,
  boolean: (text) => ({ true: true, false: false })[text.trim().toLowerCase()] ?? text.trim().toLowerCase(),
  date: (text, { zones, localZone }) => {
    const day = /^\d{4}-\d\d-\d\d$/.test(text) ? Timestamp.parse(`${text}T00:00`) : undefined
    return day ? new Timestamp(zones.toUtc(localZone, day.ms) ?? day.ms) : text
  },
  date_time: (text) => Timestamp.parse(text.replace(/^(\d{4}-\d\d-\d\d) /, '$1T')) ?? text,
}

/** Splits a line of separated values into fields. */
export const csv: FilterFactory = (settings, context) => {
  const source = settings.text('source', 'message')
  const target = settings.text('target')
  let columns: readonly (string | undefined)[] = settings.list('columns')
  const separator = settings.text('separator', ',')
  const quote = settings.text('quote_char', '"').replace('\\x00', '\0')
  const detects = settings.boolean('autodetect_column_names', false)
  const generates = settings.boolean('autogenerate_column_names', true)
  const skipsEmptyColumns = settings.boolean('skip_empty_columns', false)
  const skipsEmptyRows = settings.boolean('skip_empty_rows', false)
  const skipsHeader = settings.boolean('skip_header', false)
  settings.accept('ecs_compatibility')
  if (separator === '') settings.fail('separator must not be empty')
  const types = new Map<string, Convert>()
  for (const [column, type] of settings.texts('convert')) {
    if (!Object.hasOwn(conversions, type))
      settings.fail(`convert ${column} => ${type}: expected one of ${Object.keys(conversions).join(', ')}`)
    types.set(column, conversions[type])
  }
  const prefix = target === undefined ? '' : target.startsWith('[') ? target : `[${target}]`
  return (event) => {
    const text = event.get(source)
    if (text === undefined || text === null || text === false) return false
    if (text === '' && skipsEmptyRows) {
      event.tag('_csvskippedemptyfield')
      return false
    }
    const values = typeof text === 'string' && text !== '' ? separatedValues(text, separator, quote) : undefined
    if (!values) {
      event.tag('_csvparsefailure')
      return false
    }
    if (detects && columns.length === 0) {
      columns = values
      event.isCancelled = true
      return false
    }
    if (skipsHeader && columns.length > 0 && columns.length === values.length && columns.every((name, index) => values[index] === name)) {
      event.isCancelled = true
      return false
    }
    try {
      for (const [index, value] of values.entries()) {
        const column = columns[index] ?? (generates ? `column${index + 1}` : undefined)
        if (column === undefined || (skipsEmptyColumns && (value === undefined || value === ''))) continue
        if (value === undefined && types.get(column) === conversions['boolean'])
          throw new Error(`${column} is empty, which is not a boolean`)
        const found = value === undefined ? null : (types.get(column)?.(value, context) ?? value)
        if (prefix === '' && !column.includes('[') && column !== '@timestamp') putField(event.fields, column, found)
        else event.set(`${prefix}${column.startsWith('[') ? column : `[${column}]`}`, found)
      }
      return true
    } catch (error) {
      event.tag('_csvparsefailure')
      context.logger.warn('the fields of a row could not be set', { because: (error as Error).message, row: textOf(text).slice(0, 200) })
      return false
    }
  }
}
