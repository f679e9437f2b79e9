/** Reads the responses of a search server. A proxy may answer in its place, with any status and any body. */
import type { HttpResponse } from '../../host/http.ts'
import { plainFloats, readJson } from '../../text/json.ts'

export class ElasticError extends Error {}

export interface ErrorBody {
  readonly type?: string
  readonly reason?: string
  readonly caused_by?: ErrorBody
}

/** Undefined if the body is not a JSON object. */
export function objectIn<T extends object>({ body }: HttpResponse): Partial<T> | undefined {
  try {
    const value: unknown = readJson(body.toString(), { anyDepth: true, unusual: plainFloats })
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? value : undefined
  } catch {
    return undefined
  }
}
export function errorText(error: ErrorBody | string): string {
  if (typeof error === 'string') return error
  return `${error.type}: ${error.reason}${error.caused_by?.reason ? ` (${error.caused_by.reason})` : ''}`
}
/** The status and the server's reason, or else the beginning of the body. */
export function described(response: HttpResponse): string {
  const error = objectIn<{ error: ErrorBody | string }>(response)?.error
  const text = error ? errorText(error) : response.body.toString('utf8', 0, 300).replace(/\s+/g, ' ').trim()
  return `status ${response.status}${text === '' ? '' : `: ${text}`}`
}
/** Whether the status says nothing about the request itself: the server is busy, down or wants another login. */
export const isPassing = (status: number): boolean =>
  (status >= 500 && status !== 501) || status === 401 || status === 408 || status === 429
