/** Data streams, and the rollover to a new index. */
import type { DataStream } from '../../indices/data-streams.ts'
import { healthOf } from '../../indices/health.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { isPattern, matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import { hasReached, rolloverOf } from '../../indices/rollover.ts'
import { readTemplateBody } from '../../indices/templates/templates.ts'
import { SearchError } from '../../body/errors.ts'
import { checkFields } from '../../body/known-fields.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'
import { indexShape } from '../../body/body-shapes.ts'

const acknowledged: Answer = { body: { acknowledged: true } }

function requested(node: SearchNode, request: ApiRequest): DataStream[] {
  const names = request.list('name')
  for (const name of names) if (!isPattern(name) && name !== '_all') node.dataStreams.get(name)
  return [...node.dataStreams.byName.values()]
    .filter(({ name }) => names.length === 0 || names.some((pattern) => pattern === '_all' || matches(pattern, name)))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}

function get(node: SearchNode, request: ApiRequest): Answer {
  const found = requested(node, request).map(({ name, indices, generation }) => ({
    name,
    timestamp_field: { name: '@timestamp' },
    indices: indices.map((index_name) => ({ index_name, index_uuid: node.index(index_name)?.uuid })),
    generation,
    status: indices.some((index) => healthOf(node.index(index)!).status === 'yellow') ? 'YELLOW' : 'GREEN',
    template: node.templates.matching(name)?.name,
  }))
  return { body: { data_streams: found } }
}

function create(node: SearchNode, request: ApiRequest): Answer {
  node.dataStreams.create(request.text('name')!)
  return acknowledged
}

function remove(node: SearchNode, request: ApiRequest): Answer {
  for (const stream of requested(node, request)) node.dataStreams.delete(stream)
  return acknowledged
}

function stats(node: SearchNode, request: ApiRequest): Answer {
  const streams = requested(node, request).map(({ name, indices }) => {
    const own = indices.map((index) => node.index(index)!)
    return {
      data_stream: name,
      backing_indices: own.length,
      store_size_bytes: own.reduce((sum, { documents }) => sum + documents.sizeBytes, 0),
    }
  })
  const indexCount = streams.reduce((sum, { backing_indices }) => sum + backing_indices, 0)
  return {
    body: {
      _shards: { total: indexCount, successful: indexCount, failed: 0 },
      data_stream_count: streams.length,
      backing_indices: indexCount,
      total_store_size_bytes: streams.reduce((sum, { store_size_bytes }) => sum + store_size_bytes, 0),
      data_streams: streams,
    },
  }
}

function rollOver(node: SearchNode, request: ApiRequest): Answer {
  const body = request.json(indexShape) ?? {}
  checkFields(request, body, 'rollover', ['conditions', 'settings', 'mappings', 'aliases'])
  const rollover = rolloverOf(node, request.text('index')!, request.text('new_index'))
  node.indices.checkNew(rollover.newIndex)
  const met = Object.entries((body['conditions'] ?? {}) as Record<string, unknown>).map(
    ([name, value]) => [`[${name}: ${value}]`, hasReached(rollover.old, name, value, node.clock.now())] as const,
  )
  const isDryRun = request.flag('dry_run')
  const isDue = !isDryRun && (met.length === 0 || met.some(([, isMet]) => isMet))
  if (isDue) rollover.perform(readTemplateBody(body))
  return {
    body: {
      acknowledged: isDue,
      shards_acknowledged: isDue,
      old_index: rollover.old.name,
      new_index: rollover.newIndex,
      rolled_over: isDue,
      dry_run: isDryRun,
      conditions: Object.fromEntries(met),
    },
  }
}

/** The names that an expression matches, grouped by type. */
function resolve(node: SearchNode, request: ApiRequest): Answer {
  const names = request.list('name')
  const wanted = request.text('expand_wildcards') ?? 'open'
  const isShown = (index: Index) => {
    if (wanted.includes('all')) return true
    if (index.settings['index.hidden'] === 'true' && !wanted.includes('hidden')) return false
    return index.isClosed ? wanted.includes('closed') : wanted.includes('open') || wanted.includes('hidden')
  }
  const isAsked = (name: string) => names.some((pattern) => pattern === '_all' || matches(pattern, name))
  const isExact = (name: string) => names.includes(name)
  const byName = <T extends { name: string }>(all: T[]) => all.sort((a, b) => (a.name < b.name ? -1 : 1))
  const all = byName([...node.indices.byName.values()])
  const indices = all.filter((index) => isExact(index.name) || (isAsked(index.name) && isShown(index)))
  const aliases = new Map<string, string[]>()
  for (const index of all)
    for (const alias of index.aliases.keys()) if (isAsked(alias)) aliases.set(alias, [...(aliases.get(alias) ?? []), index.name])
  const streams = byName([...node.dataStreams.byName.values()]).filter(({ name }) => isAsked(name))
  const missing = names.find((name) => !isPattern(name) && name !== '_all' && node.indices.withName(name).length === 0)
  if (missing !== undefined)
    throw new SearchError(404, 'index_not_found_exception', `no such index [${missing}]`, {
      'resource.type': 'index_or_alias',
      'resource.id': missing,
      'index_uuid': '_na_',
      'index': missing,
    })
  return {
    body: {
      indices: indices.map((index) => ({
        name: index.name,
        ...(index.aliases.size > 0 && { aliases: [...index.aliases.keys()].sort() }),
        attributes: [index.isClosed ? 'closed' : 'open', ...(index.settings['index.hidden'] === 'true' ? ['hidden'] : [])].sort(),
        ...(index.dataStream !== undefined && { data_stream: index.dataStream }),
      })),
      aliases: [...aliases].sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, own]) => ({ name, indices: own })),
      data_streams: streams.map(({ name, indices: backing_indices }) => ({ name, backing_indices, timestamp_field: '@timestamp' })),
    },
  }
}

const writing = 'timeout master_timeout cluster_manager_timeout wait_for_active_shards'

export const dataStreamRoutes: readonly Route[] = [
  ...route('GET', '/_data_stream /_data_stream/{name}', 'expand_wildcards', get),
  ...route('GET', '/_data_stream/_stats /_data_stream/{name}/_stats', '', stats),
  ...route('PUT', '/_data_stream/{name}', writing, create),
  ...route('DELETE', '/_data_stream/{name}', 'expand_wildcards', remove),
  ...route('POST', '/{index}/_rollover /{index}/_rollover/{new_index}', `${writing} dry_run include_type_name`, rollOver),
  ...route('GET', '/_resolve/index/{name}', 'expand_wildcards', resolve),
]
