/** Random documents and searches, and the comparison of two responses. The same seed gives the same searches. */

type Json = Record<string, unknown>

export class Dice {
  #state: number
  constructor(seed: number) {
    this.#state = seed >>> 0
  }
  /** From 0 up to `count`, without it. */
  below(count: number): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), this.#state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * count)
  }
  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]
  }
  happens(oneIn: number): boolean {
    return this.below(oneIn) === 0
  }
}

const words =
  'error timeout connection refused user alice bob logged in disk full GET POST HTTP/1.1 index.html db-1 10.0.0.1 Ärger naïve'.split(' ')
const levels = ['debug', 'info', 'warn', 'error', 'Error']
const begin = Date.parse('2026-01-01T00:00:00Z')
const dayMs = 86_400_000

export const mappings = {
  properties: {
    '@timestamp': { type: 'date' },
    'seen': { type: 'date' },
    'message': { type: 'text' },
    'level': { type: 'keyword' },
    'status': { type: 'integer' },
    'bytes': { type: 'long' },
    'seconds': { type: 'double' },
    'ratio': { type: 'float' },
    'ok': { type: 'boolean' },
    'ip': { type: 'ip' },
    'tags': { type: 'keyword' },
    'host': { properties: { name: { type: 'keyword' }, cpu: { type: 'short' } } },
    'items': { type: 'nested', properties: { name: { type: 'keyword' }, price: { type: 'integer' } } },
  },
}

const text = (dice: Dice): string => Array.from({ length: 1 + dice.below(7) }, () => dice.pick(words)).join(' ')
const time = (dice: Dice): string => new Date(begin + dice.below(40 * dayMs)).toISOString()
/** Near a day on which Europe changes its clocks. */
const nearChange = (dice: Dice): number => Date.parse(dice.pick(['2026-03-27', '2026-10-23'])) + dice.below(4 * dayMs)

export function documents(seed: number, count: number): Json[] {
  const dice = new Dice(seed)
  return Array.from({ length: count }, () => {
    const all: Json = {
      '@timestamp': time(dice),
      'message': dice.happens(10) ? [text(dice), text(dice)] : text(dice),
      'seen': dice.happens(4) ? [nearChange(dice), nearChange(dice)] : nearChange(dice),
      'level': dice.pick(levels),
      'status': dice.pick([200, 204, 301, 404, 500, 502]),
      'bytes': dice.happens(20) ? 2 ** 40 + dice.below(5) : dice.below(5000),
      'seconds': dice.below(4000) / 8,
      'ratio': dice.below(64) / 64,
      'ok': dice.happens(2),
      'ip': dice.happens(10) ? `2001:db8::${dice.below(9)}` : `10.0.${dice.below(3)}.${dice.below(20)}`,
      'tags': Array.from({ length: dice.below(4) }, () => dice.pick(['a', 'b', 'c', 'd'])),
      'host': { name: `web-${dice.below(4)}`, cpu: dice.happens(4) ? [dice.below(100), dice.below(100)] : dice.below(100) },
      'items': Array.from({ length: dice.below(3) }, () => ({ name: dice.pick(['x', 'y', 'z']), price: dice.below(50) })),
      // Fields that are in no mapping.
      'extra': dice.pick(['17', 'plain words', 'x']),
      'count': dice.below(10),
    }
    for (const key of Object.keys(all)) if (key !== '@timestamp' && dice.happens(8)) delete all[key]
    return all
  })
}

function range(dice: Dice): Json {
  const [field, value] = dice.pick<() => [string, () => unknown]>([
    () => [
      '@timestamp',
      () =>
        dice.pick([
          time(dice),
          time(dice).slice(0, 10),
          '2026-01-15||/d',
          '2026-01-10||+3d',
          '2026-01||/M',
          begin + dice.below(30 * dayMs),
        ]),
    ],
    () => ['status', () => dice.pick([200, 250, 404, '500'])],
    () => ['bytes', () => dice.pick([1000, 2500.5, 2 ** 40 + 2])],
    () => ['seconds', () => dice.below(500)],
    () => ['ip', () => `10.0.${dice.below(3)}.${dice.below(20)}`],
    () => ['level', () => dice.pick(['a', 'e', 'info', 'w'])],
    () => ['host.cpu', () => dice.below(100)],
  ])()
  const bounds: Json = {}
  if (!dice.happens(3)) bounds[dice.pick(['gt', 'gte'])] = value()
  if (!dice.happens(3)) bounds[dice.pick(['lt', 'lte'])] = value()
  return { range: { [field]: bounds } }
}
const lucene = [
  'error',
  'error timeout',
  'error AND timeout',
  'error OR -alice',
  '+user -alice',
  'level:error',
  'level:(error OR warn)',
  'status:[200 TO 404]',
  'status:{200 TO 404}',
  'status:>=404',
  'message:"user alice"',
  'message:"alice user"~3',
  'host.name:web-*',
  'tim?out',
  'alcie~',
  'NOT ok:true',
  'ip:"10.0.0.0/24"',
  '_exists_:tags',
  '@timestamp:[2026-01-05 TO 2026-01-06]',
  'level:/err.*/',
]

export function query(dice: Dice, depth = 0): Json {
  const leaf: (() => Json)[] = [
    () => ({ match_all: {} }),
    () => ({ term: { level: dice.pick(levels) } }),
    () => ({ term: { status: dice.pick([200, '404', 999]) } }),
    () => ({ term: { ok: dice.pick([true, false, 'true']) } }),
    () => ({ term: { ip: dice.pick(['10.0.1.3', '10.0.1.0/28', '2001:db8::/32']) } }),
    () => ({ term: { level: { value: dice.pick(levels), case_insensitive: true } } }),
    () => ({ terms: { tags: [dice.pick(['a', 'b']), dice.pick(['c', 'nope'])] } }),
    () => ({ match: { message: text(dice) } }),
    () => ({ match: { message: { query: text(dice), operator: 'and' } } }),
    () => ({ match: { message: { query: text(dice), minimum_should_match: dice.pick([1, 2, '50%', '-1']) } } }),
    () => ({ match: { message: { query: dice.pick(['erorr', 'tmeout', 'alcie']), fuzziness: 'AUTO' } } }),
    () => ({ match_phrase: { message: `${dice.pick(words)} ${dice.pick(words)}` } }),
    () => ({ match_phrase: { message: { query: `${dice.pick(words)} ${dice.pick(words)}`, slop: 2 } } }),
    () => ({ match_phrase_prefix: { message: `${dice.pick(words)} ${dice.pick(words).slice(0, 2)}` } }),
    () => ({ multi_match: { query: text(dice), fields: ['message', 'level'], type: dice.pick(['best_fields', 'most_fields', 'phrase']) } }),
    () => ({ exists: { field: dice.pick(['tags', 'message', 'host', 'items', 'extra', 'nope']) } }),
    () => ({ prefix: { level: dice.pick(['e', 'wa', 'x']) } }),
    () => ({ wildcard: { 'host.name': dice.pick(['web-*', '*-1', 'w?b-2', 'x*']) } }),
    () => ({ regexp: { level: dice.pick(['e.*', 'inf[a-z]', '(warn|debug)', '[^e]+']) } }),
    () => ({ fuzzy: { level: { value: dice.pick(['eror', 'wran', 'info']) } } }),
    () => ({ ids: { values: [String(dice.below(1000)), String(dice.below(1000))] } }),
    () => ({ query_string: { query: dice.pick(lucene), default_field: 'message' } }),
    () => ({
      simple_query_string: { query: dice.pick(['error + timeout', '"user alice"', 'ali* -bob', 'error | disk']), fields: ['message'] },
    }),
    () => ({ nested: { path: 'items', query: { term: { 'items.name': dice.pick(['x', 'y']) } } } }),
    () => range(dice),
    () => range(dice),
    () => range(dice),
  ]
  if (depth > 2 || !dice.happens(3)) return dice.pick(leaf)()
  const some = (): Json[] => Array.from({ length: 1 + dice.below(3) }, () => query(dice, depth + 1))
  const bool: Json = {}
  for (const kind of ['must', 'filter', 'should', 'must_not']) if (dice.happens(2)) bool[kind] = some()
  if (bool.should && dice.happens(3)) bool.minimum_should_match = 1
  return { bool }
}

export function aggregation(dice: Dice, depth = 0): Json {
  const one = dice.pick<() => Json>([
    () => ({ terms: { field: dice.pick(['level', 'tags', 'status', 'ok', 'host.name', 'ip', 'count']), size: 5 + dice.below(20) } }),
    () => ({ terms: { field: 'level', order: { _key: dice.pick(['asc', 'desc']) }, missing: 'none' } }),
    () => ({ date_histogram: { field: '@timestamp', fixed_interval: dice.pick(['1d', '12h', '36h']) } }),
    () => ({
      date_histogram: {
        field: '@timestamp',
        calendar_interval: dice.pick(['day', 'week', 'month']),
        time_zone: dice.pick(['UTC', 'Europe/Berlin', '-03:30']),
        min_doc_count: dice.below(2),
      },
    }),
    () => ({
      date_histogram: {
        field: 'seen',
        ...(dice.happens(3)
          ? { calendar_interval: dice.pick(['hour', 'day', 'week']) }
          : { fixed_interval: dice.pick(['90m', '2h', '3h', '12h', '1d', '7d']) }),
        time_zone: dice.pick(['Europe/Berlin', 'Europe/London', 'Atlantic/Azores']),
        min_doc_count: depth === 0 ? dice.below(2) : 1,
      },
    }),
    () => ({ histogram: { field: dice.pick(['bytes', 'seconds', 'host.cpu']), interval: dice.pick([100, 250, 1000]), min_doc_count: 1 } }),
    () => ({ range: { field: 'bytes', ranges: [{ to: 100 }, { from: 100, to: 1000 }, { from: 1000 }] } }),
    () => ({ date_range: { field: '@timestamp', ranges: [{ to: '2026-01-10' }, { from: '2026-01-10||/M', to: '2026-01-20' }] } }),
    () => ({ filter: query(dice, 2) }),
    () => ({ filters: { filters: { a: query(dice, 2), b: query(dice, 2) }, other_bucket: dice.happens(2) } }),
    () => ({ missing: { field: dice.pick(['tags', 'level', 'seconds']) } }),
    () => ({ min: { field: 'seconds' } }),
    () => ({ max: { field: dice.pick(['bytes', '@timestamp']) } }),
    () => ({ avg: { field: 'status' } }),
    () => ({ sum: { field: dice.pick(['bytes', 'seconds', 'nope']) } }),
    () => ({ stats: { field: dice.pick(['host.cpu', 'ratio']) } }),
    () => ({ extended_stats: { field: 'seconds' } }),
    () => ({ value_count: { field: dice.pick(['tags', 'bytes']) } }),
    () => ({ cardinality: { field: dice.pick(['level', 'host.name', 'status']) } }),
    () => ({
      composite: { size: 5, sources: [{ a: { terms: { field: 'level' } } }, { b: { terms: { field: 'status', order: 'desc' } } }] },
    }),
  ])()
  const [kind] = Object.keys(one)
  const takesInner = !['min', 'max', 'avg', 'sum', 'stats', 'extended_stats', 'value_count', 'cardinality'].includes(kind)
  if (kind === 'composite' && depth > 0) return aggregation(dice, depth)
  return takesInner && depth < 2 && dice.happens(2) ? { ...one, aggs: { [`inner${depth}`]: aggregation(dice, depth + 1) } } : one
}

export function search(dice: Dice): Json {
  const body: Json = { query: query(dice), size: 1000, track_total_hits: true }
  if (dice.happens(2))
    Object.assign(body, {
      size: dice.pick([10, 50]),
      from: dice.pick([0, 5]),
      sort: [
        {
          [dice.pick(['@timestamp', 'bytes', 'level', 'seconds', 'host.cpu', 'ip', 'ok'])]: dice.pick([
            'asc',
            'desc',
            { order: 'desc', missing: '_first' },
          ]),
        },
        { id: 'asc' },
      ],
    })
  if (dice.happens(4)) body.fields = dice.pick([['*'], ['host.*', 'tags'], [{ field: '@timestamp', format: 'epoch_millis' }, 'ratio']])
  if (dice.happens(4)) body._source = dice.pick([['host.*', 'tags'], false, { excludes: ['m*', 'items.price'] }, 'items'])
  // Inside a `bool`, Elasticsearch highlights only the clauses that the document matches.
  const isSimple = (body.query as Json).bool === undefined
  if (dice.happens(6) && isSimple) body.highlight = { fields: { message: { number_of_fragments: 0 } } }
  if (dice.happens(2)) body.aggs = { outer: aggregation(dice) }
  return body
}

/** Hits without a defined order are compared as a set. */
export function comparable(answer: any, requested: Json): unknown {
  if (answer.error) return { status: answer.status, type: answer.error.root_cause?.[0]?.type }
  const hits = answer.hits.hits.map(({ _id, _score, _source, sort, fields, highlight }: Json) => ({
    _id,
    score: typeof _score === 'number' ? Math.round(_score * 100) / 100 : _score,
    _source,
    sort,
    fields,
    highlight,
  }))
  if (!requested.sort) hits.sort((a: Json, b: Json) => Number(a._id) - Number(b._id))
  return rounded({ total: answer.hits.total, hits, aggregations: answer.aggregations })
}
/** The result of a sum depends on the order of its parts. */
function rounded(value: unknown): unknown {
  if (typeof value === 'number') return Number.isInteger(value) ? value : Number(value.toPrecision(6))
  if (Array.isArray(value)) return value.map(rounded)
  if (value === null || typeof value !== 'object') return value
  return Object.fromEntries(
    Object.entries(value)
      // Elasticsearch returns an empty `meta` if an enclosing bucket had no documents.
      .filter(([key, member]) => member !== undefined && key !== 'meta')
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, member]) => [key, rounded(member)]),
  )
}
