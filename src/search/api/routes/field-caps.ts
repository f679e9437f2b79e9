/** `_field_caps`: the fields of several indices with their capabilities. Kibana builds its field lists from it. */
import { expansionOf } from '../../indices/indices.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { byName, listOf, matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import { searchRequest } from '../../hits/search-request.ts'
import { runSearch } from '../../results/search.ts'
import { targetsOf } from '../../results/targets.ts'
import { illegalArgument } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'

interface Capability {
  readonly type: string
  readonly isMetadata: boolean
  readonly isSearchable: boolean
  readonly isAggregatable: boolean
  readonly meta?: Readonly<Record<string, string>>
}

const metadata = (type: string, isSearchable: boolean, isAggregatable: boolean): Capability => ({
  type,
  isMetadata: true,
  isSearchable,
  isAggregatable,
})
const metadataFields: Readonly<Record<string, Capability>> = {
  _index: metadata('_index', true, true),
  _feature: metadata('_feature', false, false),
  _ignored: metadata('_ignored', true, false),
  _version: metadata('_version', false, true),
  _routing: metadata('_routing', true, false),
  _doc_count: metadata('integer', false, false),
  _type: metadata('_type', true, true),
  _tier: metadata('keyword', true, true),
  _seq_no: metadata('_seq_no', true, true),
  _field_names: metadata('_field_names', true, false),
  _source: metadata('_source', false, false),
  _id: metadata('_id', true, true),
}

type Mapping = Readonly<Record<string, unknown>>

/** The type families that clients know. */
const familyOf: Readonly<Record<string, string>> = { constant_keyword: 'keyword', wildcard: 'keyword', match_only_text: 'text' }

function collect(properties: Mapping, prefix: string, into: Map<string, Capability>): void {
  for (const [name, field] of Object.entries(properties) as [string, Mapping][]) {
    const path = `${prefix}${name}`
    const isObject =
      field['properties'] !== undefined || field['type'] === undefined || field['type'] === 'object' || field['type'] === 'nested'
    const type = (field['type'] as string | undefined) ?? 'object'
    if (isObject) into.set(path, { type, isMetadata: false, isSearchable: false, isAggregatable: false })
    else {
      const isSearchable = field['index'] !== false
      const isAggregatable = type === 'text' || type === 'match_only_text' ? field['fielddata'] === true : field['doc_values'] !== false
      const meta = field['meta'] as Record<string, string> | undefined
      into.set(path, { type: familyOf[type] ?? type, isMetadata: false, isSearchable, isAggregatable, ...(meta && { meta }) })
    }
    collect((field['properties'] ?? {}) as Mapping, `${path}.`, into)
    collect((field['fields'] ?? {}) as Mapping, `${path}.`, into)
  }
}

const isObject = (type: string): boolean => type === 'object' || type === 'nested'

function capabilitiesOf(index: Index): Map<string, Capability> {
  const found = new Map(Object.entries(metadataFields))
  collect(((index.mapping.toJson() as Mapping)['properties'] ?? {}) as Mapping, '', found)
  for (const { type, path, params } of index.mapping.fields) {
    const target = type === 'alias' ? found.get(String(params.path)) : undefined
    if (target) found.set(path, target)
  }
  return found
}

/** Fields that match, with the objects around them. */
function shownCapabilities(index: Index, patterns: readonly string[]): [string, Capability][] {
  const all = [...capabilitiesOf(index)]
  const shown = new Set<string>()
  for (const [name, { type }] of all) {
    if (isObject(type) || !patterns.some((pattern) => matches(pattern, name))) continue
    shown.add(name)
    for (let dot = name.lastIndexOf('.'); dot > 0; dot = name.lastIndexOf('.', dot - 1)) shown.add(name.slice(0, dot))
  }
  // A multi-field stands below a field, which has to match by itself.
  return all.filter(([name, { type }]) => shown.has(name) && (isObject(type) || patterns.some((pattern) => matches(pattern, name))))
}

/** `index_filter` excludes indices without a matching document. */
function hasMatch(node: SearchNode, index: Index, query: unknown): boolean {
  const requested = { ...searchRequest({ size: 0, query, track_total_hits: true }, ''), terminateAfter: 1 }
  const { body } = runSearch(node, targetsOf([index], [index.name]), requested)
  return (body.hits as { total: { value: number } }).total.value > 0
}

function fieldCaps(node: SearchNode, request: ApiRequest): Answer {
  const body = request.json() ?? {}
  const patterns = listOf(body['fields'] ?? request.text('fields'))
  if (patterns.length === 0) throw illegalArgument('specify fields to return')
  const isWanted = (index: Index) => body['index_filter'] === undefined || hasMatch(node, index, body['index_filter'])
  const indices = node.indices.resolve(request.text('index'), expansionOf(request)).filter(isWanted)
  const isUnmappedIncluded = request.flag('include_unmapped')
  const byField = new Map<string, Map<string, { index: string; capability: Capability }[]>>()
  for (const index of indices)
    for (const [name, capability] of shownCapabilities(index, patterns)) {
      const types = byField.get(name) ?? new Map<string, { index: string; capability: Capability }[]>()
      byField.set(name, types)
      types.set(capability.type, [...(types.get(capability.type) ?? []), { index: index.name, capability }])
    }
  const names = indices.map(({ name }) => name).sort()
  const fields = [...byField].map(([field, types]) => {
    const mapped = new Set([...types.values()].flat().map(({ index }) => index))
    const unmapped = isUnmappedIncluded ? names.filter((name) => !mapped.has(name)) : []
    const isMixed = types.size > 1 || unmapped.length > 0
    const shown = [...types].map(([type, users]) => [type, shownType(type, users, isMixed)])
    if (unmapped.length > 0)
      shown.push(['unmapped', { type: 'unmapped', metadata_field: false, searchable: false, aggregatable: false, indices: unmapped }])
    return [field, Object.fromEntries(shown)]
  })
  return { body: { indices: names, fields: Object.fromEntries(fields) } }
}

function shownType(type: string, users: readonly { index: string; capability: Capability }[], isMixed: boolean): unknown {
  const namesWithout = (has: (capability: Capability) => boolean) =>
    users.filter(({ capability }) => !has(capability)).map(({ index }) => index)
  const [notSearchable, notAggregatable] = [namesWithout((one) => one.isSearchable), namesWithout((one) => one.isAggregatable)]
  const isSome = (names: readonly string[]) => names.length > 0 && names.length < users.length
  return {
    type,
    metadata_field: users[0].capability.isMetadata,
    searchable: notSearchable.length === 0,
    aggregatable: notAggregatable.length === 0,
    ...(isMixed && { indices: users.map(({ index }) => index).sort() }),
    ...(isSome(notSearchable) && { non_searchable_indices: notSearchable.sort() }),
    ...(isSome(notAggregatable) && { non_aggregatable_indices: notAggregatable.sort() }),
    ...mergedMeta(users.map(({ capability }) => capability.meta ?? {})),
  }
}

function mergedMeta(all: readonly Readonly<Record<string, string>>[]): { meta?: Record<string, string[]> } {
  const meta = byName<string[]>()
  for (const one of all) for (const [key, value] of Object.entries(one)) meta[key] = [...new Set([...(meta[key] ?? []), value])].sort()
  return Object.keys(meta).length > 0 ? { meta } : {}
}

export const fieldCapsRoutes: readonly Route[] = [
  ...route(
    'GET POST',
    '/_field_caps /{index}/_field_caps',
    'fields ignore_unavailable allow_no_indices expand_wildcards include_unmapped filters types',
    fieldCaps,
  ),
]
