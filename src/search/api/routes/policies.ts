/** `_ilm`: lifecycle policies. */
import { isoTime } from '../../../text/calendar.ts'
import { expansionOf } from '../../indices/indices.ts'
import { matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import { illegalArgument, notFound } from '../../body/errors.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'
import { policyShape } from '../../body/body-shapes.ts'

const acknowledged: Answer = { body: { acknowledged: true } }
const phaseNames = ['hot', 'warm', 'cold', 'frozen', 'delete']

function put(node: SearchNode, request: ApiRequest): Answer {
  const policy = request.needJson(policyShape)['policy'] as Record<string, unknown> | undefined
  if (policy === undefined) throw illegalArgument('Required [policy]')
  const name = request.text('name')!
  for (const phase of Object.keys((policy['phases'] ?? {}) as object))
    if (!phaseNames.includes(phase)) throw illegalArgument(`Timeseries lifecycle does not support phase [${phase}]`)
  const version = (node.metadata.policies.get(name)?.version ?? 0) + 1
  node.metadata.policies.set(name, { version, modified_date: isoTime(node.clock.now()), policy })
  node.metadata.changed()
  return acknowledged
}

function usersOf(node: SearchNode, policy: string): { indices: string[]; data_streams: string[]; composable_templates: string[] } {
  const indices = [...node.indices.byName.values()].filter(({ settings }) => settings['index.lifecycle.name'] === policy)
  const templates = [...node.templates.composable].filter(
    ([, template]) => node.templates.composed(template).settings?.['index.lifecycle.name'] === policy,
  )
  return {
    indices: indices.map(({ name }) => name),
    data_streams: [...new Set(indices.flatMap(({ dataStream }) => dataStream ?? []))],
    composable_templates: templates.map(([name]) => name),
  }
}

function get(node: SearchNode, request: ApiRequest): Answer {
  const requested = request.list('name')
  const found = [...node.metadata.policies].filter(
    ([name]) => requested.length === 0 || requested.some((pattern) => matches(pattern, name)),
  )
  if (found.length === 0 && requested.length > 0) throw notFound(`Lifecycle policy not found: ${requested.join(',')}`)
  return { body: Object.fromEntries(found.map(([name, stored]) => [name, { ...stored, in_use_by: usersOf(node, name) }])) }
}

function remove(node: SearchNode, request: ApiRequest): Answer {
  const name = request.text('name')!
  if (!node.metadata.policies.has(name)) throw notFound(`Lifecycle policy not found: ${name}`)
  const { indices } = usersOf(node, name)
  if (indices.length > 0)
    throw illegalArgument(`Cannot delete policy [${name}]. It is in use by one or more indices: [${indices.join(', ')}]`)
  node.metadata.policies.delete(name)
  node.metadata.changed()
  return acknowledged
}

function explain(node: SearchNode, request: ApiRequest): Answer {
  const indices = node.indices.resolve(request.text('index'), expansionOf(request, { hidden: true }))
  return {
    body: {
      indices: Object.fromEntries(
        indices.map(({ name, settings, createdMs }) => {
          const policy = settings['index.lifecycle.name']
          const managed = { policy, index_creation_date_millis: createdMs, lifecycle_date_millis: createdMs, phase: 'hot' }
          return [name, { index: name, managed: policy !== undefined, ...(policy !== undefined && managed) }]
        }),
      ),
    },
  }
}

const managed = 'master_timeout timeout'

export const policyRoutes: readonly Route[] = [
  ...route('PUT', '/_ilm/policy/{name}', managed, put),
  ...route('GET', '/_ilm/policy /_ilm/policy/{name}', managed, get),
  ...route('DELETE', '/_ilm/policy/{name}', managed, remove),
  ...route('GET', '/_ilm/status', managed, () => ({ body: { operation_mode: 'RUNNING' } })),
  ...route('GET', '/{index}/_ilm/explain', `${managed} only_managed only_errors`, explain),
]
