import { gzipSync } from 'node:zlib'
import { writeJson } from '../../text/json.ts'
import { isFields, type Event, type Value } from '../event/event.ts'
import { Template, textOf } from '../event/template.ts'
import type { Setting } from '../language/ast.ts'
import type { OutputFactory, PluginIo } from '../plugin-io.ts'
import { clientTlsOf } from '../tls-settings.ts'

const contentTypes = {
  json: 'application/json',
  json_batch: 'application/json',
  form: 'application/x-www-form-urlencoded',
  message: 'text/plain',
} as const
const retryMsMax = 60_000

/** Sends each event, or a list of events (`json_batch`), in a request. */
export const http: OutputFactory = (settings, io) => {
  const url = new Template(settings.required('url'), io.zones)
  if (url.isPlain && !URL.canParse(settings.required('url')))
    settings.fail(`url => ${settings.required('url')}: write http://host:port/path`)
  settings.required('http_method')
  const method = settings.choice('http_method', ['put', 'post', 'patch', 'delete', 'get', 'head'], 'post').toUpperCase()
  const format = settings.choice('format', ['json', 'json_batch', 'form', 'message'], 'json')
  const message = settings.text('message')
  if (format === 'message' && message === undefined) settings.fail('format => message needs the setting message')
  const text = new Template(message ?? '', io.zones)
  const mapping = settings.has('mapping') ? mapped({ kind: 'hash', entries: settings.hash('mapping') }, io) : undefined
  const contentType = settings.text('content_type', contentTypes[format])
  const headers = settings.texts('headers').map(([name, value]) => [name, new Template(value, io.zones)] as const)
  const compresses = settings.boolean('http_compression', false)
  const retries = settings.boolean('retry_failed', true)
  const retriable = new Set(settings.list('retryable_codes', ['429', '500', '502', '503', '504']).map(Number))
  const ignorable = new Set(settings.list('ignorable_codes').map(Number))
  const [user, password] = [settings.text('user'), settings.text('password')]
  const timeoutMs = settings.number('request_timeout', 60) * 1000
  const atATime = Math.max(1, settings.number('pool_max', 50))
  const tls = clientTlsOf(settings, io)
  if (settings.has('proxy')) settings.fail('proxy is not available yet')
  settings.accept(
    'ssl_enabled',
    'automatic_retries',
    'connect_timeout',
    'cookies',
    'follow_redirects',
    'keepalive',
    'pool_max_per_route',
    'retry_non_idempotent',
    'socket_timeout',
    'validate_after_inactivity',
    'codec',
  )
  let isClosed = false

  const bodyOf = (events: readonly Event[]): string => {
    const content = (event: Event): Value => (mapping ? mapping(event) : event.fields)
    if (format === 'json_batch') return writeJson(events.map(content))
    if (format === 'json') return writeJson(content(events[0]))
    if (format === 'message') return text.of(events[0])
    const fields = content(events[0])
    return new URLSearchParams(
      isFields(fields) ? Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, textOf(value)])) : {},
    ).toString()
  }
  /** The reason why the server rejected the events, if it did. */
  const send = async (events: readonly Event[]): Promise<string | undefined> => {
    const [first] = events
    const plain = bodyOf(events)
    const request = {
      method,
      url: url.of(first),
      headers: {
        'content-type': contentType,
        ...(user !== undefined && { authorization: `Basic ${Buffer.from(`${user}:${password ?? ''}`).toString('base64')}` }),
        ...(compresses && { 'content-encoding': 'gzip' }),
        ...Object.fromEntries(headers.map(([name, value]) => [name.toLowerCase(), value.of(first)])),
      },
      body: method === 'GET' || method === 'HEAD' ? undefined : compresses ? gzipSync(plain) : plain,
      timeoutMs,
      tls,
    }
    if (!URL.canParse(request.url)) return `${request.url} is not an address`
    for (let waitMs = 500; ; waitMs = Math.min(waitMs * 2, retryMsMax)) {
      let because: string
      try {
        const { status, body } = await io.http.ask(request)
        if ((status >= 200 && status < 300) || ignorable.has(status)) return undefined
        because = `status ${status}: ${body.toString('utf8', 0, 300)}`
        if (!retriable.has(status) || !retries) return because
      } catch (error) {
        because = (error as Error).message
        if (!retries) return because
      }
      if (isClosed) throw new Error(`stopped before ${request.url} accepted the events: ${because}`)
      io.logger.warn('the server does not accept events; trying again', { url: request.url, because, waitMs })
      await io.host.timers.sleep(waitMs)
    }
  }
  return {
    async write(events) {
      const groups = format === 'json_batch' ? [events] : events.map((event) => [event])
      const refused: { event: Event; reason: string }[] = []
      const work = groups.values()
      const sender = async (): Promise<void> => {
        for (const group of work) {
          const reason = await send(group)
          if (reason !== undefined) refused.push(...group.map((event) => ({ event, reason })))
        }
      }
      await Promise.all(Array.from({ length: Math.min(atATime, groups.length) }, sender))
      if (refused.length > 0) await io.deadLetters.put(settings.plugin, refused)
    },
    async close() {
      isClosed = true
    },
    giveUp() {
      isClosed = true
    },
  }
}

/** `mapping => { "name" => "%{field}" }`, with nested lists and hashes. */
function mapped(setting: Setting, io: PluginIo): (event: Event) => Value {
  if (setting.kind === 'hash') {
    const entries = setting.entries.map(([name, value]) => [name, mapped(value, io)] as const)
    return (event) => Object.fromEntries(entries.map(([name, value]) => [name, value(event)]))
  }
  if (setting.kind === 'list') {
    const items = setting.items.map((item) => mapped(item, io))
    return (event) => items.map((item) => item(event))
  }
  const template = new Template(setting.kind === 'plugin' ? setting.plugin.name : setting.text, io.zones)
  return (event) => template.of(event)
}
