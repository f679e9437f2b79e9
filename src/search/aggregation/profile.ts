/** `profile: true`: the duration of each query and aggregation, in the form that Kibana's profiler displays. */
import { writeJson } from '../../text/json.ts'
import type { Json } from '../body/json-text.ts'

/** The parts of an aggregation that its profile shows. */
interface Profiled {
  readonly name: string
  readonly kind: string
  readonly body: Json
  readonly subs: readonly { readonly name: string }[]
}

const nanosOf = (ms: number): number => Math.round(ms * 1e6)
const camel = (name: string): string => name.replace(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase())

export function queryProfile(query: unknown, ms: number): Json {
  const [kind, body] = Object.entries((query ?? { match_all: {} }) as Json)[0] ?? ['match_all', {}]
  return {
    query: [
      {
        type: `${camel(kind)}Query`,
        description: writeJson(body),
        time_in_nanos: nanosOf(ms),
        breakdown: { score: nanosOf(ms), score_count: 1 },
      },
    ],
    rewrite_time: 0,
    collector: [{ name: 'SimpleTopScoreDocCollector', reason: 'search_top_hits', time_in_nanos: 0 }],
  }
}

/** The names of Elasticsearch's classes, because tools may look for them. */
function typeOf({ kind, body }: Profiled, resultType: string): string {
  if (kind === 'terms' && resultType === 'sterms')
    return body.execution_hint === 'map' ? 'MapStringTermsAggregator' : 'GlobalOrdinalsStringTermsAggregator'
  if (kind === 'terms') return 'NumericTermsAggregator'
  if (kind === 'histogram') return 'NumericHistogramAggregator'
  return `${camel(kind)}Aggregator`
}

/** An aggregation with its sub-aggregations. It runs once for each enclosing bucket. */
export class AggregationProfile {
  readonly children = new Map<string, AggregationProfile>()
  readonly #aggregation: Profiled
  #type = ''
  #ms = 0
  #documents = 0
  #buckets = 0

  constructor(aggregation: Profiled) {
    this.#aggregation = aggregation
  }
  add(run: { type: string; body: Json; ms: number; documents: number }): void {
    this.#type = run.type
    this.#ms += run.ms
    this.#documents += run.documents
    const { buckets } = run.body
    const all = Array.isArray(buckets) ? buckets : Object.values((buckets ?? {}) as Json)
    this.#buckets += all.filter((bucket) => (bucket as Json).doc_count !== 0).length
  }
  toBody(): Json {
    const { name, kind, body, subs } = this.#aggregation
    const isDeferred = kind === 'terms' && (body.collect_mode === 'breadth_first' || this.#type === 'sterms') && subs.length > 0
    const strategy =
      this.#type === 'sterms' ? 'terms' : this.#type.replace('terms', '_terms').replace(/^l_/, 'long_').replace(/^d_/, 'double_')
    return {
      type: typeOf(this.#aggregation, this.#type),
      description: name,
      time_in_nanos: nanosOf(this.#ms),
      breakdown: { collect: nanosOf(this.#ms), collect_count: this.#documents },
      debug: {
        total_buckets: this.#buckets,
        ...(kind === 'terms' && { result_strategy: strategy }),
        ...(isDeferred && { deferred_aggregators: subs.map((one) => one.name) }),
      },
      ...(this.children.size > 0 && { children: [...this.children.values()].map((child) => child.toBody()) }),
    }
  }
}
