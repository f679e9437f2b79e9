/** `_cluster`: health, settings, state and statistics. */
import { checkDiskSetting, diskDefaults } from '../../indices/disk-space.ts'
import { healthOf, type IndexHealth, worst } from '../../indices/health.ts'
import { expansionOf } from '../../indices/indices.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { type FlatSettings, flatSettings, nestedSettings } from '../../indices/index-settings.ts'
import { isPattern } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import { illegalArgument, SearchError } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'

function counts(all: readonly IndexHealth[]): Record<string, number> {
  const active = all.reduce((sum, { shards }) => sum + shards, 0)
  return {
    active_primary_shards: active,
    active_shards: active,
    relocating_shards: 0,
    initializing_shards: 0,
    unassigned_shards: all.reduce((sum, { unassigned }) => sum + unassigned, 0),
  }
}

const ranks = { green: 2, yellow: 1, red: 0 } as const

/** Waiting changes nothing on a single server, so a condition that is not true returns a timeout at once. */
function health(node: SearchNode, request: ApiRequest): Answer {
  const level = request.text('level') ?? 'cluster'
  if (!['cluster', 'indices', 'shards'].includes(level))
    throw illegalArgument(`level must be one of [cluster, indices, shards], but was [${level}]`)
  const absent = request.list('index').filter((name) => !isPattern(name) && name !== '_all' && node.indices.withName(name).length === 0)
  const indices = node.indices.resolve(request.text('index'), {
    ...expansionOf(request, { closed: true, hidden: true }),
    ignoreUnavailable: true,
  })
  const all = indices.map(healthOf)
  const shards = counts(all)
  const status = absent.length > 0 ? 'red' : worst(all)
  const isMet = absent.length === 0 && hasStatus(request.text('wait_for_status'), status) && hasNodes(request) && hasShards(request, shards)
  const active = shards['active_shards']!
  return {
    status: isMet ? 200 : 408,
    body: {
      cluster_name: node.clusterName,
      status,
      timed_out: !isMet,
      number_of_nodes: 1,
      number_of_data_nodes: 1,
      ...shards,
      delayed_unassigned_shards: 0,
      number_of_pending_tasks: 0,
      number_of_in_flight_fetch: 0,
      task_max_waiting_in_queue_millis: 0,
      active_shards_percent_as_number: active === 0 ? 100 : (active * 100) / (active + shards['unassigned_shards']!),
      ...(level !== 'cluster' && { indices: Object.fromEntries(indices.map((index) => [index.name, indexHealth(index, level)])) }),
    },
  }
}

function indexHealth(index: Index, level: string): unknown {
  const { status, shards, replicas } = healthOf(index)
  const one = { status, primary_active: true, active_shards: 1, relocating_shards: 0, initializing_shards: 0, unassigned_shards: replicas }
  return {
    status,
    number_of_shards: shards,
    number_of_replicas: replicas,
    ...counts([healthOf(index)]),
    ...(level === 'shards' && { shards: Object.fromEntries(Array.from({ length: shards }, (_, shard) => [shard, one])) }),
  }
}

function hasStatus(wanted: string | undefined, status: keyof typeof ranks): boolean {
  if (wanted === undefined) return true
  const rank = (ranks as Record<string, number>)[wanted.toLowerCase()]
  if (rank === undefined)
    throw illegalArgument(`No enum constant org.elasticsearch.cluster.health.ClusterHealthStatus.${wanted.toUpperCase()}`)
  return ranks[status] >= rank
}

function hasNodes(request: ApiRequest): boolean {
  const wanted = request.text('wait_for_nodes')
  if (wanted === undefined) return true
  const match = /^(>=|<=|>|<|ge|le|gt|lt)?\(?(\d+)\)?$/.exec(wanted)
  if (match === null) throw illegalArgument(`cannot parse [wait_for_nodes] with value [${wanted}]`)
  const count = Number(match[2])
  switch (match[1]) {
    case '>=':
    case 'ge':
      return 1 >= count
    case '<=':
    case 'le':
      return 1 <= count
    case '>':
    case 'gt':
      return 1 > count
    case '<':
    case 'lt':
      return 1 < count
    default:
      return count === 1
  }
}

function hasShards(request: ApiRequest, shards: Record<string, number>): boolean {
  const wanted = request.text('wait_for_active_shards')
  if (wanted === undefined) return true
  if (wanted === 'all') return shards['unassigned_shards'] === 0
  return shards['active_shards']! >= request.int('wait_for_active_shards')!
}

function shownSettings(request: ApiRequest, settings: FlatSettings): Record<string, unknown> {
  return request.flag('flat_settings') ? settings : nestedSettings(settings)
}

function getSettings(node: SearchNode, request: ApiRequest): Answer {
  const { persistent, transient } = node.clusterSettings
  return {
    body: {
      persistent: shownSettings(request, persistent),
      transient: shownSettings(request, transient),
      ...(request.flag('include_defaults') && {
        defaults: shownSettings(request, { 'cluster.name': node.clusterName, 'node.name': node.name, ...diskDefaults }),
      }),
    },
  }
}

function putSettings(node: SearchNode, request: ApiRequest): Answer {
  const body = request.needJson()
  const [given, stored] = [
    new Map<string, FlatSettings>(),
    { persistent: node.clusterSettings.persistent, transient: node.clusterSettings.transient },
  ]
  for (const kind of ['persistent', 'transient'] as const) {
    const settings = clusterSettings(body[kind])
    for (const [name, value] of Object.entries(settings)) {
      if (!/^(cluster|action|indices|search|ingest|logger|node|discovery|xpack|http|network|script|thread_pool|archived)\./.test(name))
        throw illegalArgument(`${kind} setting [${name}], not recognized`)
      if (value === null) delete settings[name]
      else checkDiskSetting(name, String(value))
    }
    given.set(kind, settings)
  }
  for (const kind of ['persistent', 'transient'] as const) {
    for (const name of Object.keys(clusterSettings(body[kind]))) delete stored[kind][name]
    Object.assign(stored[kind], given.get(kind))
  }
  node.metadata.changed()
  return {
    body: {
      acknowledged: true,
      persistent: shownSettings(request, given.get('persistent')!),
      transient: shownSettings(request, given.get('transient')!),
    },
  }
}
/** The settings of an index template, without the prefix `index.`. */
function clusterSettings(body: unknown): FlatSettings {
  return Object.fromEntries(
    Object.entries(flatSettings({ index: body ?? {} })).map(([name, value]) => [name.slice('index.'.length), value]),
  )
}

function stats(node: SearchNode): Answer {
  const indices = [...node.indices.byName.values()]
  const all = indices.map(healthOf)
  return {
    body: {
      _nodes: { total: 1, successful: 1, failed: 0 },
      cluster_name: node.clusterName,
      cluster_uuid: node.clusterUuid,
      timestamp: node.clock.now(),
      status: worst(all),
      indices: {
        count: indices.length,
        shards: { total: counts(all)['active_shards'], primaries: counts(all)['active_shards'] },
        docs: { count: indices.reduce((sum, { documents }) => sum + documents.count, 0), deleted: 0 },
        store: { size_in_bytes: indices.reduce((sum, { documents }) => sum + documents.sizeBytes, 0) },
      },
      nodes: { count: { total: 1, data: 1, master: 1, ingest: 1 }, versions: [node.version] },
    },
  }
}

function pendingTasks(): Answer {
  return { body: { tasks: [] } }
}

/** The parts of the cluster state that tools read: names, settings, mappings and templates. */
function state(node: SearchNode, request: ApiRequest): Answer {
  const metrics = request.list('metric')
  const wants = (metric: string) => metrics.length === 0 || metrics.includes('_all') || metrics.includes(metric)
  const unknown = metrics.find(
    (metric) =>
      ![
        '_all',
        'version',
        'master_node',
        'cluster_manager_node',
        'nodes',
        'routing_table',
        'routing_nodes',
        'metadata',
        'blocks',
        'customs',
      ].includes(metric),
  )
  if (unknown !== undefined)
    throw new SearchError(400, 'illegal_argument_exception', `request [${request.path}] contains unrecognized metric: [${unknown}]`)
  const indices = node.indices.resolve(request.text('index'), expansionOf(request, { closed: true, hidden: true }))
  return {
    body: {
      cluster_name: node.clusterName,
      cluster_uuid: node.clusterUuid,
      ...(wants('master_node') && { master_node: node.id }),
      ...(wants('blocks') && { blocks: {} }),
      ...(wants('nodes') && { nodes: { [node.id]: { name: node.name, transport_address: node.address, attributes: {} } } }),
      ...(wants('metadata') && {
        metadata: {
          cluster_uuid: node.clusterUuid,
          templates: Object.fromEntries(node.templates.legacy),
          indices: Object.fromEntries(
            indices.map(({ name, isClosed, settings, mapping, aliases }) => [
              name,
              {
                state: isClosed ? 'close' : 'open',
                settings: shownSettings(request, settings),
                mappings: { _doc: mapping.toJson() },
                aliases: [...aliases.keys()],
              },
            ]),
          ),
        },
      }),
    },
  }
}

const managed = 'master_timeout cluster_manager_timeout timeout'

export const clusterRoutes: readonly Route[] = [
  ...route(
    'GET',
    '/_cluster/health /_cluster/health/{index}',
    `${managed} expand_wildcards level local wait_for_active_shards wait_for_nodes wait_for_events wait_for_no_relocating_shards
     wait_for_no_initializing_shards wait_for_status`,
    health,
  ),
  ...route('GET', '/_cluster/settings', `${managed} flat_settings include_defaults`, getSettings),
  ...route('PUT', '/_cluster/settings', `${managed} flat_settings`, putSettings),
  ...route('GET', '/_cluster/stats', 'flat_settings timeout', stats),
  ...route('GET', '/_cluster/pending_tasks', `${managed} local`, pendingTasks),
  ...route(
    'GET',
    '/_cluster/state /_cluster/state/{metric} /_cluster/state/{metric}/{index}',
    `${managed} local flat_settings wait_for_metadata_version wait_for_timeout ignore_unavailable allow_no_indices expand_wildcards`,
    state,
  ),
]
