/** Handles HTTP calls: decompresses the body, finds the route, and gives every response the form that clients check. */
import { constants, gunzipSync, inflateSync } from 'node:zlib'
import { writeJson } from '../../text/json.ts'
import type { HttpCall, HttpReply } from '../../host/http.ts'
import { diskRefusal } from '../indices/disk-space.ts'
import type { SearchNode } from '../indices/node.ts'
import { SearchContexts } from '../results/search-contexts.ts'
import { SearchError } from '../body/errors.ts'
import { filterPath } from './filter-path.ts'
import { prettyJson } from '../body/json-text.ts'
import { bodyBytesMax } from '../body/limits.ts'
import { asJson, formatOf, yamlText } from './media-types.ts'
import { ApiRequest } from '../body/request.ts'
import { checkParams, Router, withoutType, type Answer, type Route } from './router.ts'
import { routes } from './routes/table.ts'

export { bodyBytesMax }
const plainType = 'application/json; charset=UTF-8'

export class SearchApi {
  readonly #node: SearchNode
  readonly #contexts: SearchContexts
  readonly #router = new Router(routes)

  constructor(node: SearchNode) {
    this.#node = node
    this.#contexts = new SearchContexts(node)
  }

  async answer(call: HttpCall): Promise<HttpReply> {
    let request: ApiRequest | undefined
    try {
      const { path, params } = targetOf(call.target)
      const segments = path
        .split('/')
        .filter((segment) => segment !== '')
        .map(decode)
      const found = this.#router.find(call.method, withoutType(segments))
      if (found.kind === 'nothing')
        return this.#plainError(call, 400, `no handler found for uri [${call.target}] and method [${call.method}]`)
      if (found.kind === 'wrong method')
        return this.#plainError(
          call,
          405,
          `Incorrect HTTP method for uri [${call.target}] and method [${call.method}], allowed: [${found.allowed.join(', ')}]`,
          { allow: found.allowed.join(',') },
        )
      const contentType = call.headers['content-type']
      // A client that cannot send a body with GET puts it into the query string.
      const source = call.body.length === 0 ? params.get('source') : undefined
      const format = formatOf(source === undefined ? contentType : (params.get('source_content_type') ?? 'application/json'))
      if (call.body.length > 0 && !contentType) return this.#plainError(call, 406, 'Content-Type header is missing')
      if ((call.body.length > 0 || source !== undefined) && format === undefined)
        return this.#plainError(call, 406, `Content-Type header [${contentType ?? ''}] is not supported`)
      for (const [name, value] of found.params) params.set(name, value)
      request = new ApiRequest({
        method: call.method,
        target: call.target,
        path,
        params,
        body: asJson(source === undefined ? decompressed(call) : Buffer.from(source), format ?? 'json'),
        accept: call.headers.accept,
      })
      checkParams(found.route, request)
      return this.#reply(call, request, await this.#handle(found.route, request))
    } catch (error) {
      const refusal = error instanceof SearchError ? error : this.#bug(call, error)
      return this.#reply(call, request, { status: refusal.status, body: refusal.response(), isFiltered: true })
    }
  }

  /** Everything that a response acknowledges is on disk. */
  async #handle({ handler, changes }: Route, request: ApiRequest): Promise<Answer> {
    const { commits } = this.#node.indices
    const handle = async (): Promise<Answer> => handler(this.#node, request, this.#contexts)
    if (changes === 'nothing') return handle()
    if (changes === 'definitions') return commits.change(handle)
    await commits.admit(request.body.length)
    let handled: Promise<Answer>
    const stored = await commits.write(() => void (handled = handle()).catch(() => undefined))
    // A refusal waits, too: a conflict with a document that is taken back is no conflict.
    const failure = await stored()
    if (failure) throw diskRefusal(failure, request.text('index'))
    return handled!
  }
  #bug(call: HttpCall, error: unknown): SearchError {
    const isDeep = error instanceof RangeError && /call stack/.test(error.message)
    if (isDeep) return new SearchError(400, 'illegal_argument_exception', 'the request is nested too deeply')
    if (error instanceof RangeError && error.message === 'Invalid time value')
      return new SearchError(400, 'illegal_argument_exception', 'a time of the request is more than 270,000 years away. Use milliseconds')
    this.#node.parts.logger.error('search request failed', { method: call.method, target: call.target, error })
    return new SearchError(500, 'exception', error instanceof Error ? error.message : String(error))
  }
  #plainError(call: HttpCall, status: number, error: string, headers: Record<string, string> = {}): HttpReply {
    return { status, headers: { ...this.#headers(call, plainType), ...headers }, body: writeJson({ error, status }) }
  }
  #headers(call: HttpCall, type: string): Record<string, string> {
    const opaque = call.headers['x-opaque-id']
    return { 'x-elastic-product': 'Elasticsearch', 'content-type': type, ...(opaque !== undefined && { 'x-opaque-id': opaque }) }
  }
  #reply(call: HttpCall, request: ApiRequest | undefined, answer: Answer): HttpReply {
    const { status = 200, body, headers = {}, isFiltered = false } = answer
    if (typeof body === 'string') return { status, headers: { ...this.#headers(call, 'text/plain; charset=UTF-8'), ...headers }, body }
    const filter = request?.text('filter_path')
    const text = writeJson(filter && !isFiltered ? filterPath(body, filter) : body)
    if (request?.text('format') === 'yaml' || call.headers.accept?.startsWith('application/yaml'))
      return { status, headers: { ...this.#headers(call, 'application/yaml'), ...headers }, body: yamlText(text) }
    const isPretty = request !== undefined && ['', 'true'].includes(request.text('pretty') ?? 'false')
    return { status, headers: { ...this.#headers(call, typeFor(call)), ...headers }, body: isPretty ? prettyJson(text) : text }
  }
}

/** From version 8 on, clients request a media type with their version, and reject a response without it. */
function typeFor(call: HttpCall): string {
  const requested = /application\/vnd\.elasticsearch\+(?:x-nd)?json\s*;\s*compatible-with=(\d+)/.exec(call.headers.accept ?? '')
  return requested ? `application/vnd.elasticsearch+json;compatible-with=${requested[1]}` : plainType
}
function decode(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    throw new SearchError(400, 'illegal_argument_exception', `unterminated escape sequence at end of string: ${part}`)
  }
}
function targetOf(target: string): { path: string; params: Map<string, string> } {
  const mark = target.indexOf('?')
  const params = new Map<string, string>()
  if (mark !== -1)
    for (const pair of target.slice(mark + 1).split('&')) {
      if (pair === '') continue
      const equals = pair.indexOf('=')
      const name = equals === -1 ? pair : pair.slice(0, equals)
      params.set(decode(name.replaceAll('+', ' ')), equals === -1 ? '' : decode(pair.slice(equals + 1).replaceAll('+', ' ')))
    }
  return { path: mark === -1 ? target : target.slice(0, mark), params }
}
function decompressed(call: HttpCall): Buffer {
  const encoding = call.headers['content-encoding']
  if (call.body.length === 0 || encoding === undefined || encoding === 'identity') return call.body
  const limits = { maxOutputLength: bodyBytesMax, finishFlush: constants.Z_SYNC_FLUSH }
  try {
    if (/^x?-?gzip$/.test(encoding)) return gunzipSync(call.body, limits)
    if (encoding === 'deflate') return inflateSync(call.body, limits)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE')
      throw new SearchError(413, 'content_too_large_exception', `the decompressed body is larger than ${bodyBytesMax} bytes`)
    throw new SearchError(400, 'parse_exception', `the body is not valid ${encoding}: ${(cause as Error).message}`)
  }
  throw new SearchError(400, 'illegal_argument_exception', `unknown content encoding [${encoding}], use gzip or deflate`)
}
