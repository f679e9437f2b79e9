/** Mappings and settings of existing indices, and `_analyze`. */
import type { Analyzer } from '../../analysis/analyzers.ts'
import type { Token } from '../../analysis/token.ts'
import { expansionOf } from '../../indices/indices.ts'
import { checkSettings, flatSettings } from '../../indices/index-settings.ts'
import { fieldJson, unwrapped } from '../../mapping/mapping.ts'
import { matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import type { Json } from '../../body/json-text.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { checkBlock } from '../../indices/writes.ts'
import { illegalArgument, indexNotFound, invalidRequest, SearchError } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { route, type Answer, type Route } from '../router.ts'
import { settingsBody, shownSettings } from './indices.ts'
import { mappingShape } from '../../body/body-shapes.ts'

function getMapping(node: SearchNode, request: ApiRequest): Answer {
  const indices = node.indices.resolve(request.text('index'), expansionOf(request, { closed: true }))
  return { body: Object.fromEntries(indices.map((index) => [index.name, { mappings: index.mapping.toJson() }])) }
}
function putMapping(node: SearchNode, request: ApiRequest): Answer {
  const body = request.needJson(mappingShape)
  const indices = node.indices.resolve(request.text('index'), expansionOf(request, { allowNoIndices: false, closed: true }))
  for (const index of indices) checkBlock(index, 'metadata')
  for (const index of indices) index.mapping.merge(unwrapped(body))
  return { body: { acknowledged: true } }
}
function getFieldMapping(node: SearchNode, request: ApiRequest): Answer {
  const names = request.list('fields')
  const indices = node.indices.resolve(request.text('index'), expansionOf(request))
  const of = (index: Index): Json => {
    const fields = [...index.mapping.fields].filter(
      ({ path, params }) => params.isHidden !== true && names.some((name) => matches(name, path)),
    )
    return Object.fromEntries(
      fields.map((field) => [
        field.path,
        { full_name: field.path, mapping: { [field.name]: request.flag('include_defaults') ? withDefaults(field) : fieldJson(field) } },
      ]),
    )
  }
  return { body: Object.fromEntries(indices.map((index) => [index.name, { mappings: of(index) }])) }
}
const withDefaults = (field: Parameters<typeof fieldJson>[0]): Json => ({
  ...Object.fromEntries(Object.entries(field.params).filter(([key, value]) => value !== undefined && key !== 'isHidden')),
  ...fieldJson(field),
})

const settingDefaults: Readonly<Record<string, string>> = {
  'index.refresh_interval': '1s',
  'index.max_result_window': '10000',
  'index.max_inner_result_window': '100',
  'index.max_terms_count': '65536',
  'index.max_docvalue_fields_search': '100',
  'index.mapping.total_fields.limit': '1000',
  'index.mapping.depth.limit': '20',
  'index.mapping.nested_fields.limit': '50',
  'index.mapping.nested_objects.limit': '10000',
  'index.hidden': 'false',
  'index.translog.durability': 'REQUEST',
  'index.highlight.max_analyzed_offset': '1000000',
  'index.analyze.max_token_count': '10000',
}
function getSettings(node: SearchNode, request: ApiRequest): Answer {
  const names = request.list('name').filter((name) => name !== '_all')
  const indices = node.indices.resolve(request.text('index'), expansionOf(request, { closed: true }))
  const isFlat = request.flag('flat_settings')
  const keep = (settings: Readonly<Record<string, string | string[] | null>>): Record<string, string | string[] | null> =>
    names.length === 0 ? settings : Object.fromEntries(Object.entries(settings).filter(([key]) => names.some((name) => matches(name, key))))
  return {
    body: Object.fromEntries(
      indices.map((index) => {
        const own = shownSettings(index, request.flag('human'))
        const defaults = Object.fromEntries(Object.entries(settingDefaults).filter(([key]) => !(key in own)))
        return [
          index.name,
          {
            settings: settingsBody(keep(own), isFlat),
            ...(request.flag('include_defaults') && { defaults: settingsBody(keep(defaults), isFlat) }),
          },
        ]
      }),
    ),
  }
}
/** These settings can only be set when the index is created. */
const final = ['index.number_of_shards', 'index.number_of_routing_shards', 'index.uuid', 'index.creation_date', 'index.version.created']

/** A pattern leaves the settings that the documents of the index depend on. */
const isResettable = (key: string, name: string): boolean => key === name || !(final.includes(name) || name.startsWith('index.analysis.'))

function putSettings(node: SearchNode, request: ApiRequest): Answer {
  const body = request.needJson()
  const given = Object.keys(body).length === 1 && body.settings !== undefined ? body.settings : body
  const changes = flatSettings(given)
  checkSettings(changes)
  if (Object.keys(changes).length === 0) throw invalidRequest('no settings to update')
  const indices = node.indices.resolve(
    request.text('index'),
    expansionOf(request, { closed: true, allowNoIndices: request.text('index') === undefined }),
  )
  const keepsOld = request.flag('preserve_existing')
  for (const index of indices) {
    const fixed = Object.keys(changes).filter((key) => final.includes(key))
    if (fixed.length > 0) throw illegalArgument(`final ${index.name} setting [${fixed[0]}], not updateable`)
    const analysis = Object.keys(changes).filter((key) => key.startsWith('index.analysis.'))
    if (analysis.length > 0 && !index.isClosed)
      throw illegalArgument(`Can't update non dynamic settings [[${analysis.join(', ')}]] for open indices [[${index.name}/${index.uuid}]]`)
  }
  for (const index of indices) {
    const own = Object.entries(changes).filter(([key]) => !keepsOld || (index.settings[key] ?? null) === null)
    if (own.some(([key]) => key.startsWith('index.analysis.'))) index.useAnalysis({ ...index.settings, ...Object.fromEntries(own) })
    for (const [key, value] of own) {
      if (value !== null) index.settings[key] = value
      else for (const name of Object.keys(index.settings)) if (matches(key, name) && isResettable(key, name)) delete index.settings[name]
    }
  }
  return { body: { acknowledged: true } }
}

function analyze(node: SearchNode, request: ApiRequest): Answer {
  const body = request.json() ?? {}
  const text = [body.text ?? []].flat().map(String)
  if (text.length === 0) throw invalidRequest('text is missing')
  const name = request.text('index')
  const index = name === undefined ? undefined : node.indices.resolve(name)[0]
  if (name !== undefined && !index) throw indexNotFound(name)
  const analyzers = index?.analyzers ?? node.indices.analyzers
  const max = index?.number('analyze.max_token_count', 10_000) ?? 10_000
  const field = body.field === undefined ? undefined : index?.mapping.field(String(body.field))
  const isCustom =
    body.tokenizer !== undefined ||
    (body.analyzer === undefined && body.normalizer === undefined && (body.filter !== undefined || body.char_filter !== undefined))
  const analyzer: Analyzer = isCustom
    ? analyzers.assemble(body)
    : body.normalizer !== undefined
      ? analyzers.assemble({ tokenizer: 'keyword', filter: [] })
      : body.analyzer !== undefined
        ? analyzers.get(String(body.analyzer))
        : (field?.analyzer ?? analyzers.get(field && field.storage !== 'text' ? 'keyword' : 'standard'))
  const tokensOf = (one: Analyzer): Json[] => {
    const found: Token[] = []
    let offset = 0
    let position = 0
    for (const value of text) {
      const own = one.analyze(value)
      for (const token of own)
        found.push({ ...token, start: token.start + offset, end: token.end + offset, position: token.position + position })
      offset += value.length + 1
      position = (found.at(-1)?.position ?? -1) + 1 + one.positionGap
      if (found.length > max)
        throw new SearchError(
          500,
          'illegal_state_exception',
          `The number of tokens produced by calling _analyze has exceeded the allowed maximum of [${max}]. This limit can be set by changing the [index.analyze.max_token_count] index level setting.`,
        )
    }
    return found.map((token) => ({
      token: token.term,
      start_offset: token.start,
      end_offset: token.end,
      type: token.type,
      position: token.position,
      ...(token.positionLength !== undefined && { positionLength: token.positionLength }),
    }))
  }
  if (!request.flag('explain') && String(body.explain) !== 'true') return { body: { tokens: tokensOf(analyzer) } }
  if (!isCustom)
    return {
      body: { detail: { custom_analyzer: false, analyzer: { name: String(body.analyzer ?? analyzer.name), tokens: tokensOf(analyzer) } } },
    }
  const filters = [body.filter ?? []].flat() as unknown[]
  const nameOf = (one: unknown): string => (typeof one === 'string' ? one : `__anonymous__${String((one as Json).type)}`)
  return {
    body: {
      detail: {
        custom_analyzer: true,
        tokenizer: { name: nameOf(body.tokenizer ?? 'keyword'), tokens: tokensOf(analyzers.assemble({ ...body, filter: [] })) },
        tokenfilters: filters.map((filter, at) => ({
          name: nameOf(filter),
          tokens: tokensOf(analyzers.assemble({ ...body, filter: filters.slice(0, at + 1) })),
        })),
      },
    },
  }
}

const expansion = 'allow_no_indices expand_wildcards ignore_unavailable include_type_name'
const timeouts = 'timeout master_timeout cluster_manager_timeout'

export const mappingRoutes: readonly Route[] = [
  ...route('GET', '/_mapping /{index}/_mapping', `${expansion} ${timeouts} local`, getMapping),
  ...route('PUT POST', '/{index}/_mapping', `${expansion} ${timeouts} write_index_only`, putMapping),
  ...route('GET', '/_mapping/field/{fields} /{index}/_mapping/field/{fields}', `${expansion} include_defaults local`, getFieldMapping),
  ...route(
    'GET',
    '/_settings /_settings/{name} /{index}/_settings /{index}/_settings/{name}',
    `${expansion} ${timeouts} flat_settings include_defaults local`,
    getSettings,
  ),
  ...route('PUT', '/_settings /{index}/_settings', `${expansion} ${timeouts} flat_settings preserve_existing`, putSettings),
  ...route('GET POST', '/_analyze /{index}/_analyze', 'explain', analyze),
]
