import { gzipSync } from 'node:zlib'
import { writeJson } from '../../../text/json.ts'
import { Retries, troubleLog } from '../../../host/retries.ts'
import type { Refused } from '../dead-letters.ts'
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
  const repeats = settings.boolean('retry_failed', true)
  const retriable = new Set(settings.list('retryable_codes', ['408', '429', '500', '502', '503', '504']).map(Number))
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
  const retries = new Retries(io.host.timers, troubleLog(io.host, 'the server does not accept events; trying again'))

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
    return retries.until(async () => {
      let because: string
      let isPassing = true
      try {
        const { status, body } = await io.http.ask(request)
        if ((status >= 200 && status < 300) || ignorable.has(status)) return undefined
        because = `status ${status}: ${body.toString('utf8', 0, 300)}`
        isPassing = retriable.has(status)
      } catch (error) {
        because = (error as Error).message
        // A field of the event has made a header or the address invalid.
        isPassing = !String((error as NodeJS.ErrnoException).code).startsWith('ERR_INVALID_')
      }
      if (isPassing && repeats) throw new Error(`${request.url}: ${because}`)
      return because
    })
  }
  return {
    async write(events) {
      const groups = format === 'json_batch' ? [events] : events.map((event) => [event])
      const refused: Refused[] = []
      const work = groups.values()
      const sender = async (): Promise<void> => {
        for (const group of work) {
          const reason = await send(group)
          if (reason !== undefined) refused.push(...group.map((event) => ({ event, reason })))
        }
      }
      await Promise.all(Array.from({ length: Math.min(atATime, groups.length) }, sender))
      await io.refused(refused)
    },
    close: async () => retries.close(),
    giveUp: () => retries.close(),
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
