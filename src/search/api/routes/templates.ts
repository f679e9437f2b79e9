/** Index templates, component templates and the older `_template`. */
import { isPattern, matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import {
  type ComponentTemplate,
  type DataStreamTemplate,
  type IndexTemplate,
  type LegacyTemplate,
  readTemplateBody,
  shownTemplate,
} from '../../indices/templates/templates.ts'
import { illegalArgument, notFound, SearchError } from '../../body/errors.ts'
import { checkFields } from '../../body/known-fields.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'
import { indexShape, templateShape } from '../../body/body-shapes.ts'

const acknowledged: Answer = { body: { acknowledged: true } }
const missing = (name: string) => new SearchError(404, 'index_template_missing_exception', `index_template [${name}] missing`)

/** The templates that match the names and patterns in the path, or all. */
function requested<T>(request: ApiRequest, templates: ReadonlyMap<string, T>, what: string): [string, T][] {
  const names = request.list('name')
  const absent = names.find((name) => !isPattern(name) && !templates.has(name))
  if (absent !== undefined) throw notFound(`${what} matching [${absent}] not found`)
  return [...templates].filter(([name]) => names.length === 0 || names.some((pattern) => matches(pattern, name)))
}

function deleted<T>(request: ApiRequest, templates: Map<string, T>, check: (names: string[]) => void): Answer {
  const names = request.list('name')
  const found = [...templates.keys()].filter((name) => names.some((pattern) => matches(pattern, name)))
  const absent = names.filter((name) => !isPattern(name) && !templates.has(name))
  if (absent.length > 0) throw missing(absent.join(','))
  check(found)
  for (const name of found) templates.delete(name)
  return acknowledged
}

const templateFields = [
  'index_patterns',
  'template',
  'composed_of',
  'priority',
  'version',
  '_meta',
  'data_stream',
  'allow_auto_create',
  'ignore_missing_component_templates',
  'deprecated',
]

function readIndexTemplate(request: ApiRequest, body: Record<string, unknown>): IndexTemplate {
  checkFields(request, body, 'index_template', templateFields)
  const { index_patterns, template, composed_of, data_stream, ...rest } = body
  const patterns = [index_patterns ?? []].flat().map(String)
  if (patterns.length === 0) throw new SearchError(400, 'illegal_argument_exception', 'Required [index_patterns]')
  return {
    index_patterns: patterns,
    ...(template !== undefined && { template: readTemplateBody(template) }),
    composed_of: (composed_of as string[] | undefined) ?? [],
    ...rest,
    ...(data_stream !== undefined && { data_stream: data_stream as DataStreamTemplate }),
  }
}

function putIndexTemplate(node: SearchNode, request: ApiRequest): Answer {
  const name = request.text('name')!
  const template = readIndexTemplate(request, request.needJson(templateShape))
  checkName(name, 'index_template')
  if (request.flag('create') && node.templates.composable.has(name)) throw illegalArgument(`index template [${name}] already exists`)
  node.templates.check(name, template)
  node.templates.composable.set(name, template)
  node.metadata.changed()
  const older = node.templates.overlapping(name, template.index_patterns).filter((other) => node.templates.legacy.has(other.name))
  if (older.length === 0) return acknowledged
  const patterns = older.map((other) => `${other.name} => [${other.index_patterns.join(', ')}]`).join(',')
  return {
    ...acknowledged,
    headers: warning(
      node,
      `index template [${name}] has index patterns [${template.index_patterns.join(', ')}] matching patterns from existing older templates [${older.map((other) => other.name).join(',')}] with patterns (${patterns}); this template [${name}] will take precedence during new index creation`,
    ),
  }
}

/** Clients show it to their users. */
function warning(node: SearchNode, text: string): Record<string, string> {
  return { warning: `299 Elasticsearch-${node.version}-unknown "${text.replace(/[\\"]/g, '\\$&')}"` }
}

function checkName(name: string, kind: string): void {
  const wrong = [
    [/\s/.test(name), 'name must not contain a space'],
    [name.includes(','), `name must not contain a ','`],
    [name.includes('#'), `name must not contain a '#'`],
    [name.includes('*'), `name must not contain a '*'`],
    [name.startsWith('_'), `name must not start with '_'`],
    [name !== name.toLowerCase(), 'name must be lower cased'],
  ].flatMap(([isWrong, why]) => (isWrong ? [why] : []))
  if (wrong.length > 0)
    throw new SearchError(400, 'invalid_index_template_exception', `${kind} [${name}] invalid, cause [${wrong.join(', ')}]`)
}

function shownIndexTemplate(template: IndexTemplate, isFlat: boolean): unknown {
  const { template: body, data_stream, ...rest } = template
  return {
    ...rest,
    ...(body !== undefined && { template: shownTemplate(body, isFlat) }),
    ...(data_stream !== undefined && { data_stream: { hidden: false, allow_custom_routing: false, ...data_stream } }),
  }
}

function getIndexTemplates(node: SearchNode, request: ApiRequest): Answer {
  const isFlat = request.flag('flat_settings')
  const found = requested(request, node.templates.composable, 'index template')
  return { body: { index_templates: found.map(([name, template]) => ({ name, index_template: shownIndexTemplate(template, isFlat) })) } }
}

function deleteIndexTemplates(node: SearchNode, request: ApiRequest): Answer {
  const answer = deleted(request, node.templates.composable, (names) => {
    const streams = [...node.dataStreams.byName.values()].filter(({ name }) => {
      const used = node.templates.matching(name)
      return used !== undefined && names.includes(used.name)
    })
    if (streams.length > 0)
      throw illegalArgument(
        `unable to remove composable templates [${names.join(', ')}] as they are in use by a data streams [${streams.map(({ name }) => name).join(', ')}]`,
      )
  })
  node.metadata.changed()
  return answer
}

/** The definition of a new index of this name. The body may contain a template that is not stored. */
function simulateIndex(node: SearchNode, request: ApiRequest): Answer {
  const index = request.text('name')!
  const body = request.json(templateShape)
  const given = body && readIndexTemplate(request, body)
  const found = node.templates.matching(index)
  const template = given ?? found?.template
  if (template === undefined) return { body: {} }
  return simulated(node, given === undefined ? found!.name : undefined, template)
}

/** The content of a stored template, or of the one in the body, together with its components. */
function simulateTemplate(node: SearchNode, request: ApiRequest): Answer {
  const name = request.text('name')
  const body = request.json(templateShape)
  if (body) return simulated(node, name, readIndexTemplate(request, body))
  const template = name === undefined ? undefined : node.templates.composable.get(name)
  if (template === undefined)
    throw illegalArgument(
      name === undefined
        ? 'unable to simulate template without a name or a body'
        : `unable to simulate template [${name}] that does not exist`,
    )
  return simulated(node, name, template)
}

function simulated(node: SearchNode, name: string | undefined, template: IndexTemplate): Answer {
  node.templates.check(name ?? '', { ...template, priority: template.priority ?? 0 })
  return {
    body: {
      template: shownTemplate(node.templates.composed(template), false),
      overlapping: node.templates.overlapping(name, template.index_patterns),
    },
  }
}

function putComponent(node: SearchNode, request: ApiRequest): Answer {
  const name = request.text('name')!
  const body = request.needJson(templateShape)
  checkFields(request, body, 'component_template', ['template', 'version', '_meta', 'allow_auto_create', 'deprecated'])
  checkName(name, 'component_template')
  if (body['template'] === undefined) throw illegalArgument('Required [template]')
  if (request.flag('create') && node.templates.components.has(name)) throw illegalArgument(`component template [${name}] already exists`)
  node.templates.components.set(name, { ...body, template: readTemplateBody(body['template']) } as ComponentTemplate)
  node.metadata.changed()
  return acknowledged
}

function getComponents(node: SearchNode, request: ApiRequest): Answer {
  const isFlat = request.flag('flat_settings')
  const found = requested(request, node.templates.components, 'component template')
  return {
    body: {
      component_templates: found.map(([name, { template, ...rest }]) => ({
        name,
        component_template: { template: shownTemplate(template, isFlat), ...rest },
      })),
    },
  }
}

function deleteComponents(node: SearchNode, request: ApiRequest): Answer {
  const answer = deleted(request, node.templates.components, (names) => {
    const used = names.filter((name) => node.templates.usersOf(name).length > 0)
    if (used.length > 0)
      throw illegalArgument(
        `component templates [${used.join(', ')}] cannot be removed as they are still in use by index templates [${[...new Set(used.flatMap((name) => node.templates.usersOf(name)))].join(', ')}]`,
      )
  })
  node.metadata.changed()
  return answer
}

function putLegacy(node: SearchNode, request: ApiRequest): Answer {
  const name = request.text('name')!
  const { index_patterns, template, order, version, ...body } = request.needJson(indexShape)
  const patterns = [index_patterns ?? template ?? []].flat().map(String)
  const unknown = Object.keys(body).find((key) => !['settings', 'mappings', 'aliases'].includes(key))
  if (unknown !== undefined) throw new SearchError(400, 'parse_exception', `unknown key [${unknown}] in the template `)
  if (patterns.length === 0)
    throw new SearchError(400, 'action_request_validation_exception', 'Validation Failed: 1: index patterns are missing;')
  if (request.flag('create') && node.templates.legacy.has(name)) throw illegalArgument(`index_template [${name}] already exists`)
  const stored: LegacyTemplate = {
    order: request.int('order') ?? Number(order ?? 0),
    ...(version !== undefined && { version: version as number }),
    index_patterns: patterns,
    settings: {},
    mappings: {},
    aliases: {},
    ...readTemplateBody(body),
  }
  node.templates.legacy.set(name, stored)
  node.metadata.changed()
  return acknowledged
}

function getLegacy(node: SearchNode, request: ApiRequest): Answer {
  const names = request.list('name')
  const isFlat = request.flag('flat_settings')
  const found = [...node.templates.legacy].filter(([name]) => names.length === 0 || names.some((pattern) => matches(pattern, name)))
  const isMissing = found.length === 0 && names.some((name) => !isPattern(name))
  return {
    status: isMissing ? 404 : 200,
    body: Object.fromEntries(
      found.map(([name, template]) => {
        const { order, version, index_patterns } = template
        return [name, { order, ...(version !== undefined && { version }), index_patterns, ...shownTemplate(template, isFlat) }]
      }),
    ),
  }
}

function deleteLegacy(node: SearchNode, request: ApiRequest): Answer {
  const answer = deleted(request, node.templates.legacy, () => undefined)
  node.metadata.changed()
  return answer
}

const reading = 'flat_settings master_timeout cluster_manager_timeout local'
const writing = 'create cause master_timeout cluster_manager_timeout timeout'

export const templateRoutes: readonly Route[] = [
  ...route('PUT POST', '/_index_template/{name}', writing, putIndexTemplate),
  ...route('GET', '/_index_template /_index_template/{name}', reading, getIndexTemplates),
  ...route('DELETE', '/_index_template/{name}', writing, deleteIndexTemplates),
  ...route('POST', '/_index_template/_simulate_index/{name}', writing, simulateIndex),
  ...route('POST', '/_index_template/_simulate /_index_template/_simulate/{name}', writing, simulateTemplate),
  ...route('PUT POST', '/_component_template/{name}', writing, putComponent),
  ...route('GET', '/_component_template /_component_template/{name}', reading, getComponents),
  ...route('DELETE', '/_component_template/{name}', writing, deleteComponents),
  ...route('PUT POST', '/_template/{name}', `${writing} order include_type_name`, putLegacy),
  ...route('GET', '/_template /_template/{name}', `${reading} include_type_name`, getLegacy),
  ...route('DELETE', '/_template/{name}', writing, deleteLegacy),
]
