/** Regular expressions in index settings and mappings. Users write them in Java's syntax, and they can run away. */
import type { Watchdog } from '../../host/host.ts'
import { JavaPattern, JavaPatternError, quoted } from '../../text/java-pattern/java-pattern.ts'
import { illegalArgument } from '../body/errors.ts'

const limitMs = 2_000
/** Without groups, and with a repetition only at the end, a pattern has one way to match. The watchdog would cost more than it does. */
const harmless = /^[^*+?{(]*[*+]?$/

/** The names in the setting `flags`, with their letters. */
const flagLetters: ReadonlyMap<string, string> = new Map([
  ['CASE_INSENSITIVE', 'i'],
  ['MULTILINE', 'm'],
  ['DOTALL', 's'],
  ['UNICODE_CASE', 'u'],
  ['UNIX_LINES', 'd'],
  ['COMMENTS', 'x'],
  ['UNICODE_CHAR_CLASS', 'U'],
  ['UNICODE_CHARACTER_CLASS', 'U'],
  ['LITERAL', ''],
  ['', ''],
])

type UserPattern = Pick<JavaPattern, 'matches' | 'finder' | 'group' | 'replacer'>
interface PatternSettings {
  readonly pattern?: unknown
  readonly flags?: unknown
}

/** Returns what `use` makes of the pattern. `isStored`: its index exists on disk, and must open even if the pattern is refused today. */
export function usePattern<T>({ pattern = '', flags = '' }: PatternSettings, isStored: boolean, use: (pattern: UserPattern) => T): T {
  const source = String(pattern)
  const names = String(flags ?? '')
    .split('|')
    .map((name) => name.trim().toUpperCase())
  const unknown = names.find((name) => !flagLetters.has(name))
  if (unknown !== undefined && !isStored) throw illegalArgument(`the regex flag [${unknown}] is unknown or not supported`)
  const letters = names.map((name) => flagLetters.get(name) ?? '').join('')
  try {
    // Elasticsearch brings its own, recent Java.
    return use(new JavaPattern(names.includes('LITERAL') ? quoted(source) : source, { flags: letters, asciiWords: true }))
  } catch (error) {
    if (!(error instanceof JavaPatternError)) throw error
    const stored = isStored ? asJavaScript(source, letters) : undefined
    if (stored) return use(stored)
    throw illegalArgument(`the pattern [${source}] ${error.kind === 'invalid' ? 'is not valid' : 'cannot be used'}: ${error.message}`)
  }
}
/** The filter `pattern_replace`, of characters or of tokens. */
export const patternReplace = (settings: PatternSettings & { replacement?: unknown; all?: unknown }, isStored: boolean) =>
  usePattern(settings, isStored, (pattern) =>
    pattern.replacer(String(settings.replacement ?? ''), { firstOnly: String(settings.all) === 'false' }),
  )

/** The reading with which release 0.1.0 made the terms of an index: JavaScript's, with flags in front and escaped punctuation. */
function asJavaScript(pattern: string, letters: string): UserPattern | undefined {
  const [, own = '', source] = /^(?:\(\?([ims]+)\))?(.*)$/s.exec(pattern)!
  const escaped = source.replace(/\\([ -/:-@[-`{-~])/g, (_, mark: string) => `\\x${mark.charCodeAt(0).toString(16)}`)
  const flags = [...new Set(own + (letters.includes('i') ? 'i' : ''))].join('')
  // Analyzers had the flag u, and dynamic templates had not.
  for (const unicode of ['u', ''])
    try {
      const [finder, whole] = [new RegExp(escaped, `g${flags}${unicode}`), new RegExp(`^(?:${escaped})$`, flags + unicode)]
      return {
        matches: (text) => whole.test(text),
        finder: () => finder,
        group: (group) => (match) => match[Number(group)] ?? '',
        replacer: (replacement) => (text) => text.replace(finder, replacement),
      }
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error
    }
  return undefined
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
