/** Forwards the searches of the page to the search server. Only requests that read are allowed. */
import { readJson, writeJson } from '../../text/json.ts'
import { ApiError } from '../api-error.ts'
import type { Clients } from '../clients.ts'
import { ask, read, textIn, type Route } from '../route.ts'

async function passedOn(clients: Clients, method: string, path: string, body?: unknown): Promise<unknown> {
  const answer = await clients.elastic.ask(method, path, body === undefined ? undefined : writeJson(body))
  const text = answer.body.toString()
  if (answer.status < 300) return readJson(text, { anyDepth: true })
  let reason = text.slice(0, 500)
  try {
    const { error } = JSON.parse(text) as { error?: { reason?: string; root_cause?: readonly { reason?: string }[] } }
    reason = error?.root_cause?.[0]?.reason ?? error?.reason ?? reason
  } catch {
    // The error in the console's words, not the server's.
  }
  throw new ApiError(answer.status, reason)
}
/** Allows patterns and names, but no other part of a path. */
function indexIn(name: string): string {
  if (name === '' || /[/?#\\]/.test(name)) throw new ApiError(400, `${name} is not the name of an index`)
  return name.split(',').map(encodeURIComponent).join(',')
}
const lenient = 'ignore_unavailable=true&allow_no_indices=true'

export const logRoutes: readonly Route[] = [
  read('/api/logs/indices', ({ clients }) => passedOn(clients, 'GET', '/_cat/indices?format=json&bytes=b&h=index,docs.count,store.size')),
  read('/api/logs/fields', ({ clients, query }) =>
    passedOn(clients, 'GET', `/${indexIn(query.get('index') ?? '*')}/_field_caps?fields=*&${lenient}`),
  ),
  /** `request` is the body of a `_search`. */
  ask('/api/logs/search', ({ clients, body }) =>
    passedOn(clients, 'POST', `/${indexIn(textIn(body, 'index'))}/_search?${lenient}`, body.request),
  ),
]
