/** Sends requests to the console's API. */
import { writeJson } from '../src/text/json.ts'
import { useQuery, type UseQueryResult } from '@tanstack/react-query'

/** The part of the address that names the cluster: empty for the first one. */
export const base = /^\/@[^/]+/.exec(location.pathname)?.[0] ?? ''
const token = document.querySelector<HTMLMetaElement>('meta[name="ottla-token"]')?.content ?? ''

async function answerOf<T>(response: Response, read: (text: string) => unknown = JSON.parse): Promise<T> {
  const body = read(await response.text()) as T & { error?: string }
  if (!response.ok) throw new Error(body.error ?? `The console answered with status ${response.status}`)
  return body
}
async function reach(path: string, options?: RequestInit, from = base): Promise<Response> {
  try {
    return await fetch(from + path, options)
  } catch (error) {
    if ((error as Error).name === 'AbortError') throw error
    throw new Error('The console does not answer. Is Ottla still running?', { cause: error })
  }
}

export async function get<T>(path: string, signal?: AbortSignal): Promise<T> {
  return answerOf(await reach(path, { signal }))
}
/** Asks another cluster, by the beginning of its addresses. */
export async function getFrom<T>(other: string, path: string, signal?: AbortSignal): Promise<T> {
  return answerOf(await reach(path, { signal }, other))
}
export async function post<T>(path: string, body: unknown = {}, signal?: AbortSignal, read?: (text: string) => unknown): Promise<T> {
  const headers = { 'content-type': 'application/json', 'x-ottla-token': token }
  return answerOf(await reach(path, { method: 'POST', headers, body: writeJson(body), signal }), read)
}
/** Reads a path, and repeats that every `everyMs` while the page is visible. */
export function useApi<T>(path: string, { everyMs }: { everyMs?: number } = {}): UseQueryResult<T, Error> {
  return useQuery<T, Error>({
    queryKey: [path],
    queryFn: ({ signal }) => get<T>(path, signal),
    refetchInterval: everyMs ?? false,
    refetchIntervalInBackground: false,
  })
}
/** Builds a path with encoded parts: url`/api/topics/${name}`. */
export const url = (texts: TemplateStringsArray, ...parts: readonly (string | number)[]): string =>
  texts.reduce((path, text, index) => path + encodeURIComponent(parts[index - 1]) + text)
