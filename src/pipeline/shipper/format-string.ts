/** Texts with references to fields: `%{[fields.type]}`, `%{[agent.version]:none}`, `%{+yyyy.MM.dd}` (the event's time). */
import { isoTime } from '../../text/calendar.ts'
import { DateFormat } from '../../text/date-pattern/joda.ts'
import { fieldAt, textOf, type ShippedEvent } from './event.ts'

/** Returns undefined if a field without a default is missing. */
export type FormatString = (event: ShippedEvent) => string | undefined

export function formatString(text: string): FormatString {
  if (!text.includes('%{')) return () => text
  const parts = text.split(/%\{(\[[^\]]+\](?::[^}]*)?|\+[^}]+)\}/).map((part, index): FormatString => {
    if (index % 2 === 0) return () => part
    return part.startsWith('+') ? timeText(part.slice(1)) : fieldText(part)
  })
  return (event) => {
    let result = ''
    for (const part of parts) {
      const found = part(event)
      if (found === undefined) return undefined
      result += found
    }
    return result
  }
}
function fieldText(reference: string): FormatString {
  const [, name, otherwise] = /^\[([^\]]+)\](?::(.*))?$/s.exec(reference)!
  return (event) => {
    const value = fieldAt(event.fields, name) ?? (name === '@timestamp' ? isoTime(event.timestamp) : otherwise)
    return value === undefined || value === null ? undefined : textOf(value)
  }
}
/** Everything but the letters of year, month, day and time is literal text. */
function timeText(pattern: string): FormatString {
  const runs = pattern.split(/((?:yyyy|YYYY|MM|dd|HH|mm|ss)+)/)
  const format = new DateFormat(runs.map((run, index) => (index % 2 === 1 || run === '' ? run : `'${run.replaceAll("'", "''")}'`)).join(''))
  return ({ timestamp }) => format.textOf(timestamp)
}
