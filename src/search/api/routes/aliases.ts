/** Aliases: other names of indices. */
import { expansionOf } from '../../indices/indices.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { isPattern, listOf, matches } from '../../body/names.ts'
import type { SearchNode } from '../../indices/node.ts'
import { readAlias } from '../../indices/templates/templates.ts'
import { illegalArgument, invalidRequest, notFound, SearchError } from '../../body/errors.ts'
import { checkFields } from '../../body/known-fields.ts'
import type { ApiRequest } from '../../body/request.ts'
import { type Answer, route, type Route } from '../router.ts'
import { aliasActionsShape } from '../../body/body-shapes.ts'

const acknowledged: Answer = { body: { acknowledged: true } }
const aliasFields = ['filter', 'routing', 'index_routing', 'search_routing', 'is_write_index', 'is_hidden']

function checkAliasName(node: SearchNode, alias: string, deleted: readonly Index[]): void {
  const invalid = (why: string) => new SearchError(400, 'invalid_alias_name_exception', `Invalid alias name [${alias}], ${why}`)
  if (/[\\/*?"<>| ,]/.test(alias)) throw invalid(`must not contain the following characters [ , ", *, \\, <, |, ,, >, /, ?]`)
  if (alias.includes('#')) throw invalid(`must not contain '#'`)
  if (alias.includes(':')) throw invalid(`must not contain ':'`)
  if (/^[_+-]/.test(alias)) throw invalid(`must not start with '_', '-', or '+'`)
  const index = node.index(alias)
  if (index !== undefined && !deleted.includes(index)) throw invalid('an index or data stream exists with the same name as the alias')
}

function add(
  node: SearchNode,
  indices: readonly Index[],
  aliases: readonly string[],
  body: Record<string, unknown>,
  deleted: readonly Index[] = [],
): void {
  for (const alias of aliases) {
    checkAliasName(node, alias, deleted)
    const settings = readAlias(body)
    if (settings.is_write_index) {
      const others = node.indices.withAlias(alias).filter((one) => one.aliases.get(alias)?.is_write_index && !indices.includes(one))
      const writing = [...others, ...indices].map(({ name }) => name).sort()
      if (writing.length > 1)
        throw new SearchError(500, 'illegal_state_exception', `alias [${alias}] has more than one write index [${writing.join(',')}]`)
    }
    for (const index of indices) index.aliases.set(alias, settings)
  }
}

function put(node: SearchNode, request: ApiRequest): Answer {
  const { index, alias, ...settings } = request.json() ?? {}
  checkFields(request, settings, 'alias', aliasFields)
  const names = listOf(index ?? request.text('index'))
  const name = (alias as string | undefined) ?? request.text('name')
  if (name === undefined) throw invalidRequest('Alias action [add]: [alias/aliases] may not be empty string')
  if (names.length === 0) throw invalidRequest('one of [index] or [indices] is required')
  add(node, node.indices.resolve(names, expansionOf(request)), [name], settings)
  node.metadata.changed()
  return acknowledged
}

const actionFields = [...aliasFields, 'index', 'indices', 'alias', 'aliases', 'must_exist']

/** Applies several changes together or, if one fails, none. */
function update(node: SearchNode, request: ApiRequest): Answer {
  const actions = (request.needJson(aliasActionsShape)['actions'] ?? []) as Record<string, Record<string, unknown>>[]
  if (actions.length === 0) throw illegalArgument('No action specified')
  const before = new Map([...node.indices.byName.values()].map((index) => [index, new Map(index.aliases)]))
  // An alias may take the name of an index that the same request deletes, before or after.
  const deleted = actions.flatMap(({ remove_index: one }) =>
    one === undefined ? [] : node.indices.resolve(listOf(one['indices'] ?? one['index']), expansionOf(request)),
  )
  try {
    for (const action of actions) {
      const [kind, body] = Object.entries(action)[0] ?? ['', {}]
      const { index, indices, alias, aliases, must_exist, ...settings } = body
      const unknown = Object.keys(body).find((name) => !actionFields.includes(name))
      if (unknown !== undefined) throw new SearchError(400, 'x_content_parse_exception', `[${kind}] unknown field [${unknown}]`)
      const names = listOf(indices ?? index)
      if (names.length === 0) throw illegalArgument('One of [index] or [indices] is required')
      const found = node.indices.resolve(names, expansionOf(request))
      const wanted = listOf(aliases ?? alias)
      if (kind === 'remove_index') continue
      if (wanted.length === 0) throw illegalArgument('One of [alias] or [aliases] is required')
      else if (kind === 'add')
        add(
          node,
          found.filter((one) => !deleted.includes(one)),
          wanted,
          settings,
          deleted,
        )
      else if (kind === 'remove') {
        if (remove(found, wanted) === 0 && must_exist !== false) throw aliasesMissing(wanted)
      } else throw new SearchError(400, 'x_content_parse_exception', `[alias_action] unknown field [${kind}]`)
    }
  } catch (error) {
    for (const [index, aliases] of before) {
      index.aliases.clear()
      for (const [name, alias] of aliases) index.aliases.set(name, alias)
    }
    throw error
  }
  for (const index of deleted) node.indices.delete(index)
  node.metadata.changed()
  return acknowledged
}

function remove(indices: readonly Index[], patterns: readonly string[]): number {
  let count = 0
  for (const index of indices)
    for (const alias of index.aliases.keys())
      if (patterns.some((pattern) => pattern === '_all' || matches(pattern, alias)) && index.aliases.delete(alias)) count++
  return count
}

function aliasesMissing(names: readonly string[]): SearchError {
  return new SearchError(404, 'aliases_not_found_exception', `aliases [${names.join(',')}] missing`, {
    'resource.type': 'aliases',
    'resource.id': names.join(','),
  })
}

function removeAliases(node: SearchNode, request: ApiRequest): Answer {
  const names = request.list('name')
  if (remove(node.indices.resolve(request.text('index'), expansionOf(request, { closed: true })), names) === 0) throw aliasesMissing(names)
  node.metadata.changed()
  return acknowledged
}

/** The names that match. `-name` and `-pattern*` behind another name or pattern exclude some. */
export function selectNames(known: readonly string[], requested: readonly string[]): { found: Set<string>; missing: string[] } {
  const found = new Set<string>()
  const missing: string[] = []
  let canExclude = false
  for (const name of requested) {
    if (canExclude && name.startsWith('-')) {
      for (const one of found) if (matches(name.slice(1), one)) found.delete(one)
      continue
    }
    const fitting = known.filter((one) => name === '_all' || matches(name, one))
    if (fitting.length === 0 && !isPattern(name) && name !== '_all') missing.push(name)
    canExclude ||= isPattern(name) || fitting.length > 0
    for (const one of fitting) found.add(one)
  }
  return { found, missing }
}

function get(node: SearchNode, request: ApiRequest): Answer {
  const names = request.list('name')
  const indices = node.indices.resolve(request.text('index'), expansionOf(request, { closed: true, hidden: names.length > 0 }))
  const { found, missing } = selectNames([...new Set(indices.flatMap((index) => [...index.aliases.keys()]))], names)
  const body: Record<string, unknown> = {}
  if (missing.length > 0) {
    body['error'] = `alias${missing.length > 1 ? 'es' : ''} [${missing.sort().join(',')}] missing`
    body['status'] = 404
  }
  for (const { name, aliases } of indices) {
    const shown = [...aliases].filter(([alias]) => names.length === 0 || found.has(alias))
    if (shown.length > 0 || names.length === 0) body[name] = { aliases: Object.fromEntries(shown) }
  }
  return { status: missing.length > 0 ? 404 : 200, body }
}

function exists(node: SearchNode, request: ApiRequest): Answer {
  const answer = get(node, request)
  if (answer.status === 200 && Object.keys(answer.body as object).length === 0) throw notFound('alias missing')
  return answer
}

const expansion = 'allow_no_indices expand_wildcards ignore_unavailable local'
const writing = 'timeout master_timeout cluster_manager_timeout'

export const aliasRoutes: readonly Route[] = [
  ...route('PUT POST', '/{index}/_alias/{name} /{index}/_aliases/{name} /_alias/{name} /_aliases/{name}', writing, put),
  ...route('PUT', '/{index}/_alias /{index}/_aliases /_alias', writing, put),
  ...route('POST', '/_aliases', writing, update),
  ...route('DELETE', '/{index}/_alias/{name} /{index}/_aliases/{name}', writing, removeAliases),
  ...route('GET', '/_alias /{index}/_alias', expansion, get),
  ...route('GET', '/_alias/{name} /{index}/_alias/{name}', expansion, get),
  ...route('HEAD', '/_alias/{name} /{index}/_alias/{name}', expansion, exists),
]
