/** Texts with references to fields: `%{[fields.type]}`, `%{[agent.version]:none}`, `%{+yyyy.MM.dd}` (the event's time). */
import { isoTime } from '../../text/calendar.ts'
import { fieldAt, textOf, type ShippedEvent } from './event.ts'

/** Returns undefined if a field without a default is missing. */
export type FormatString = (event: ShippedEvent) => string | undefined

export function formatString(text: string): FormatString {
  if (!text.includes('%{')) return () => text
  const parts = text.split(/%\{(\[[^\]]+\](?::[^}]*)?|\+[^}]+)\}/)
  return (event) => {
    let result = ''
    for (const [index, part] of parts.entries()) {
      if (index % 2 === 0) result += part
      else if (part.startsWith('+')) result += dateText(part.slice(1), event.timestamp)
      else {
        const [, name, , otherwise] = /^\[([^\]]+)\](:(.*))?$/s.exec(part)!
        const value = fieldAt(event.fields, name) ?? (name === '@timestamp' ? isoTime(event.timestamp) : otherwise)
        if (value === undefined || value === null) return undefined
        result += textOf(value)
      }
    }
    return result
  }
}
function dateText(pattern: string, ms: number): string {
  const iso = isoTime(ms)
  const parts: Readonly<Record<string, string>> = {
    yyyy: iso.slice(0, 4),
    YYYY: iso.slice(0, 4),
    MM: iso.slice(5, 7),
    dd: iso.slice(8, 10),
    HH: iso.slice(11, 13),
    mm: iso.slice(14, 16),
    ss: iso.slice(17, 19),
  }
  return pattern.replace(/yyyy|YYYY|MM|dd|HH|mm|ss/g, (part) => parts[part])
}
