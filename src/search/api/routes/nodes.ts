/** `_nodes`: describes the only server, for clients that look for others. */
import { nestedSettings } from '../../indices/index-settings.ts'
import type { SearchNode } from '../../indices/node.ts'
import { bodyBytesMax } from '../../body/limits.ts'
import { matches } from '../../body/names.ts'
import { illegalArgument } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'

const roles = ['data', 'data_cold', 'data_content', 'data_frozen', 'data_hot', 'data_warm', 'ingest', 'master', 'remote_cluster_client']

/** The parts of the response, which can be requested separately. */
const metrics: Readonly<Record<string, (node: SearchNode, request: ApiRequest) => unknown>> = {
  settings: (node, request) => {
    const settings = { 'cluster.name': node.clusterName, 'node.name': node.name, 'client.type': 'node' }
    return request.flag('flat_settings') ? settings : nestedSettings(settings)
  },
  os: () => ({ refresh_interval_in_millis: 1000 }),
  process: (node) => ({ refresh_interval_in_millis: 1000, id: node.parts.processId ?? -1, mlockall: false }),
  jvm: () => ({}),
  thread_pool: () => ({}),
  transport: (node) => ({ bound_address: [node.address], publish_address: node.address, profiles: {} }),
  http: (node) => ({
    bound_address: [node.address],
    publish_address: node.address,
    max_content_length_in_bytes: bodyBytesMax,
  }),
  plugins: () => [],
  modules: () => [],
  ingest: () => ({ processors: [] }),
  // Metrics that accept no fields.
  aggregations: () => Object.fromEntries(['filter', 'filters', 'global'].map((name) => [name, { types: ['other'] }])),
  indices: () => ({}),
}

function nodes(node: SearchNode, request: ApiRequest): Answer {
  // `/_nodes/x` names a metric if x is one, and a node otherwise.
  const first = request.list('node')
  const isMetric =
    request.text('metric') === undefined && first.length > 0 && first.every((name) => name === '_all' || metrics[name] !== undefined)
  const asked = isMetric ? first : request.list('metric')
  const unknown = asked.find((name) => name !== '_all' && metrics[name] === undefined)
  if (unknown !== undefined) throw illegalArgument(`request [${request.path}] contains unrecognized metric: [${unknown}]`)
  const isFound = isMetric || first.length === 0 || first.some((name) => isThisNode(node, name))
  const wanted = asked.length === 0 || asked.includes('_all') ? Object.keys(metrics) : asked
  const [ip] = node.address.split(/:\d+$/)
  const one = {
    name: node.name,
    transport_address: node.address,
    host: ip,
    ip,
    version: node.version,
    build_flavor: 'default',
    build_type: 'tar',
    build_hash: 'unknown',
    roles,
    attributes: {},
    ...Object.fromEntries(wanted.map((name) => [name, metrics[name](node, request)])),
  }
  const total = isFound ? 1 : 0
  return {
    body: { _nodes: { total, successful: total, failed: 0 }, cluster_name: node.clusterName, nodes: isFound ? { [node.id]: one } : {} },
  }
}

function isThisNode(node: SearchNode, name: string): boolean {
  return ['_all', '_local', '_master', node.id].includes(name) || matches(name, node.name) || /^(data|ingest|master):true$/.test(name)
}

function stats(node: SearchNode): Answer {
  const indices = [...node.indices.byName.values()]
  return {
    body: {
      _nodes: { total: 1, successful: 1, failed: 0 },
      cluster_name: node.clusterName,
      nodes: {
        [node.id]: {
          timestamp: node.clock.now(),
          name: node.name,
          transport_address: node.address,
          roles,
          indices: {
            docs: { count: indices.reduce((sum, { documents }) => sum + documents.count, 0), deleted: 0 },
            store: { size_in_bytes: indices.reduce((sum, { documents }) => sum + documents.sizeBytes, 0) },
          },
        },
      },
    },
  }
}

export const nodeRoutes: readonly Route[] = [
  ...route('GET', '/_nodes /_nodes/{node} /_nodes/{node}/{metric}', 'flat_settings timeout', nodes),
  ...route(
    'GET',
    '/_nodes/stats /_nodes/{node}/stats /_nodes/stats/{metric}',
    'level types completion_fields fielddata_fields fields groups timeout',
    stats,
  ),
]
