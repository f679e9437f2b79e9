/** Analyzers and normalizers: those that every index has, and those that its settings define. */
import type { Watchdog } from '../../host/host.ts'
import { illegalArgument } from '../body/errors.ts'
import { StandardTokenizer } from './standard-tokenizer.ts'
import type { Token } from './token.ts'
import { tokenFilter, type TokenFilter } from './token-filters.ts'
import { tokenizer, type Settings, type Tokenizer } from './tokenizers.ts'
import { patternReplace, watched } from './user-pattern.ts'

export interface Analyzer {
  readonly name: string
  /** Standard words in lower case. This common case has a faster implementation. */
  readonly isStandard: boolean
  /** The gap between the positions of two values, so that phrases do not match across them. */
  readonly positionGap: number
  analyze(text: string): Token[]
}
type CharFilter = (text: string) => string
/** `index.analysis.*` as a tree. */
export interface AnalysisSettings {
  analyzer?: Readonly<Record<string, Settings>>
  normalizer?: Readonly<Record<string, Settings>>
  tokenizer?: Readonly<Record<string, Settings>>
  filter?: Readonly<Record<string, Settings>>
  char_filter?: Readonly<Record<string, Settings>>
}

function charFilter(type: string, settings: Settings, isStored: boolean): CharFilter {
  switch (type) {
    case 'html_strip':
      return (text) =>
        text
          .replace(/<[^<>]*>/g, '\n')
          .replace(/&(amp|lt|gt|quot|apos);/g, (_, name: string) => ({ amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" })[name]!)
    case 'mapping': {
      const pairs = ([settings.mappings ?? []].flat() as string[]).map((rule) => rule.split('=>').map((side) => side.trim()))
      return (text) => pairs.reduce((changed, [from, to]) => changed.replaceAll(from, to), text)
    }
    case 'pattern_replace':
      return patternReplace(settings, isStored)
    default:
      throw illegalArgument(`failed to find global char_filter under [${type}]`)
  }
}

const listOf = (value: unknown): string[] =>
  value === undefined ? [] : ([value].flat() as string[]).flatMap((item) => String(item).split(','))

export class Analyzers {
  readonly watchdog: Watchdog
  /** The settings come from disk: see `usePattern`. */
  isStored = false
  #settings: AnalysisSettings
  readonly #standard: StandardTokenizer
  readonly #known = new Map<string, Analyzer>()
  readonly #normalizers = new Map<string, (text: string) => string>()

  constructor(settings: AnalysisSettings, standard: StandardTokenizer, watchdog: Watchdog) {
    this.watchdog = watchdog
    this.#settings = settings
    this.#standard = standard
  }

  define(settings: AnalysisSettings): void {
    this.#settings = settings
    this.#known.clear()
    this.#normalizers.clear()
  }
  /** Throws for an analyzer of the settings that cannot be made, because only that error names the reason. */
  has(name: string): boolean {
    try {
      this.get(name)
      return true
    } catch (error) {
      if (this.#settings.analyzer?.[name] && !this.isStored) throw error
      return false
    }
  }
  get(name: string): Analyzer {
    let analyzer = this.#known.get(name)
    if (!analyzer) {
      const own = this.#settings.analyzer?.[name]
      analyzer = own ? this.#custom(name, own) : this.#builtIn(name, {})
      this.#known.set(name, analyzer)
    }
    return analyzer
  }
  /** Normalizes the whole value of a keyword field before it is indexed. */
  normalizer(name: string): (text: string) => string {
    let normalizer = this.#normalizers.get(name)
    if (!normalizer) {
      const own = this.#settings.normalizer?.[name]
      if (!own && name !== 'lowercase') throw illegalArgument(`normalizer [${name}] not found`)
      const before = listOf(own?.char_filter).map((filter) => this.#charFilter(filter))
      const filters = own ? listOf(own.filter).map((filter) => this.#filter(filter)) : [tokenFilter('lowercase', {})]
      normalizer = (text) => {
        const term = before.reduce((changed, filter) => filter(changed), text)
        const tokens = filters.reduce<Token[]>(
          (changed, filter) => filter(changed),
          [{ term, start: 0, end: text.length, position: 0, type: 'word' }],
        )
        return tokens.map((token) => token.term).join('')
      }
      this.#normalizers.set(name, normalizer)
    }
    return normalizer
  }
  /** Creates an analyzer from the parts in an `_analyze` request. */
  assemble(parts: { tokenizer?: unknown; filter?: unknown; char_filter?: unknown }): Analyzer {
    const chars = [parts.char_filter ?? []].flat().map((one) => this.#charFilter(one as string | Settings))
    const filters = [parts.filter ?? []].flat().map((one) => this.#filter(one as string | Settings))
    return chain('custom', chars, this.#tokenizer((parts.tokenizer ?? 'keyword') as string | Settings), filters)
  }

  /** Applies further filters to the words of another analyzer. */
  refine(tokens: Token[], filters: readonly Settings[]): Token[] {
    return filters.map((filter) => this.#filter(filter)).reduce((changed, filter) => filter(changed), tokens)
  }

  #custom(name: string, own: Settings): Analyzer {
    const type = String(own.type ?? 'custom')
    if (type !== 'custom') return this.#builtIn(type, own, name)
    if (own.tokenizer === undefined) throw illegalArgument(`analyzer [${name}] must specify either an analyzer type, or a tokenizer`)
    const gap = own.position_increment_gap === undefined ? undefined : Number(own.position_increment_gap)
    return chain(
      name,
      listOf(own.char_filter).map((filter) => this.#charFilter(filter)),
      this.#tokenizer(String(own.tokenizer)),
      listOf(own.filter).map((filter) => this.#filter(filter)),
      gap,
    )
  }
  #builtIn(type: string, settings: Settings, name = type): Analyzer {
    const of = (tokens: string, ...filters: TokenFilter[]): Analyzer => chain(name, [], this.#tokenizer(tokens), filters)
    const lowercase = tokenFilter('lowercase', {})
    const stop = (otherwise: string): TokenFilter => tokenFilter('stop', { stopwords: settings.stopwords ?? otherwise })
    switch (type) {
      case 'default':
      case 'standard':
        if (settings.stopwords === undefined) return { ...of('standard', lowercase), isStandard: true }
        return of('standard', lowercase, stop('_none_'))
      case 'simple':
        return of('lowercase')
      case 'whitespace':
        return of('whitespace')
      case 'keyword':
        return of('keyword')
      case 'stop':
        return of('lowercase', stop('_english_'))
      case 'pattern':
        return chain(name, [], this.#tokenizer({ ...settings, type }), String(settings.lowercase) === 'false' ? [] : [lowercase])
      case 'english':
        return of('standard', tokenFilter('english_possessive', {}), lowercase, stop('_english_'), tokenFilter('porter_stem', {}))
      case 'fingerprint':
        return of('standard', lowercase, tokenFilter('asciifolding', {}), stop('_none_'), tokenFilter('fingerprint', settings))
      default:
        throw illegalArgument(`failed to find global analyzer [${type}]`)
    }
  }
  #tokenizer(name: string | Settings): Tokenizer {
    const own = typeof name === 'string' ? this.#settings.tokenizer?.[name] : name
    return watched(
      this.watchdog,
      own?.pattern,
      tokenizer(own ? String(own.type) : (name as string), own ?? {}, this.#standard, this.isStored),
    )
  }
  #filter(name: string | Settings): TokenFilter {
    const own = typeof name === 'string' ? this.#settings.filter?.[name] : name
    return watched(this.watchdog, own?.pattern, tokenFilter(own ? String(own.type) : (name as string), own ?? {}, this.isStored))
  }
  #charFilter(name: string | Settings): CharFilter {
    const own = typeof name === 'string' ? this.#settings.char_filter?.[name] : name
    return watched(this.watchdog, own?.pattern, charFilter(own ? String(own.type) : (name as string), own ?? {}, this.isStored))
  }
}

function chain(
  name: string,
  chars: readonly CharFilter[],
  tokens: Tokenizer,
  filters: readonly TokenFilter[],
  positionGap = 100,
): Analyzer {
  return {
    name,
    isStandard: false,
    positionGap,
    analyze: (text) => {
      const read = chars.reduce((changed, filter) => filter(changed), text)
      return filters.reduce((changed, filter) => filter(changed), tokens(read))
    },
  }
}
