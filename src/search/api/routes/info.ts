/** The name and version of the server, which clients request first. */
import { version } from '../../indices/node.ts'
import { route, type Route } from '../router.ts'

export const infoRoutes: readonly Route[] = [
  ...route('GET', '/', '', (node) => ({
    body: {
      name: node.name,
      cluster_name: node.clusterName,
      cluster_uuid: node.clusterUuid,
      version: {
        number: version,
        build_flavor: 'default',
        build_type: 'tar',
        build_hash: 'unknown',
        build_date: '2025-06-19T01:37:57.847711500Z',
        build_snapshot: false,
        lucene_version: '8.11.3',
        minimum_wire_compatibility_version: '6.8.0',
        minimum_index_compatibility_version: '6.0.0-beta1',
      },
      tagline: 'You Know, for Search',
    },
  })),
]
