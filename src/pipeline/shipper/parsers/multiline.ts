import type { Pattern } from '../../../text/pattern.ts'
import { flag } from '../event.ts'
import { goRegExp } from '../go-regexp.ts'
import { firstBytes, type Message, type Parser } from '../parser.ts'
import type { Section } from '../settings.ts'

const types = ['pattern', 'count', 'while_pattern']

/** Joins lines that belong together, such as a stack trace. */
export function multiline(settings: Section, nowMs: () => number, bytesMax: number): Parser {
  const type = settings.text('type', 'pattern') || 'pattern'
  if (!types.includes(type)) settings.fail('type', type, types.join(', '))
  const countLines = settings.number('count_lines', 0)
  if (type === 'count' && countLines < 1) settings.fail('count_lines', countLines, 'a number above 0')
  const linesMax = settings.number('max_lines', type === 'count' ? countLines : 500) || (type === 'count' ? countLines : 0)
  const timeoutMs = settings.duration('timeout', 5_000)
  const match = settings.text('match', 'after')
  if (match !== 'after' && match !== 'before') settings.fail('match', match, 'after or before')
  const isNegated = settings.boolean('negate', false)
  const separator = settings.boolean('skip_newline', false) ? '' : '\n'
  const patternOf = (name: string): Pattern | undefined => {
    const source = settings.text(name)
    return source === undefined ? undefined : goRegExp(source, `${settings.name}.${name}`)
  }
  const [pattern, flushPattern] = [patternOf('pattern'), patternOf('flush_pattern')]
  if (type !== 'count' && !pattern) settings.fail('pattern', null, 'a regular expression')
  const matches = (text: string): boolean => pattern!.test(text) !== isNegated

  let gathered: Message | undefined
  /** The number of lines in the text, and of all lines including dropped ones. */
  let [joined, seen] = [0, 0]
  let isCut = false
  let last = ''
  let lastMs = 0
  const add = (message: Message): void => {
    lastMs = nowMs()
    last = message.text
    seen++
    if (!gathered) {
      gathered = { ...message, text: '' }
      ;[joined, isCut] = [0, false]
    } else {
      // As in Filebeat, the fields are those of the last line, and the time is that of the first.
      Object.assign(gathered.fields, message.fields)
      gathered.offset = message.offset
      gathered.end = message.end
    }
    const room = bytesMax - gathered.text.length - (gathered.text === '' ? 0 : separator.length)
    if ((linesMax > 0 && joined >= linesMax) || room <= 0) {
      isCut ||= message.text !== ''
      return
    }
    const text = message.text.length <= room ? message.text : firstBytes(message.text, room)
    isCut ||= text !== message.text
    gathered.text += gathered.text === '' ? text : separator + text
    joined++
  }
  const finish = (emit: (message: Message) => void): void => {
    const done = gathered
    gathered = undefined
    seen = 0
    if (!done) return
    if (isCut) flag(done.fields, 'truncated')
    if (joined > 1) flag(done.fields, 'multiline')
    emit(done)
  }
  const take: Readonly<Record<string, Parser['take']>> = {
    count(message, emit) {
      add(message)
      if (seen >= countLines) finish(emit)
    },
    while_pattern(message, emit) {
      if (matches(message.text)) return add(message)
      finish(emit)
      emit(message)
    },
    pattern(message, emit) {
      if (gathered && flushPattern?.test(message.text)) {
        add(message)
        return finish(emit)
      }
      if (gathered && !matches(match === 'after' ? message.text : last)) finish(emit)
      add(message)
    },
  }
  return {
    take: take[type],
    expire(now, emit, isEnd) {
      if (!gathered) return undefined
      if (type === 'count') return 'line'
      // The timeout also ends if the clock was set back.
      if (isEnd || (timeoutMs > 0 && (now - lastMs >= timeoutMs || now < lastMs))) finish(emit)
      return gathered ? (timeoutMs > 0 ? 'time' : 'line') : undefined
    },
  }
}
