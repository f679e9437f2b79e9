/** Creates, deletes, describes, opens, closes and refreshes indices. */
import { isNoSpace } from '../../indices/disk-space.ts'
import { expansionOf, type IndexDefinition } from '../../indices/indices.ts'
import { nestedSettings, type FlatSettings } from '../../indices/index-settings.ts'
import { isPattern, matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import type { Json } from '../../body/json-text.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { checkBlock } from '../../indices/writes.ts'
import { illegalArgument, indexNotFound, parsingError } from '../../body/errors.ts'
import { placeOfKey } from '../../body/json-position.ts'
import type { ApiRequest } from '../../body/request.ts'
import { route, type Answer, type Route } from '../router.ts'
import { allShards } from '../shards.ts'
import { indexShape } from '../../body/body-shapes.ts'

const createdKeys = new Set(['settings', 'mappings', 'aliases'])

function create(node: SearchNode, request: ApiRequest): Answer {
  const body = request.json(indexShape) ?? {}
  const unknown = Object.keys(body).find((key) => !createdKeys.has(key))
  if (unknown !== undefined) throw parsingError(`unknown key [${unknown}] for create index`, placeOfKey(request.bodyText(), unknown).key)
  const index = node.indices.create(request.text('index')!, body as IndexDefinition)
  return { body: { acknowledged: true, shards_acknowledged: true, index: index.name } }
}
function remove(node: SearchNode, request: ApiRequest): Answer {
  const expansion = expansionOf(request, { closed: true })
  const names = request.list('index')
  if (node.clusterSetting('action.destructive_requires_name') === 'true' && names.some((name) => isPattern(name) || name === '_all'))
    throw illegalArgument('Wildcard expressions or all indices are not allowed')
  for (const name of names)
    if (!isPattern(name) && !node.index(name) && node.indices.withAlias(name).length > 0) {
      if (expansion.ignoreUnavailable) continue
      throw illegalArgument(`The provided expression [${name}] matches an alias, specify the corresponding concrete indices instead.`)
    }
  const concrete = names.filter((name) => isPattern(name) || name === '_all' || node.indices.withAlias(name).length === 0)
  if (concrete.length === 0) return { body: { acknowledged: true } }
  // Here a pattern only matches names of indices, not of aliases.
  const isNamed = (name: string): boolean =>
    !isPattern(name) || name.startsWith('-') || [...node.indices.byName.keys()].some((one) => matches(name, one))
  const matching = concrete.filter(isNamed)
  if (!expansion.allowNoIndices && matching.length < concrete.length) throw indexNotFound(concrete.find((name) => !isNamed(name))!)
  if (matching.length === 0) return { body: { acknowledged: true } }
  const found = node.indices
    .resolve(matching, expansion)
    .filter(({ name }) => matching.some((one) => one === '_all' || !isPattern(one) || matches(one, name) || one.startsWith('-')))
  for (const index of found) checkBlock(index, 'deletion')
  for (const index of found) node.indices.remove(index)
  return { body: { acknowledged: true } }
}

/** The settings, completed by those that every index has. */
export function shownSettings(index: Index, isHuman: boolean): FlatSettings {
  return {
    'index.creation_date': String(index.createdMs),
    ...(isHuman && { 'index.creation_date_string': index.tools.formats.get('strict_date_optional_time').format(index.createdMs) }),
    'index.provided_name': index.name,
    'index.uuid': index.uuid,
    'index.version.created': '7172999',
    ...(isHuman && { 'index.version.created_string': '7.17.29' }),
    ...(isNoSpace(index.writeFailure) && { 'index.blocks.read_only_allow_delete': 'true' }),
    ...index.settings,
  }
}
export const settingsBody = (settings: FlatSettings, isFlat: boolean): Json => {
  const set = Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== null))
  return isFlat ? Object.fromEntries(Object.entries(set).sort()) : nestedSettings(set)
}

function get(node: SearchNode, request: ApiRequest): Answer {
  const indices = node.indices.resolve(request.text('index'), expansionOf(request, { namesClosed: true }))
  return {
    body: Object.fromEntries(
      indices.map((index) => [
        index.name,
        {
          aliases: Object.fromEntries([...index.aliases].sort()),
          mappings: index.mapping.toJson(),
          settings: settingsBody(shownSettings(index, request.flag('human')), request.flag('flat_settings')),
          ...(index.dataStream !== undefined && { data_stream: index.dataStream }),
        },
      ]),
    ),
  }
}
function exists(node: SearchNode, request: ApiRequest): Answer {
  const requested = request.list('index')
  const expansion = expansionOf(request, { namesClosed: true })
  const indices = node.indices.resolve(requested, { ...expansion, ignoreUnavailable: true })
  const isMissing =
    indices.length === 0 ||
    (!expansion.ignoreUnavailable &&
      requested.some(
        (name) =>
          !isPattern(name) &&
          name !== '_all' &&
          node.indices.resolve(name, { ...expansion, ignoreUnavailable: true, closed: true }).length === 0,
      ))
  return { status: isMissing ? 404 : 200, body: {} }
}
async function refresh(node: SearchNode, request: ApiRequest): Promise<Answer> {
  const indices = node.indices.resolve(request.text('index'), expansionOf(request))
  for (const index of indices) index.documents.refresh()
  // Slices without documents go now.
  await node.indices.saved(false)
  return { body: { _shards: allShards(indices) } }
}
/** Nothing to do: writes are already on disk, and segments are merged automatically. */
function acknowledgeShards(node: SearchNode, request: ApiRequest): Answer {
  return { body: { _shards: allShards(node.indices.resolve(request.text('index'), expansionOf(request))) } }
}
function setClosed(isClosed: boolean) {
  return (node: SearchNode, request: ApiRequest): Answer => {
    const name = request.text('index')
    if (name === undefined) throw illegalArgument('index name is missing')
    const indices = node.indices.resolve(name, expansionOf(request, { closed: true }))
    for (const index of indices) index.isClosed = isClosed
    return {
      body: {
        acknowledged: true,
        shards_acknowledged: true,
        ...(isClosed && { indices: Object.fromEntries(indices.map((index) => [index.name, { closed: true }])) }),
      },
    }
  }
}

function addBlock(node: SearchNode, request: ApiRequest): Answer {
  const block = request.text('block')!
  if (!['read_only', 'write', 'read', 'metadata', 'read_only_allow_delete'].includes(block))
    throw illegalArgument(`No block found with name ${block}`)
  const indices = node.indices.resolve(request.text('index'), expansionOf(request))
  if (indices.length === 0) throw indexNotFound(request.text('index')!)
  for (const index of indices) {
    checkBlock(index, 'metadata')
    index.settings[`index.blocks.${block}`] = 'true'
  }
  return { body: { acknowledged: true, shards_acknowledged: true, indices: indices.map(({ name }) => ({ name, blocked: true })) } }
}

const expansion = 'allow_no_indices expand_wildcards ignore_unavailable'
const timeouts = 'timeout master_timeout cluster_manager_timeout'

export const indexRoutes: readonly Route[] = [
  ...route('PUT', '/{index}', `wait_for_active_shards ${timeouts} include_type_name`, create),
  ...route('DELETE', '/{index}', `${timeouts} ${expansion}`, remove),
  ...route('GET', '/{index}', `${expansion} ${timeouts} local flat_settings include_defaults include_type_name features`, get),
  ...route('HEAD', '/{index}', `${expansion} ${timeouts} local flat_settings include_defaults`, exists),
  ...route('GET POST', '/_refresh /{index}/_refresh', expansion, refresh),
  ...route('GET POST', '/_flush /{index}/_flush', `${expansion} force wait_if_ongoing`, acknowledgeShards),
  ...route(
    'POST',
    '/_forcemerge /{index}/_forcemerge',
    `${expansion} flush max_num_segments only_expunge_deletes wait_for_completion primary_only`,
    acknowledgeShards,
  ),
  ...route('POST', '/_cache/clear /{index}/_cache/clear', `${expansion} fielddata fields query request file`, acknowledgeShards),
  ...route('POST', '/{index}/_close', `${expansion} ${timeouts} wait_for_active_shards`, setClosed(true)),
  ...route('POST', '/{index}/_open', `${expansion} ${timeouts} wait_for_active_shards`, setClosed(false)),
  ...route('PUT', '/{index}/_block/{block}', `${expansion} ${timeouts}`, addBlock),
]
