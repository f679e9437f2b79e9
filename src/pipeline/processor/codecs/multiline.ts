import type { Pattern } from '../../../text/pattern.ts'
import type { PipelineContext } from '../filter.ts'
import { Grok, patternsFor, readPatterns } from '../grok.ts'
import { patternOf } from '../ruby-pattern.ts'
import { shortText, fieldsOfText, type Codec, type CodecFactory, type EmitFields } from './codec-interface.ts'
import { charsetOf } from './charset.ts'
import { Lines } from './lines.ts'

/** Joins lines that belong together, such as a stack trace, into one event. */
export const multiline: CodecFactory = (settings, context) => {
  const charset = charsetOf(settings)
  const source = settings.required('pattern')
  const patterns = new Map(patternsFor(context.ecs))
  for (const path of settings.list('patterns_dir'))
    for (const text of context.readTexts(path, '*')) for (const [name, pattern] of readPatterns(text)) patterns.set(name, pattern)
  let matches: (line: string) => boolean
  try {
    matches = matcherOf(new Grok(source, patterns), context)
  } catch (error) {
    return settings.fail(`pattern: ${(error as Error).message}`, error)
  }
  const isNegated = settings.boolean('negate', false)
  settings.required('what')
  const joinsNext = settings.choice('what', ['previous', 'next'], 'previous') === 'next'
  const linesMax = settings.number('max_lines', 500)
  const bytesMax = settings.bytes('max_bytes', 10 * 1024 * 1024)
  const tag = settings.text('multiline_tag', 'multiline')
  const idleSeconds = settings.number('auto_flush_interval')

  const make = (): Codec => {
    const lines = new Lines(charset)
    let gathered: string[] = []
    let size = 0
    let chunks = 0
    const end = (emit: EmitFields): void => {
      if (gathered.length > 0) {
        const tags = [
          ...(gathered.length > 1 && tag !== '' ? [tag] : []),
          ...(size >= bytesMax ? ['multiline_codec_max_bytes_reached'] : []),
          ...(gathered.length > linesMax ? ['multiline_codec_max_lines_reached'] : []),
        ]
        emit({ ...fieldsOfText(gathered.join('\n'), context.ecs), ...(tags.length > 0 && { tags }) })
      }
      gathered = []
      size = 0
    }
    const isFull = (): boolean => gathered.length > linesMax || size >= bytesMax
    const take = (line: string, emit: EmitFields): void => {
      const belongs = matches(line) !== isNegated
      if (!joinsNext && (!belongs || isFull())) {
        end(emit)
        chunks = 1
      }
      gathered.push(line)
      size += line.length
      if (joinsNext && (!belongs || isFull())) {
        end(emit)
        chunks = 0
      }
    }
    return {
      decode(chunk, emit) {
        chunks++
        lines.take(chunk, (line) => take(line, emit))
      },
      flush(emit) {
        lines.flush((line) => take(line, emit))
        end(emit)
        chunks = 0
      },
      encode: (event) => `${shortText(event)}\n`,
      fork: make,
      get waiting() {
        return gathered.length === 0 ? 0 : chunks
      },
      idleMs: idleSeconds === undefined ? undefined : idleSeconds * 1000,
      hasDelimiter: true,
    }
  }
  return make
}

const limitMs = 2_000

/** A line that takes too long does not match. It gets a second try, because the whole process may have been paused. */
function matcherOf(grok: Grok, { watchdog, logger }: PipelineContext): (line: string) => boolean {
  const known = new Map<RegExp, Pattern>()
  return (line) => {
    const native = grok.regExpFor(line)
    const pattern = known.get(native) ?? known.set(native, patternOf(native, { isForLines: true })).get(native)!
    if (!watchdog || pattern.surelyEnds(line.length)) return pattern.test(line)
    let hasMatched = false
    const test = (): void => void (hasMatched = pattern.test(line))
    let because = `it takes more than ${limitMs} ms`
    try {
      if (watchdog(test, limitMs) || watchdog(test, limitMs)) return hasMatched
    } catch (error) {
      because = (error as Error).message
    }
    logger.warn('the pattern of a multiline codec fails on a line, which counts as no match; simplify the pattern', {
      because,
      line: line.slice(0, 200),
    })
    return false
  }
}
