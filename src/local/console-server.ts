/** Listens for the console's pages. The thread that handles their requests only exists while a page is open. */
import { randomBytes } from 'node:crypto'
import { Worker } from 'node:worker_threads'
import type { Cluster } from '../console/console.ts'
import type { User } from '../console/logins.ts'
import { isLoopback } from '../host/addresses.ts'
import type { HttpCall, HttpReply, HttpServer } from '../host/http.ts'
import { nodeHttpListener } from '../host/node-http-server.ts'
import { UsageError } from '../program/usage-error.ts'
import type { Answered, ConsoleServers, ConsoleSettings } from './console-thread.ts'

interface ConsoleOptions {
  readonly clusters: readonly Cluster<ConsoleServers>[]
  readonly users?: readonly User[]
  /** PEM texts, for HTTPS. */
  readonly tls?: { readonly certificate: string; readonly key: string }
  /** Undefined for 5601, or the next free port after it. */
  readonly port: number | undefined
  /** The address to listen on; default: loopback. */
  readonly host: string | undefined
  readonly isReadOnly: boolean
}
export interface RunningConsole {
  readonly url: string
  /** The address that it listens on. */
  readonly address: string
  stop(): Promise<void>
}

/** Kibana's port. */
const firstPort = 5601
const portsTried = 100
const idleMs = 120_000
/** A message of 100 MB may be produced, as text in JSON. */
const bodyBytesMax = 220 * 1024 * 1024

const clientsWithoutCertificate = {
  trusted: undefined,
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.3',
  clientCertificate: 'none',
  checksName: false,
} as const

class ConsoleThread {
  readonly #settings: ConsoleSettings
  readonly #waiting = new Map<number, (reply: HttpReply) => void>()
  #worker: Worker | undefined
  #idle: NodeJS.Timeout | undefined
  #lastId = 0

  constructor(settings: ConsoleSettings) {
    this.#settings = settings
  }
  answer(call: HttpCall): Promise<HttpReply> {
    clearTimeout(this.#idle)
    return new Promise((done) => {
      const id = ++this.#lastId
      this.#waiting.set(id, done)
      this.#open().postMessage({ id, call })
    })
  }
  #open(): Worker {
    if (this.#worker) return this.#worker
    const worker = new Worker(new URL('./console-thread.js', import.meta.url), { workerData: this.#settings })
    worker.on('message', ({ id, reply }: Answered) => {
      this.#waiting.get(id)?.(reply)
      this.#waiting.delete(id)
      if (this.#waiting.size > 0) return
      clearTimeout(this.#idle)
      this.#idle = setTimeout(() => void this.close(), idleMs)
      this.#idle.unref()
    })
    worker.on('error', (error) => process.stderr.write(`The console failed and starts again with the next request: ${error.stack}\n`))
    worker.on('exit', () => {
      if (this.#worker !== worker) return
      this.#worker = undefined
      const failed = { status: 500, headers: { 'content-type': 'application/json' }, body: '{"error":"The console has failed. Try again"}' }
      for (const done of this.#waiting.values()) done(failed)
      this.#waiting.clear()
    })
    return (this.#worker = worker)
  }
  async close(): Promise<void> {
    clearTimeout(this.#idle)
    await this.#worker?.terminate()
  }
}

export async function startConsole({
  clusters,
  users = [],
  tls,
  port,
  host = '127.0.0.1',
  isReadOnly,
}: ConsoleOptions): Promise<RunningConsole> {
  const thread = new ConsoleThread({ clusters, users, isReadOnly, token: randomBytes(24).toString('base64url') })
  const listener = nodeHttpListener()
  const options = tls && { ...clientsWithoutCertificate, key: tls.key, chain: tls.certificate }
  // A page that is taken for another program could read the token and change everything.
  const browsers = { isForBrowsers: isLoopback(host), remedy: "Behind a proxy, add the proxy's name to OTTLA_ALLOWED_HOSTS" }
  const at = { host: host === '' ? undefined : host, bodyBytesMax, browsers, tls: options && { options, refused: () => {} } }
  const listen = (on: number): Promise<HttpServer> => listener.listen({ ...at, port: on }, (call) => thread.answer(call))
  let server: HttpServer | undefined
  for (let tries = 0; !server; tries++)
    try {
      server = await listen(port ?? firstPort + tries)
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (port !== undefined || code !== 'EADDRINUSE' || tries === portsTried)
        throw new UsageError(
          `The console cannot listen on ${host}:${port ?? firstPort + tries}: ${message}. Choose another port with --console-port (0: any free one)`,
        )
    }
  const shown = isLoopback(host) ? 'localhost' : host === '' ? 'localhost' : host.includes(':') ? `[${host}]` : host
  return {
    url: `${tls ? 'https' : 'http'}://${shown}:${server.port}`,
    address: server.host,
    stop: async () => {
      await Promise.all([server.close(), thread.close()])
    },
  }
}
