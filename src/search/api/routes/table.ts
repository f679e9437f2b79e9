/** Every route of the HTTP API, one file for each group. */
import { bulkRoutes } from './bulk.ts'
import { documentRoutes } from './documents.ts'
import { indexRoutes } from './indices.ts'
import { byQueryRoutes } from './by-query.ts'
import { mappingRoutes } from './mappings.ts'
import { infoRoutes } from './info.ts'
import { searchRoutes } from './search.ts'
import { aliasRoutes } from './aliases.ts'
import { catRoutes } from './cat.ts'
import { clusterRoutes } from './cluster.ts'
import { dataStreamRoutes } from './data-streams.ts'
import { fieldCapsRoutes } from './field-caps.ts'
import { licenseRoutes } from './license.ts'
import { nodeRoutes } from './nodes.ts'
import { pipelineRoutes } from './pipelines.ts'
import { policyRoutes } from './policies.ts'
import { statsRoutes } from './stats.ts'
import { taskRoutes } from './tasks.ts'
import { templateRoutes } from './templates.ts'
import type { Route } from '../router.ts'

export const routes: readonly Route[] = [
  ...infoRoutes,
  ...documentRoutes,
  ...bulkRoutes,
  ...searchRoutes,
  ...indexRoutes,
  ...mappingRoutes,
  ...byQueryRoutes,
  ...aliasRoutes,
  ...catRoutes,
  ...clusterRoutes,
  ...dataStreamRoutes,
  ...fieldCapsRoutes,
  ...licenseRoutes,
  ...nodeRoutes,
  ...pipelineRoutes,
  ...policyRoutes,
  ...statsRoutes,
  ...taskRoutes,
  ...templateRoutes,
]
