/** The host interfaces on Node. */
import { randomBytes, randomInt } from 'node:crypto'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Disk, Host, Logger, Random } from './host.ts'
import type { HttpClient, HttpListener } from './http.ts'
import { consoleLogger } from './logger.ts'
import { nodeDisk } from './node-disk.ts'
import { nodeNetwork } from './node-network.ts'
import { clock, timers } from './node-time.ts'

const random: Random = {
  bytes: (size) => randomBytes(size),
  below: (below) => (below <= 1 ? 0 : randomInt(below)),
}

/** Loaded with the first request, because most programs send none. */
function lateHttpClient(): HttpClient {
  let client: Promise<HttpClient> | undefined
  return {
    ask: async (request) => (await (client ??= import('./node-http.ts').then(({ nodeHttpClient }) => nodeHttpClient()))).ask(request),
    close: () => void client?.then((opened) => opened.close()),
  }
}

/** Loaded with the first port, because a broker has none by default. */
const httpListener: HttpListener = {
  listen: async (at, answer) => (await import('./node-http-server.ts')).nodeHttpListener().listen(at, answer),
}

/** The real host. Tests pass a logger of their own. */
export function nodeHost({ logger = consoleLogger({ clock }) }: { logger?: Logger } = {}): Host {
  return { clock, timers, random, disk: nodeDisk, network: nodeNetwork, http: lateHttpClient(), httpListener, logger }
}

/** What the config providers of this process read. */
export const nodeSources = (): { disk: Disk; environment: Readonly<Record<string, string | undefined>> } => ({
  disk: nodeDisk,
  environment: process.env,
})

/** Creates an empty folder in the system's temporary directory. */
export function temporaryDirectory(prefix: string): Promise<string> {
  return mkdtemp(join(tmpdir(), prefix))
}
