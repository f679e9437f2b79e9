/** The routes of the API: a method and a path → a handler. */
import { writeJson } from '../text/json.ts'
import { ApiError } from './api-error.ts'
import type { Clients } from './clients.ts'

export interface ApiCall {
  readonly clients: Clients
  /** The parts of the path that the route names. */
  readonly path: Readonly<Record<string, string>>
  readonly query: URLSearchParams
  /** The JSON of a request that changes something. */
  readonly body: Readonly<Record<string, unknown>>
}
export interface Route {
  readonly method: 'GET' | 'POST'
  /** Searches are sent with POST, but change nothing. */
  readonly changes: boolean
  readonly segments: readonly string[]
  readonly handle: (call: ApiCall) => Promise<unknown>
}
const route =
  (method: Route['method'], changes: boolean) =>
  (path: string, handle: Route['handle']): Route => ({ method, changes, segments: path.split('/').filter(Boolean), handle })

export const read = route('GET', false)
export const ask = route('POST', false)
/** Refused with `--read-only` and without the token of the page. */
export const change = route('POST', true)

export function findRoute(
  routes: readonly Route[],
  method: string,
  path: string,
): { route: Route; path: Record<string, string> } | undefined {
  const segments = path.split('/').filter(Boolean).map(decodeURIComponent)
  for (const one of routes) {
    if (one.method !== method || one.segments.length !== segments.length) continue
    const named: Record<string, string> = {}
    const isHere = one.segments.every((segment, index) => {
      if (!segment.startsWith(':')) return segment === segments[index]
      named[segment.slice(1)] = segments[index]
      return true
    })
    if (isHere) return { route: one, path: named }
  }
  return undefined
}

export function textIn(body: ApiCall['body'], name: string): string {
  const value = body[name]
  if (typeof value !== 'string') throw new ApiError(400, `${name} is missing: a text is expected`)
  return value
}
export function integerIn(body: ApiCall['body'], name: string): number {
  const value = body[name]
  if (!Number.isSafeInteger(value)) throw new ApiError(400, `${name} is ${writeJson(value)}: a whole number is expected`)
  return value as number
}
