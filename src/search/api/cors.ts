/** Elasticsearch's `http.cors.*`: the web pages of other origins that may use the server. */
import type { HttpCall, HttpReply } from '../../host/http.ts'
import { nearest } from '../../text/near.ts'
import { listOf } from '../body/names.ts'

const defaults: Readonly<Record<string, string>> = {
  'http.cors.enabled': 'false',
  'http.cors.allow-origin': '',
  'http.cors.allow-methods': 'OPTIONS,HEAD,GET,POST,PUT,DELETE',
  'http.cors.allow-headers': 'X-Requested-With,Content-Type,Content-Length',
  'http.cors.allow-credentials': 'false',
  'http.cors.max-age': '1728000',
}
type Answer = (call: HttpCall) => Promise<HttpReply>

export class Cors {
  readonly #settings: Readonly<Record<string, string>>
  /** Undefined if no foreign page is allowed. */
  readonly allowsOrigin: ((origin: string) => boolean) | undefined

  /** Throws for an unknown key and for a value that is not valid. */
  constructor(given: Readonly<Record<string, string>>) {
    for (const [key, value] of Object.entries(given)) check(key, value)
    this.#settings = { ...defaults, ...given }
    const origins = this.#setting('allow-origin')
    if (origins !== '' && given['http.cors.enabled'] === undefined) throw new Error('http.cors.allow-origin needs http.cors.enabled=true')
    this.allowsOrigin = this.#setting('enabled') === 'true' ? matcherOf(origins) : undefined
  }

  /** Answers preflights, and adds the headers that let an allowed page read a response. The listener has refused other pages. */
  around(answer: Answer): Answer {
    return async (call) => {
      const { origin } = call.headers
      if (origin === undefined || !this.allowsOrigin?.(origin)) return answer(call)
      const hasCredentials = this.#setting('allow-credentials') === 'true'
      const headers = {
        'access-control-allow-origin': this.#setting('allow-origin') === '*' && !hasCredentials ? '*' : origin,
        ...(hasCredentials && { 'access-control-allow-credentials': 'true' }),
        // Elastic's clients refuse a server whose product they cannot read.
        'access-control-expose-headers': 'X-elastic-product',
        'vary': 'Origin',
      }
      if (call.method !== 'OPTIONS' || call.headers['access-control-request-method'] === undefined) {
        const reply = await answer(call)
        return { ...reply, headers: { ...reply.headers, ...headers } }
      }
      const allowed = {
        'access-control-allow-methods': this.#setting('allow-methods').toUpperCase(),
        'access-control-allow-headers': this.#setting('allow-headers'),
        'access-control-max-age': this.#setting('max-age'),
      }
      return { status: 200, headers: { ...headers, ...allowed }, body: '' }
    }
  }
  #setting(name: string): string {
    return this.#settings[`http.cors.${name}`]
  }
}

function check(key: string, value: string): void {
  if (!Object.hasOwn(defaults, key)) {
    const near = nearest(key, Object.keys(defaults))
    throw new Error(
      `${key} is not a setting of the search server; ${near ? `did you mean ${near}?` : `use ${Object.keys(defaults).join(', ')}`}`,
    )
  }
  if (defaults[key] === 'false' && value !== 'true' && value !== 'false') throw new Error(`${key}=${value}: true or false is expected`)
  if (key.endsWith('max-age') && !/^\d+$/.test(value)) throw new Error(`${key}=${value}: a number of seconds is expected`)
  if (/methods$|headers$/.test(key) && !/^[\w*, -]*$/.test(value)) throw new Error(`${key}=${value}: names with commas are expected`)
}
/** `*`, a list, or a regular expression between slashes, which must match the whole origin. */
function matcherOf(origins: string): (origin: string) => boolean {
  if (origins === '*') return () => true
  const [, source] = /^\/(.+)\/$/s.exec(origins) ?? []
  if (source === undefined) {
    const list = listOf(origins).map((one) => one.trim().toLowerCase().replace(/\/$/, ''))
    const wrong = list.find((one) => !/^(?:null|[a-z][a-z\d+.-]*:\/\/[^/*\s]+)$/.test(one))
    if (wrong !== undefined) throw new Error(`http.cors.allow-origin: ${wrong} is not an origin. Write http://HOST:PORT, * or /PATTERN/`)
    return (origin) => list.includes(origin.toLowerCase())
  }
  try {
    const pattern = new RegExp(`^(?:${new RegExp(source).source})$`)
    return (origin) => pattern.test(origin)
  } catch (cause) {
    throw new Error(`http.cors.allow-origin=${origins}: ${(cause as Error).message}`, { cause })
  }
}
