/**
 * Keeps foreign web pages away from HTTP ports. A page can make its browser send requests to any address, also to loopback. It can also let
 * its own name point to this machine (DNS rebinding), and then read the responses. Other programs are not affected.
 */
import { isIP } from 'node:net'
import { isLoopback } from './addresses.ts'
import type { Clock, Network } from './host.ts'
import type { BrowserRules } from './http.ts'
import { Seldom } from './seldom.ts'

/** Names are in lower case. */
type Headers = Readonly<Record<string, string | undefined>>

interface Ends {
  readonly localAddress?: string | undefined
  readonly remoteAddress?: string | undefined
}

/** Browsers send `Origin` and `Sec-Fetch-Site` only with some requests, and none of them with a GET after DNS rebinding. */
export function isBrowser(headers: Headers): boolean {
  if (headers['origin'] !== undefined || headers['sec-fetch-site'] !== undefined) return true
  if (/^Mozilla\/(?!.*(?:PowerShell|compatible;))/.test(headers['user-agent'] ?? '')) return true
  // A page may change the user agent, but cannot remove its languages. The `fetch` of Node and Deno sends those, too, but with headers that
  // a browser only sends together with `Sec-Fetch-Site`, and that a page cannot set.
  const isRuntime = headers['sec-fetch-mode'] !== undefined || /\bbr\b/.test(headers['accept-encoding'] ?? '')
  return headers['accept-language'] !== undefined && !isRuntime
}

/** `name:port`, `[::1]:port` or a URL, as a name in lower case. */
const hostNameOf = (text: string): string =>
  text
    .toLowerCase()
    .replace(/^[a-z][a-z\d+.-]*:\/\/|\/.*$/gs, '')
    .replace(/^\[(.*)\](?::\d*)?$|^([^:]*):\d*$/s, '$1$2')
    .replace(/\.$/, '')

export class BrowserGuard {
  readonly #rules: BrowserRules
  readonly #own: readonly string[]
  readonly #allowed: readonly string[]
  readonly #seldom: Seldom

  /** `listenHost`: the address or name that the port was opened for. */
  constructor(clock: Clock, network: Pick<Network, 'hostName' | 'allowedHosts'>, listenHost: string | undefined, rules: BrowserRules = {}) {
    this.#rules = rules
    this.#own = ['localhost', network.hostName(), listenHost || 'localhost'].map(hostNameOf)
    this.#allowed = (network.allowedHosts?.() ?? []).map(hostNameOf)
    this.#seldom = new Seldom(clock)
  }

  /** The text for status 403, or undefined if the request may pass. */
  refusal(method: string, headers: Headers, ends: Ends): string | undefined {
    if (!this.#rules.isForBrowsers && !isBrowser(headers)) return undefined
    const because = this.#foreignName(headers, ends) ?? this.#foreignPage(method, headers)
    const due = because !== undefined && this.#seldom.due('')
    if (due) this.#rules.logger?.warn("a browser's request was refused", { because, ...due })
    return because
  }

  #foreignName({ host }: Headers, { localAddress = '', remoteAddress }: Ends): string | undefined {
    // Other machines know this one under names that it cannot guess, unless the user has listed them.
    const isLocal = isLoopback(localAddress) || localAddress === remoteAddress
    if (host === undefined || (!isLocal && this.#allowed.length === 0)) return undefined
    const name = hostNameOf(host)
    if (isIP(name) !== 0 || name.endsWith('.localhost') || this.#own.includes(name) || this.#isAllowed(name)) return undefined
    return `This port does not answer browsers under the name ${name}. Use localhost or an IP address, or add the name to OTTLA_ALLOWED_HOSTS`
  }
  #isAllowed(name: string): boolean {
    return this.#allowed.some((one) => one === name || (one.startsWith('*.') && name.endsWith(one.slice(1))))
  }

  #foreignPage(method: string, headers: Headers): string | undefined {
    const { origin, host = '', referer } = headers
    const site = headers['sec-fetch-site']
    // This also holds behind a proxy that changes `Host`.
    if (site === 'same-origin' || (site === 'none' && origin === undefined)) return undefined
    const { allowsOrigin, changesOnGet = false, remedy } = this.#rules
    // Browsers send `Sec-Fetch-*` only over HTTPS and to loopback, and `Origin` not for images, scripts and links.
    const isLink = site === undefined ? headers['upgrade-insecure-requests'] !== undefined : headers['sec-fetch-dest'] === 'document'
    const page = origin ?? /^[^/]+\/\/[^/]+/.exec(referer ?? '')?.[0]
    if (origin === undefined && isLink && method === 'GET' && !changesOnGet) return undefined
    if (site === undefined && (page === undefined ? isLink || !changesOnGet || method !== 'GET' : this.#isOwn(page, host))) return undefined
    if (allowsOrigin?.(page ?? 'null')) return undefined
    return `This port does not answer requests of ${page === undefined ? 'other pages' : `the page ${page}`}${remedy ? `. ${remedy}` : ''}`
  }
  #isOwn(page: string, host: string): boolean {
    if (page.toLowerCase().replace(/^https?:\/\//, '') === host.toLowerCase()) return true
    // A proxy may put its own target into `Host`, or leave out the port.
    const name = hostNameOf(page)
    return /^https?:/.test(page) && this.#isAllowed(name) && (name !== hostNameOf(host) || !/:\d+$/.test(host))
  }
}
