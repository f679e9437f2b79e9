/** Regular expressions in index settings and mappings. Users write them in Java's syntax, and they can run away. */
import type { Watchdog } from '../../host/host.ts'
import { illegalArgument } from '../api/errors.ts'

const limitMs = 2_000
/** Without groups, and with a repetition only at the end, a pattern has one way to match. The watchdog would cost more than it does. */
const harmless = /^[^*+?{(]*[*+]?$/

/** Java takes flags at the beginning, and a backslash before any punctuation. */
export function userPattern(pattern: unknown, flags: string): RegExp {
  const [, own = '', source] = /^(?:\(\?([ims]+)\))?(.*)$/s.exec(String(pattern))!
  const escaped = source.replace(/\\([ -/:-@[-`{-~])/g, (_, mark: string) => `\\x${mark.charCodeAt(0).toString(16)}`)
  try {
    return new RegExp(escaped, [...new Set(flags + own)].join(''))
  } catch (cause) {
    throw illegalArgument(`the pattern [${String(pattern)}] is not valid: ${(cause as Error).message.split(': ').at(-1)}`)
  }
}

/** Limits the time of `work`, which uses the pattern. It may be stopped anywhere, so it must change nothing but its result. */
export function watched<In, Out>(watchdog: Watchdog, pattern: unknown, work: (input: In) => Out): (input: In) => Out {
  if (pattern === undefined || harmless.test(String(pattern))) return work
  return (input) => {
    let output: Out
    if (watchdog(() => void (output = work(input)), limitMs)) return output!
    throw illegalArgument(
      `the pattern [${String(pattern)}] took more than ${limitMs} ms for one text. Avoid repetitions inside repetitions`,
    )
  }
}
