import { civilOf, dayOf, daysIn, msOfDay } from '../../../text/calendar.ts'
import { facilities, severities } from '../../../text/syslog-names.ts'
import { mergeInto, putAt, type Fields } from '../event.ts'
import type { Parser } from '../parser.ts'
import type { Section } from '../settings.ts'

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

interface SyslogFound {
  readonly text: string
  readonly timestamp: number | undefined
  readonly fields: Fields
}
export interface SyslogContext {
  readonly nowMs: () => number
  readonly offsetOf: (zone: string, localMs: number) => number
}

/** Parses lines of RFC 3164 and RFC 5424. Other lines stay unchanged. */
export function syslog(settings: Section, context: SyslogContext): Parser {
  const parse = parseSyslog(settings, context)
  const addsError = settings.boolean('add_error_key', true)
  settings.accept('log_errors')
  return {
    take(message, emit) {
      if (message.text === '') return emit(message)
      const found = parse(message.text)
      if ('mistake' in found) {
        if (addsError) putAt(message.fields, 'error.message', `Error parsing syslog message: ${found.mistake}`)
        return emit(message)
      }
      message.text = found.text
      message.timestamp = found.timestamp ?? message.timestamp
      // As in Filebeat, the syslog fields replace the file's fields in `log`.
      Object.assign(message.fields, found.fields)
      emit(message)
    },
    expire: () => undefined,
  }
}
export function parseSyslog(settings: Section, { nowMs, offsetOf }: SyslogContext): (text: string) => SyslogFound | { mistake: string } {
  const format = settings.text('format', 'auto')
  if (!['auto', 'rfc3164', 'rfc5424'].includes(format)) settings.fail('format', format, 'auto, rfc3164 or rfc5424')
  const zone = settings.text('timezone', 'Local')
  return (text) => {
    try {
      const isNew = format === 'rfc5424' || (format === 'auto' && /^<\d{1,3}>[1-9]\d{0,2} [\d-]/.test(text))
      return isNew ? rfc5424(text) : rfc3164(text, nowMs(), (local) => offsetOf(zone, local))
    } catch (error) {
      // Megabytes of structured data exhaust the stack of the regular expressions.
      if (error instanceof RangeError) return { mistake: `the line cannot be parsed: ${error.message}` }
      throw error
    }
  }
}
/** `length`: the length of the part that could be parsed. */
const truncated = (length: number): { mistake: string } => ({
  mistake: `parsing error at position ${length + 1}: message is truncated (unexpected EOF)`,
})
function priority(text: string | undefined): Fields | { mistake: string } {
  if (text === undefined) return {}
  const value = Number(text)
  if (!/^\d+$/.test(text) || value > 191)
    return { mistake: 'validation error at position 2: priority value out of range (expected 0..191)' }
  const [facility, severity] = [value >> 3, value & 7]
  return {
    priority: value,
    facility: { code: facility, name: facilities[facility] },
    severity: { code: severity, name: severities[severity] },
  }
}
const present = (text: string | undefined): text is string => text !== undefined && text !== '-' && text !== ''

function rfc5424(line: string): SyslogFound | { mistake: string } {
  const match = /^<([!-~]+?)>(\d{1,3}) (\S+) (\S+) (\S+) (\S+) (\S+) (-|(?:\[(?:"(?:\\[^]|[^"\\])*"|[^\]"])*\])+)(?: ([^]*))?$/.exec(line)
  if (!match) return truncated(line.length)
  const [, pri, version, time, hostname, app, process, id, data, rest = ''] = match
  const timestamp = time === '-' ? undefined : Date.parse(time)
  if (Number.isNaN(timestamp)) return { mistake: `validation error at position ${pri.length + version.length + 4}: ${time} is no time` }
  const syslog = priority(pri)
  if ('mistake' in syslog) return syslog as { mistake: string }
  const named = { hostname, appname: app, procid: present(app) ? process : undefined, msgid: id, version }
  for (const [name, value] of Object.entries(named)) if (present(value)) syslog[name] = value
  const structured = data === '-' ? {} : structuredData(data)
  if (structured && Object.keys(structured).length > 0) syslog['structured_data'] = structured
  // A text that only resembles structured data belongs to the message.
  const text = (structured ? rest : `${data} ${rest}`.trimEnd()).replace(/^\uFEFF/, '')
  return { text, timestamp, fields: { log: { syslog } } }
}
function structuredData(text: string): Fields | undefined {
  const elements = [...text.matchAll(/\[([^\s=\]"]+)((?: +[^\s=\]"]+="(?:\\[^]|[^"\\])*")*)\]/g)]
  if (elements.map(([whole]) => whole).join('') !== text) return undefined
  const found: Fields = {}
  for (const [, name, parameters] of elements)
    for (const [, key, value] of parameters.matchAll(/ ([^\s=]+)="((?:\\[^]|[^"\\])*)"/g))
      mergeInto(found, { [name]: { [key]: value.replace(/\\(["\\\]])/g, '$1') } })
  return found
}

function rfc3164(line: string, nowMs: number, offsetOf: (localMs: number) => number): SyslogFound | { mistake: string } {
  const head = /^(?:<([!-~]+?)>)?(?:([A-Za-z]+) +(\d+) +(\d+):(\d+):(\d+)|(\d[\dA-Za-z:.+-]+)) ([!-~]+) (?=[^])/.exec(line)
  if (!head) return truncated(/^(?:<[!-~]*>?)?[A-Za-z]*(?: +[\d :]*)?/.exec(line)![0].length)
  const [whole, pri, month, day, hour, minute, second, iso, hostname] = head
  const timestamp =
    iso === undefined
      ? bsdTime(month, [day, hour, minute, second].map(Number), nowMs, offsetOf)
      : /^\d{4}-\d\d-\d\dT/.test(iso)
        ? Date.parse(iso)
        : NaN
  if (Number.isNaN(timestamp))
    return { mistake: `validation error at position ${(pri === undefined ? 0 : pri.length + 2) + 1}: it is no time` }
  const syslog = priority(pri)
  if ('mistake' in syslog) return syslog as { mistake: string }
  const rest = line.slice(whole.length)
  const [tag, app, process] = /^([!-9;-Z\\-~]+)(?:\[([ -~]+?)\])?: /.exec(rest) ?? ['']
  for (const [name, value] of Object.entries({ hostname, appname: app, procid: process })) if (present(value)) syslog[name] = value
  return { text: rest.slice(tag.length), timestamp, fields: { log: { syslog } } }
}
function bsdTime(month: string, [day, hour, minute, second]: number[], nowMs: number, offsetOf: (localMs: number) => number): number {
  const number = months.indexOf(month) + 1
  const now = civilOf(Math.floor(nowMs / msOfDay))
  // These dates have no year. In January, a date in December belongs to the previous year.
  const year = now.year - (number === 12 && now.month === 1 ? 1 : 0)
  if (number === 0 || day < 1 || day > daysIn(year, number) || hour > 23 || minute > 59 || second > 59) return NaN
  const local = dayOf(year, number, day) * msOfDay + hour * 3_600_000 + minute * 60_000 + second * 1000
  return local - offsetOf(local)
}
