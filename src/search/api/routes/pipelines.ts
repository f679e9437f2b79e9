/** `_ingest/pipeline`: stores pipelines, so that bulk requests can name them. This server has no processors. */
import { isPattern, matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import { notFound, SearchError } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'

const acknowledged: Answer = { body: { acknowledged: true } }
const parseError = (reason: string, details: Record<string, unknown> = {}) => new SearchError(400, 'parse_exception', reason, details)

function put(node: SearchNode, request: ApiRequest): Answer {
  const body = request.needJson()
  if (!Array.isArray(body['processors'])) throw parseError('[processors] required property is missing', { property_name: 'processors' })
  const unknown = Object.keys(body).filter((name) => !['description', 'version', 'processors', 'on_failure', '_meta'].includes(name))
  const name = request.text('id')!
  if (unknown.length > 0)
    throw parseError(`pipeline [${name}] doesn't support one or more provided configuration parameters [${unknown.join(', ')}]`)
  for (const processor of [...body['processors'], ...((body['on_failure'] as unknown[] | undefined) ?? [])]) {
    const [type] = Object.keys(processor as object)
    throw parseError(
      `No processor type exists with name [${type}]. Use a filter of the log pipeline, or an Elasticsearch with ingest processors.`,
      { processor_type: type },
    )
  }
  node.pipelines.set(name, body)
  node.metadata.changed()
  return acknowledged
}

function requested(node: SearchNode, request: ApiRequest): [string, Record<string, unknown>][] {
  const names = request.list('id')
  return [...node.pipelines].filter(([name]) => names.length === 0 || names.some((pattern) => matches(pattern, name)))
}

function get(node: SearchNode, request: ApiRequest): Answer {
  const found = requested(node, request)
  const isMissing = found.length === 0 && request.list('id').some((name) => !isPattern(name))
  return { status: isMissing ? 404 : 200, body: Object.fromEntries(found) }
}

function remove(node: SearchNode, request: ApiRequest): Answer {
  const found = requested(node, request)
  const id = request.text('id')!
  if (found.length === 0 && !isPattern(id)) throw notFound(`pipeline [${id}] is missing`)
  for (const [name] of found) node.pipelines.delete(name)
  node.metadata.changed()
  return acknowledged
}

const managed = 'master_timeout cluster_manager_timeout timeout'

export const pipelineRoutes: readonly Route[] = [
  ...route('PUT', '/_ingest/pipeline/{id}', `${managed} if_version`, put),
  ...route('GET', '/_ingest/pipeline /_ingest/pipeline/{id}', `${managed} summary`, get),
  ...route('DELETE', '/_ingest/pipeline/{id}', managed, remove),
]
