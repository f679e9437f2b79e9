/** Starts and stops the search server in its own thread, and starts it again after a failure. */
import { join, resolve } from 'node:path'
import { Worker } from 'node:worker_threads'
import type { Logger } from '../host/host.ts'
import { consoleLogger } from '../host/logger.ts'
import { nodeHost } from '../host/node.ts'
import { releaseFreeMemoryRegularly } from '../program/free-memory.ts'
import { portHolderText } from '../program/port-holder.ts'
import { UsageError } from '../program/usage-error.ts'
import { untilStopped } from '../program/until-stopped.ts'
import { packagePath } from '../program/package.ts'
import { exposureOf } from './exposure.ts'
import type { SearchServerReport, SearchServerSettings } from './search-program.ts'
import type { Surroundings, UpOptions } from './options.ts'
import type { StartedSearch } from './started.ts'

export interface RunningSearch {
  readonly url: string
  /** The address that it listens on. */
  readonly address: string
  stop(): Promise<void>
}

/** The pause before the first restart. It doubles with each further one. */
const pauseMsMin = 100
const restartsMax = 5
/** A failure after this time of service is not related to the last one, and the count begins again. */
const settledMs = 60_000

const folderOf = ({ dataDir }: UpOptions): string => join(resolve(dataDir), 'search')

interface Thread {
  readonly host: string
  readonly port: number
  /** Resolves with the reason, when the thread has ended. Its port, files and lock are free then. */
  readonly ended: Promise<string>
  stop(): Promise<void>
}

async function startThread(settings: SearchServerSettings): Promise<Thread> {
  const worker = new Worker(packagePath('dist/local/search-server.js'), { workerData: settings })
  let failure: string | undefined
  worker.on('error', (error: unknown) => (failure ??= (error instanceof Error && error.stack) || String(error)))
  const ended = new Promise<string>((done) => worker.once('exit', (code) => done(failure ?? `its thread ended with code ${code}`)))
  const report = await Promise.race([
    new Promise<SearchServerReport>((done) => worker.once('message', done)),
    ended.then((message): SearchServerReport => ({ kind: 'failed', code: undefined, message })),
  ])
  if (report.kind === 'failed') {
    await worker.terminate()
    if (report.code !== 'EADDRINUSE') throw new UsageError(`the search server cannot start: ${report.message}`)
    throw new UsageError(
      `the search server cannot listen on ${settings.host}:${settings.port}: ${portHolderText(settings.port)} listens there already. Choose another port with --search-port (0: any free one)`,
    )
  }
  const stop = async (): Promise<void> => {
    worker.postMessage('stop')
    await ended
  }
  return { host: report.host, port: report.port, ended, stop }
}

/** Replaces a thread that has ended. A write is on disk before its response leaves, so the next thread has all that was acknowledged. */
class KeptThread {
  readonly #settings: SearchServerSettings
  readonly #logger: Logger = consoleLogger({ clock: nodeHost().clock }).named('search')
  readonly #watching: Promise<void>
  #thread: Thread | undefined
  #isStopping = false

  constructor(first: Thread, settings: SearchServerSettings, restarts: number, onGivenUp: () => void) {
    this.#thread = first
    this.#settings = { ...settings, port: first.port }
    this.#watching = this.#watch(restarts, onGivenUp)
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#thread?.stop()
    await this.#watching
  }
  async #watch(restarts: number, onGivenUp: () => void): Promise<void> {
    for (let failures = 0; !this.#isStopping; failures++) {
      const { because, servedMs } = await this.#serve()
      if (this.#isStopping) return
      if (servedMs >= settledMs) failures = 0
      if (failures >= restarts) {
        const text = 'the search server failed and is not started again; its data is kept. Remove the cause, then restart Ottla'
        this.#logger.error(text, { restarts: failures, because })
        return onGivenUp()
      }
      const pauseMs = pauseMsMin * 2 ** failures
      this.#logger.error('the search server failed and is started again', { pauseMs, because })
      await new Promise((done) => setTimeout(done, pauseMs))
    }
  }
  /** Resolves when the thread has ended, or could not start. */
  async #serve(): Promise<{ because: string; servedMs: number }> {
    if (!this.#thread) {
      try {
        this.#thread = await startThread(this.#settings)
      } catch (error) {
        return { because: (error as Error).message, servedMs: 0 }
      }
      if (this.#isStopping) await this.#thread.stop()
      else this.#logger.warn('the search server answers again; scrolls and points in time are gone', { port: this.#thread.port })
    }
    const started = performance.now()
    const because = await this.#thread.ended
    this.#thread = undefined
    return { because, servedMs: performance.now() - started }
  }
}

/**
 * Undefined if `--search-port` is not given. Listens on loopback, or where `--host` says. `onGivenUp` is called when the server has failed
 * too often. The process continues without it.
 */
export async function startSearch(options: UpOptions, onGivenUp = (): void => {}): Promise<RunningSearch | undefined> {
  if (options.searchPort === undefined) return undefined
  const settings: SearchServerSettings = {
    folder: folderOf(options),
    host: options.host === '' ? '127.0.0.1' : options.host,
    port: options.searchPort,
    isVerbose: options.verbose,
    cors: options.searchSettings ?? {},
  }
  const first = await startThread(settings)
  const kept = new KeptThread(first, settings, options.restart ? restartsMax : 0, onGivenUp)
  return {
    url: `http://${first.host.includes(':') ? `[${first.host}]` : first.host}:${first.port}`,
    address: first.host,
    stop: () => kept.stop(),
  }
}

/** `ottla up --brokers 0 --zookeepers 0 --search-port N` starts only the search server. */
export async function startSearchAlone(options: UpOptions, { say }: Surroundings): Promise<StartedSearch> {
  if (options.secure) throw new UsageError('--secure protects brokers, and the search server has no logins yet. Leave it out')
  if (options.logs.length > 0)
    throw new UsageError('--logs needs a broker, which the lines go through. Leave out --brokers 0 --zookeepers 0')
  const search = await startSearch(options, () => process.exit(1))
  if (!search) throw new UsageError('--brokers 0 --zookeepers 0 starts nothing. Add --search-port N for a search server alone')
  const exposure = await exposureOf(options, [{ part: 'Search', address: search.address, hasLogin: false }])
  releaseFreeMemoryRegularly()
  untilStopped(search, { say })
  return { url: search.url, folder: folderOf(options), exposure }
}
