import { timingSafeEqual } from 'node:crypto'
import { gunzipSync, inflateSync } from 'node:zlib'
import type { HttpCall, HttpReply } from '../../../host/http.ts'
import type { Codec } from '../codecs/codec-interface.ts'
import { codecOf } from '../codecs/codec.ts'
import type { Event, Fields } from '../event/event.ts'
import { wantsEcs } from '../filter.ts'
import type { Deliver } from '../deliver.ts'
import type { InputFactory } from '../plugin-io.ts'
import { listenerTlsOf } from '../tls-settings.ts'
import { pathOf, putMissing } from './fields.ts'

/** Each request body is a message. The response is sent when its events are delivered, or stored in the persisted queue. */
export const http: InputFactory = (settings, io, make) => {
  const host = settings.text('host', '0.0.0.0')
  const port = settings.port('port', 8080)
  const ecs = wantsEcs(settings, io)
  const [user, password] = [settings.text('user'), settings.text('password')]
  if ((user === undefined) !== (password === undefined)) settings.fail('user and password belong together; set both, or none')
  const authorization = user === undefined ? undefined : Buffer.from(`Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`)
  const codec = codecOf(settings.get('codec'), 'plain', settings, io)
  const codecs = new Map<string, Codec>(
    (settings.has('additional_codecs') ? settings.texts('additional_codecs') : [['application/json', 'json'] as const]).map(
      ([type, name]) => [type, codecOf({ kind: 'text', text: name }, 'plain', settings, io)],
    ),
  )
  const responseHeaders = Object.fromEntries([['Content-Type', 'text/plain'], ...settings.texts('response_headers')]) as Record<
    string,
    string
  >
  const status = Number(settings.choice('response_code', ['200', '201', '202', '204'], '200'))
  const hostField = pathOf(settings.text('remote_host_target_field', ecs ? '[host][ip]' : 'host'))
  const headersField = pathOf(settings.text('request_headers_target_field', ecs ? '[@metadata][input][http][request][headers]' : 'headers'))
  const bodyBytesMax = settings.bytes('max_content_length', 100 * 1024 * 1024)
  const pendingMax = settings.number('max_pending_requests', 200)
  const tls = listenerTlsOf(settings, io)
  settings.accept('threads')
  // With Logstash, this header is how pages are allowed to send events.
  const origin = Object.entries(responseHeaders).find(([name]) => name.toLowerCase() === 'access-control-allow-origin')?.[1]
  const browsers = {
    allowsOrigin: (page: string) => origin === '*' || origin === page,
    remedy: 'To allow it, set Access-Control-Allow-Origin in response_headers',
    changesOnGet: true,
    logger: io.logger,
  }

  let pending = 0
  const answer = async (request: HttpCall, deliver: Deliver): Promise<HttpReply> => {
    if (authorization) {
      const given = request.headers['authorization']
      if (given === undefined) return { status: 401, headers: { 'WWW-Authenticate': 'Basic realm="Logstash HTTP Input"' }, body: '' }
      const bytes = Buffer.from(given)
      if (bytes.length !== authorization.length || !timingSafeEqual(bytes, authorization)) return { status: 401, headers: {}, body: '' }
    }
    if (pending >= pendingMax) return { status: 429, headers: {}, body: '' }
    let body: Buffer
    try {
      body = inflated(request, bodyBytesMax)
    } catch (error) {
      return { status: 400, headers: { 'Content-Type': 'text/plain' }, body: (error as Error).message }
    }
    pending++
    try {
      const headers = headersOf(request)
      const events: Event[] = []
      const take = (fields: Fields): void => {
        if (ecs) describe(fields, request, headers)
        putMissing(fields, headersField, { ...headers })
        putMissing(fields, hostField, request.remoteAddress ?? '')
        events.push(make(fields))
      }
      const type = (request.headers['content-type'] ?? '').split(';')[0].trim().toLowerCase()
      const chosen = (codecs.get(type) ?? codec).fork()
      chosen.decode(body, take)
      chosen.flush(take)
      if (events.length > 0) await deliver(events)
      return { status, headers: responseHeaders, body: status === 204 ? '' : 'ok' }
    } catch (error) {
      // The client sends the request again.
      io.logger.warn('events of a request were not delivered', { from: request.remoteAddress, because: (error as Error).message })
      return { status: 500, headers: { 'Content-Type': 'text/plain' }, body: (error as Error).message }
    } finally {
      pending--
    }
  }

  let isStopped = false
  let wake = (): void => {}
  return {
    async run(deliver) {
      const listener = await io.host.httpListener.listen({ host, port, bodyBytesMax, tls, browsers }, (request) => answer(request, deliver))
      io.logger.info('listening for HTTP requests', { host, port: listener.port })
      if (!isStopped) await new Promise<void>((done) => (wake = done))
      await listener.close()
    },
    stop() {
      isStopped = true
      wake()
    },
  }
}

function inflated({ headers, body }: HttpCall, maxOutputLength: number): Buffer {
  switch (headers['content-encoding']?.toLowerCase()) {
    case 'gzip':
    case 'x-gzip':
      return gunzipSync(body, { maxOutputLength })
    case 'deflate':
      return inflateSync(body, { maxOutputLength })
    default:
      return body
  }
}
/** The names are Logstash's: `http_user_agent`, `content_type`. Credentials are left out. */
function headersOf({ headers, method, target, httpVersion }: HttpCall): Record<string, string> {
  const renamed: Readonly<Record<string, string>> = { accept: 'http_accept', host: 'http_host', user_agent: 'http_user_agent' }
  const found: Record<string, string> = {}
  for (const [name, value] of Object.entries(headers)) {
    const plain = name.replaceAll('-', '_')
    if (value !== undefined && plain !== 'authorization' && plain !== '__proto__') found[renamed[plain] ?? plain] = value
  }
  return { ...found, request_method: method, request_path: target, http_version: `HTTP/${httpVersion}` }
}
function describe(fields: Fields, { method, target }: HttpCall, headers: Readonly<Record<string, string | undefined>>): void {
  const put = (path: readonly string[], value: string | number | undefined): void => {
    if (value !== undefined) putMissing(fields, path, value)
  }
  const [, domain, port] = /^(.*?)(?::(\d+))?$/.exec(headers['http_host'] ?? '') ?? []
  put(['http', 'version'], headers['http_version'])
  put(['user_agent', 'original'], headers['http_user_agent'])
  put(['url', 'domain'], domain?.replace(/^\[|\]$/g, '') || undefined)
  put(['url', 'port'], port === undefined ? undefined : Number(port))
  put(['http', 'method'], method)
  put(['url', 'path'], target)
  put(['http', 'request', 'body', 'bytes'], headers['content_length'])
  put(['http', 'request', 'mime_type'], headers['content_type'])
}
