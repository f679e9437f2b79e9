/** Runs the whole search server in the thread of `ottla up --search-port`. */
import { parentPort, workerData } from 'node:worker_threads'
import { consoleLogger } from '../host/logger.ts'
import { nodeHttpListener } from '../host/node-http-server.ts'
import { nodeHost } from '../host/node.ts'
import { Cors } from '../search/api/cors.ts'
import { bodyBytesMax, SearchApi } from '../search/api/server.ts'
import { applyPolicies } from '../search/indices/lifecycle.ts'
import { SearchNode } from '../search/indices/node.ts'
import { nodeWatchdog } from '../host/node-watchdog.ts'

/** The interval of checks for old indices, as in Elasticsearch. */
const policiesMs = 600_000
/** The default of Elasticsearch's `index.translog.sync_interval`. */
const maintenanceMs = 5_000

/** The options of the thread. */
export interface SearchServerSettings {
  folder: string
  host: string
  port: number
  isVerbose: boolean
  /** `http.cors.*` */
  cors: Record<string, string>
}
/** The report of the thread after its start. */
export type SearchServerReport =
  | { kind: 'listening'; host: string; port: number }
  | { kind: 'failed'; code: string | undefined; message: string }

const settings = workerData as SearchServerSettings
const report = (message: SearchServerReport): void => parentPort!.postMessage(message)

async function main(): Promise<void> {
  const { clock } = nodeHost()
  const logger = consoleLogger({ clock, level: settings.isVerbose ? 'info' : 'warn' }).named('search')
  const host = nodeHost({ logger })
  const cors = new Cors(settings.cors)
  await host.disk.makeDirectory(settings.folder)
  const lock = await host.disk.lock(`${settings.folder}/.lock`)
  const node = new SearchNode({ ...host, logger, watchdog: nodeWatchdog(), folder: settings.folder })
  await node.load()
  const api = new SearchApi(node)
  const remedy = 'To allow it, start with --search-setting http.cors.enabled=true --search-setting http.cors.allow-origin=ORIGIN'
  const browsers = { allowsOrigin: cors.allowsOrigin, remedy, logger }
  const at = { host: settings.host, port: settings.port, bodyBytesMax, largeBodiesBytesMax: bodyBytesMax, browsers }
  const http = await nodeHttpListener().listen(
    at,
    cors.around((call) => api.answer(call)),
  )
  node.address = `${http.host.includes(':') ? `[${http.host}]` : http.host}:${http.port}`
  const timers = [setInterval(() => void applyPolicies(node), policiesMs), setInterval(() => void node.maintain(), maintenanceMs)]
  parentPort!.once('message', () => {
    for (const timer of timers) clearInterval(timer)
    const stopped = http.close().then(() => node.stop())
    void stopped.then(() => lock.release()).finally(() => process.exit(0))
  })
  report({ kind: 'listening', host: http.host, port: http.port })
}
main().catch((error: unknown) => {
  const { code, message } = error as NodeJS.ErrnoException
  report({ kind: 'failed', code, message })
})
