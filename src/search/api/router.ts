/** Finds the handler of a request among the tables of `routes/`, and checks its parameters. */
import type { SearchNode } from '../indices/node.ts'
import { nearest } from '../../text/near.ts'
import { illegalArgument } from '../body/errors.ts'
import type { ApiRequest } from '../body/request.ts'
import type { SearchContexts } from '../results/search-contexts.ts'

export interface Answer {
  status?: number
  /** A string is sent as plain text, anything else as JSON. */
  body: unknown
  headers?: Readonly<Record<string, string>>
  /** `filter_path` is not applied: the handler has done that, or the body is an error, which Elasticsearch never filters. */
  isFiltered?: boolean
}
type Handler = (node: SearchNode, request: ApiRequest, contexts: SearchContexts) => Answer | Promise<Answer>

export interface Route {
  readonly methods: readonly string[]
  readonly segments: readonly string[]
  readonly params: ReadonlySet<string>
  readonly handler: Handler
  readonly changes: Changes
}
/** What a route changes: documents, or definitions of any kind. With `nothing`, the server does not commit for it. */
type Changes = 'nothing' | 'documents' | 'definitions'

/** Parameters that every request may have. */
const common = ['pretty', 'human', 'error_trace', 'format', 'filter_path', 'source', 'source_content_type']

/**
 * `paths`: one or more, separated by blanks; `{name}` stands for a parameter. `params`: the names of the query string's parameters. Unless
 * `changes` says otherwise, a route with GET changes nothing, and any other changes definitions.
 */
export function route(methods: string, paths: string, params: string, handler: Handler, changes?: Changes): Route[] {
  return paths.split(' ').map((path) => ({
    methods: methods.split(' '),
    segments: path.split('/').filter((segment) => segment !== ''),
    params: new Set([...common, ...params.split(/\s+/).filter((name) => name !== '')]),
    handler,
    changes: changes ?? (methods.includes('GET') ? 'nothing' : 'definitions'),
  }))
}

type Found =
  | { kind: 'found'; route: Route; params: Map<string, string> }
  | { kind: 'wrong method'; allowed: readonly string[] }
  | { kind: 'nothing' }

const ofIndex = /^_(?:search|msearch|count|bulk|mget|delete_by_query|update_by_query)$/
const ofDocument = /^_(?:create|update|source|explain)$/
/** Clients from before version 8 may name a type: `/logs/_doc/_search` is a search, and not the document with the id `_search`. */
export function withoutType(segments: readonly string[]): readonly string[] {
  const [index, type, third, fourth] = segments
  if (segments.length < 3 || index.startsWith('_') || (type.startsWith('_') && type !== '_doc')) return segments
  if (segments.length === 3 && ofIndex.test(third)) return [index, third]
  return segments.length === 4 && ofDocument.test(fourth) ? [index, fourth, third] : segments
}

export class Router {
  readonly #byLength = new Map<number, Route[]>()

  constructor(routes: readonly Route[]) {
    for (const one of routes) {
      const known = this.#byLength.get(one.segments.length)
      if (known) known.push(one)
      else this.#byLength.set(one.segments.length, [one])
    }
  }

  /** From left to right, a literal segment is preferred to a parameter. */
  find(method: string, segments: readonly string[]): Found {
    let best: Route | undefined
    let bestRank = ''
    const allowed = new Set<string>()
    for (const one of this.#byLength.get(segments.length) ?? []) {
      if (!one.segments.every((segment, index) => segment.startsWith('{') || segment === segments[index])) continue
      const rank = one.segments.map((segment) => (segment.startsWith('{') ? '0' : '1')).join('')
      const takesMethod = one.methods.includes(method) || (method === 'HEAD' && one.methods.includes('GET'))
      if (takesMethod) {
        if (
          best === undefined ||
          rank > bestRank ||
          (rank === bestRank && one.methods.includes(method) && !best.methods.includes(method))
        ) {
          best = one
          bestRank = rank
        }
      }
      // `_search` cannot be the name of an index, so only routes with a literal name match here.
      if (!one.segments.some((segment, index) => segment.startsWith('{') && segments[index].startsWith('_')))
        for (const allow of one.methods) allowed.add(allow)
    }
    if (best) {
      const isMisplaced = best.segments.some(
        (segment, index) => segment === '{index}' && segments[index].startsWith('_') && segments[index] !== '_all',
      )
      if (!isMisplaced || allowed.size === 0) {
        const params = new Map<string, string>()
        for (const [index, segment] of best.segments.entries())
          if (segment.startsWith('{')) params.set(segment.slice(1, -1), segments[index])
        return { kind: 'found', route: best, params }
      }
    }
    return allowed.size > 0 ? { kind: 'wrong method', allowed: [...allowed].sort() } : { kind: 'nothing' }
  }
}

export function checkParams(found: Route, request: ApiRequest): void {
  const unknown = [...request.params.keys()].filter((name) => !found.params.has(name) && !found.segments.includes(`{${name}}`))
  if (unknown.length === 0) return
  const hints = unknown.sort().map((name) => {
    const near = nearest(name, found.params)
    return `[${name}]${near === undefined ? '' : ` -> did you mean [${near}]?`}`
  })
  throw illegalArgument(`request [${request.path}] contains unrecognized parameter${unknown.length > 1 ? 's' : ''}: ${hints.join(', ')}`)
}
