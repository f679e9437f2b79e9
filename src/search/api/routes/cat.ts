/** `_cat`: tables for people. */
import { isoTime } from '../../../text/calendar.ts'
import { healthOf, worst } from '../../indices/health.ts'
import { expansionOf } from '../../indices/indices.ts'
import type { Alias, Index } from '../../indices/searchable-index.ts'
import { matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import { catParams, catTable, column, type Column } from '../cat-table.ts'
import { illegalArgument } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'
import { selectNames } from './aliases.ts'

const open = ({ isClosed }: Index, value: string | number) => (isClosed ? undefined : value)

const indexColumns: readonly Column<Index>[] = [
  column('health', 'h', 'current health status', (index) => healthOf(index).status),
  column('status', 's', 'open/close status', ({ isClosed }) => (isClosed ? 'close' : 'open')),
  column('index', 'i,idx', 'index name', ({ name }) => name),
  column('uuid', 'id,uuid', 'index uuid', ({ uuid }) => uuid),
  column('>pri', 'p,shards.primary,shardsPrimary', 'number of primary shards', (index) => healthOf(index).shards),
  column('>rep', 'r,shards.replica,shardsReplica', 'number of replica shards', (index) => healthOf(index).replicas),
  column('>docs.count', 'dc,docsCount', 'available docs', (index) => open(index, index.documents.count)),
  column('>docs.deleted', 'dd,docsDeleted', 'deleted docs', (index) => open(index, 0)),
  column('+creation.date', 'cd', 'index creation date (millisecond value)', ({ createdMs }) => createdMs),
  column('+creation.date.string', 'cds', 'index creation date (as string)', ({ createdMs }) => isoTime(createdMs)),
  column('>store.size', 'ss,storeSize', 'store size of primaries & replicas', (index, size) =>
    open(index, size(index.documents.sizeBytes)),
  ),
  column('>pri.store.size', '', 'store size of primaries', (index, size) => open(index, size(index.documents.sizeBytes))),
]

function indices(node: SearchNode, request: ApiRequest): Answer {
  const health = request.text('health')
  if (health !== undefined && !/^(green|yellow|red)$/i.test(health)) throw illegalArgument(`unknown health status [${health}]`)
  const found = node.indices.resolve(request.text('index'), expansionOf(request, { closed: true }))
  const rows = found.filter((index) => health === undefined || healthOf(index).status === health.toLowerCase())
  return catTable(request, indexColumns, rows)
}

interface AliasRow {
  readonly alias: string
  readonly index: string
  readonly settings: Alias
}
const aliasColumns: readonly Column<AliasRow>[] = [
  column('alias', 'a', 'alias name', ({ alias }) => alias),
  column('index', 'i,idx', 'index alias points to', ({ index }) => index),
  column('filter', 'f,fi', 'filter', ({ settings }) => (settings.filter === undefined ? '-' : '*')),
  column('routing.index', 'ri,routingIndex', 'index routing', ({ settings }) => settings.index_routing ?? '-'),
  column('routing.search', 'rs,routingSearch', 'search routing', ({ settings }) => settings.search_routing ?? '-'),
  column('is_write_index', 'w,isWriteIndex', 'write index', ({ settings }) => settings.is_write_index?.toString() ?? '-'),
]

function aliases(node: SearchNode, request: ApiRequest): Answer {
  const all = node.indices
    .resolve(undefined, expansionOf(request, { closed: true, hidden: true }))
    .flatMap(({ name, aliases: own }) => [...own].map(([alias, settings]) => ({ alias, index: name, settings })))
  const names = request.list('name')
  const { found } = selectNames([...new Set(all.map(({ alias }) => alias))], names)
  return catTable(
    request,
    aliasColumns,
    all.filter(({ alias }) => names.length === 0 || found.has(alias)),
  )
}

interface TemplateRow {
  readonly name: string
  readonly index_patterns: readonly string[]
  readonly order: number | undefined
  readonly version: number | undefined
  readonly composed_of: readonly string[] | undefined
}
const templateColumns: readonly Column<TemplateRow>[] = [
  column('name', 'n', 'template name', ({ name }) => name),
  column('index_patterns', 't', 'template index patterns', ({ index_patterns }) => `[${index_patterns.join(', ')}]`),
  column('order', 'o,p', 'template application order/priority number', ({ order }) => order),
  column('version', 'v', 'version', ({ version }) => version),
  column(
    'composed_of',
    'c',
    'component templates comprising index template',
    ({ composed_of }) => composed_of && `[${composed_of.join(', ')}]`,
  ),
]

function templates(node: SearchNode, request: ApiRequest): Answer {
  const name = request.text('name')
  const rows: TemplateRow[] = [
    ...[...node.templates.legacy].map(([key, template]) => ({ name: key, composed_of: undefined, version: undefined, ...template })),
    ...[...node.templates.composable].map(([key, { index_patterns, priority, version, composed_of = [] }]) => ({
      name: key,
      index_patterns,
      order: priority,
      version,
      composed_of,
    })),
  ]
  return catTable(
    request,
    templateColumns,
    rows.filter((row) => name === undefined || matches(name, row.name)),
  )
}

interface Moment {
  readonly ms: number
}
const timeColumns = <Row extends Moment>(): readonly Column<Row>[] => [
  column('epoch', 't,time', 'seconds since 1970-01-01 00:00:00', ({ ms }) => Math.floor(ms / 1000)),
  column('timestamp', 'ts,hms,hhmmss', 'time in HH:MM:SS', ({ ms }) => isoTime(ms).slice(11, 19)),
]

const countColumns: readonly Column<Moment & { count: number }>[] = [
  ...timeColumns<Moment & { count: number }>(),
  column('count', 'dc,docs.count,docsCount', 'the document count', ({ count }) => count),
]

function count(node: SearchNode, request: ApiRequest): Answer {
  const found = node.indices.resolve(request.text('index'), expansionOf(request))
  return catTable(request, countColumns, [{ ms: node.clock.now(), count: found.reduce((sum, { documents }) => sum + documents.count, 0) }])
}

interface HealthRow extends Moment {
  readonly node: SearchNode
  readonly active: number
  readonly unassigned: number
  readonly status: string
}
const healthColumns: readonly Column<HealthRow>[] = [
  ...timeColumns<HealthRow>(),
  column('cluster', 'cl', 'cluster name', ({ node }) => node.clusterName),
  column('status', 'st', 'health status', ({ status }) => status),
  column('>node.total', 'nt,nodeTotal', 'total number of nodes', () => 1),
  column('>node.data', 'nd,nodeData', 'number of nodes that can store data', () => 1),
  column('>shards', 't,sh,shards.total,shardsTotal', 'total number of shards', ({ active }) => active),
  column('>pri', 'p,shards.primary,shardsPrimary', 'number of primary shards', ({ active }) => active),
  column('>relo', 'r,shards.relocating,shardsRelocating', 'number of relocating nodes', () => 0),
  column('>init', 'i,shards.initializing,shardsInitializing', 'number of initializing nodes', () => 0),
  column('>unassign', 'u,shards.unassigned,shardsUnassigned', 'number of unassigned shards', ({ unassigned }) => unassigned),
  column('>pending_tasks', 'pt,pendingTasks', 'number of pending tasks', () => 0),
  column('>max_task_wait_time', 'mtwt,maxTaskWaitTime', 'wait time of longest task pending', () => '-'),
  column('>active_shards_percent', 'asp,activeShardsPercent', 'active number of shards in percent', ({ active, unassigned }) => {
    const percent = active === 0 ? 100 : (active * 100) / (active + unassigned)
    return `${percent.toFixed(1)}%`
  }),
]

function health(node: SearchNode, request: ApiRequest): Answer {
  const all = [...node.indices.byName.values()].map(healthOf)
  const row = {
    ms: node.clock.now(),
    node,
    status: worst(all),
    active: all.reduce((sum, { shards }) => sum + shards, 0),
    unassigned: all.reduce((sum, { unassigned }) => sum + unassigned, 0),
  }
  return catTable(request, healthColumns, [row])
}

const nodeColumns: readonly Column<SearchNode>[] = [
  column('+id', 'id,nodeId', 'unique node id', ({ id }) => id.slice(0, 4)),
  column('ip', 'i', 'ip address', ({ address }) => address.replace(/:\d+$/, '')),
  column('+http_address', 'http', 'bound http address', ({ address }) => address),
  column('+version', 'v', 'es version', ({ version }) => version),
  column('node.role', 'r,role,nodeRole', 'm:master eligible node, d:data node, i:ingest node', () => 'dim'),
  column('master', 'm', '*:current master', () => '*'),
  column('name', 'n', 'node name', ({ name }) => name),
]

interface ShardRow {
  readonly index: Index
  readonly shard: number
  readonly isPrimary: boolean
  readonly node: SearchNode
}
const assigned = (row: ShardRow, value: string | number) => (row.isPrimary ? value : undefined)
const shardColumns: readonly Column<ShardRow>[] = [
  column('index', 'i,idx', 'index name', ({ index }) => index.name),
  column('shard', 's,sh', 'shard name', ({ shard }) => shard),
  column('prirep', 'p,pr,primaryOrReplica', 'primary or replica', ({ isPrimary }) => (isPrimary ? 'p' : 'r')),
  column('state', 'st', 'shard state', ({ isPrimary }) => (isPrimary ? 'STARTED' : 'UNASSIGNED')),
  column('>docs', 'd,dc', 'number of docs in shard', (row) => assigned(row, row.shard === 0 ? row.index.documents.count : 0)),
  column('>store', 'sto', 'store size of shard', (row, size) => assigned(row, size(row.shard === 0 ? row.index.documents.sizeBytes : 0))),
  column('ip', '', 'ip of node where it lives', (row) => assigned(row, row.node.address.replace(/:\d+$/, ''))),
  column('node', 'n', 'name of node where it lives', (row) => assigned(row, row.node.name)),
]

function shards(node: SearchNode, request: ApiRequest): Answer {
  const rows = node.indices.resolve(request.text('index'), expansionOf(request, { closed: true, hidden: true })).flatMap((index) => {
    const { shards: total, replicas } = healthOf(index)
    return Array.from({ length: total }, (_, shard) =>
      Array.from({ length: replicas + 1 }, (_, copy) => ({ index, shard, isPrimary: copy === 0, node })),
    ).flat()
  })
  return catTable(request, shardColumns, rows)
}

const tables = ['aliases', 'count', 'health', 'indices', 'master', 'nodes', 'shards', 'templates']

export const catRoutes: readonly Route[] = [
  ...route('GET', '/_cat', 'help', () => ({ body: `=^.^=\n${tables.map((name) => `/_cat/${name}\n`).join('')}` })),
  ...route(
    'GET',
    '/_cat/indices /_cat/indices/{index}',
    `${catParams} health pri include_unloaded_segments expand_wildcards ignore_unavailable allow_no_indices`,
    indices,
  ),
  ...route('GET', '/_cat/aliases /_cat/aliases/{name}', `${catParams} expand_wildcards`, aliases),
  ...route('GET', '/_cat/templates /_cat/templates/{name}', catParams, templates),
  ...route('GET', '/_cat/count /_cat/count/{index}', catParams, count),
  ...route('GET', '/_cat/health', catParams, health),
  ...route('GET', '/_cat/nodes', `${catParams} full_id include_unloaded_segments`, (node, request) =>
    catTable(request, nodeColumns, [node]),
  ),
  ...route('GET', '/_cat/master', catParams, (node, request) => catTable(request, nodeColumns, [node])),
  ...route('GET', '/_cat/shards /_cat/shards/{index}', catParams, shards),
]
