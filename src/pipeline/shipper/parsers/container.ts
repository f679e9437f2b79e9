import { isFields, putAt, type Fields } from '../event.ts'
import { decodeJson } from '../json.ts'
import type { Message, Parser } from '../parser.ts'
import type { Section } from '../settings.ts'

interface Entry {
  readonly text: string
  readonly stream: string
  readonly timestamp: number
  readonly isPartial: boolean
  readonly attributes?: Fields
}

/** Reads the log format of Docker and of CRI runtimes, and joins the parts of long lines. */
export function container(settings: Section, charactersMax: number, onMistake: (line: string) => void): Parser {
  const stream = settings.text('stream', 'all')
  const format = settings.text('format', 'auto').toLowerCase()
  if (!['all', 'stdout', 'stderr'].includes(stream)) settings.fail('stream', stream, 'all, stdout or stderr')
  if (!['auto', 'docker', 'json-file', 'cri'].includes(format)) settings.fail('format', format, 'auto, docker, json-file or cri')
  /** The parts of an incomplete line, by stream. */
  const waiting = new Map<string, Message>()
  return {
    take(message, emit) {
      if (message.text === '') return
      const isJson = format === 'auto' ? message.text.startsWith('{') : format !== 'cri'
      const entry = isJson ? docker(message.text) : cri(message.text)
      if (!entry) return onMistake(message.text)
      if (stream !== 'all' && entry.stream !== stream) return
      let whole = waiting.get(entry.stream)
      if (whole) {
        // Parts beyond the limit are dropped.
        if (whole.text.length <= charactersMax) whole.text += entry.text
        whole.end = message.end
      } else {
        whole = { ...message, text: entry.text, timestamp: entry.timestamp }
        whole.fields['stream'] = entry.stream
        if (entry.attributes) putAt(whole.fields, 'docker.attrs', entry.attributes)
      }
      if (entry.isPartial) waiting.set(entry.stream, whole)
      else {
        waiting.delete(entry.stream)
        emit(whole)
      }
    },
    expire: () => (waiting.size > 0 ? 'line' : undefined),
  }
}
function docker(text: string): Entry | undefined {
  const found = decodeJson(text)
  if ('mistake' in found || !isFields(found.value)) return undefined
  const { log = '', stream = '', time, attrs } = found.value
  const timestamp = typeof time === 'string' ? Date.parse(time) : NaN
  if (typeof log !== 'string' || typeof stream !== 'string' || Number.isNaN(timestamp)) return undefined
  return { text: log, stream, timestamp, isPartial: !log.endsWith('\n'), ...(isFields(attrs) && { attributes: attrs }) }
}
function cri(text: string): Entry | undefined {
  const [, time, stream, tags, rest] = /^(\S+) (\S+) (\S+) ([^]*)$/.exec(text) ?? []
  const timestamp = time === undefined ? NaN : Date.parse(time)
  return Number.isNaN(timestamp) ? undefined : { text: rest, stream, timestamp, isPartial: tags.split(':').includes('P') }
}
