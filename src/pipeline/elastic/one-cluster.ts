/**
 * Keeps a client with several addresses on one cluster. Servers that are not one cluster would each get a part of the documents. The first
 * cluster that answers is chosen, and the choice is stored in `clusters/<hash of the addresses>.json` in the data folder:
 *
 *     { "version": 1, "uuid": "<cluster_uuid>", "urls": ["<the addresses that have belonged to it>"] }
 */
import { createHash } from 'node:crypto'
import { dirname, join } from 'node:path'
import type { Host } from '../../host/host.ts'
import type { HttpResponse } from '../../host/http.ts'
import { Seldom } from '../../host/seldom.ts'
import { described, ElasticError, isPassing, objectIn } from './responses.ts'

interface OneClusterOptions {
  readonly host: Pick<Host, 'clock' | 'disk' | 'logger'>
  readonly urls: readonly string[]
  /** Without a folder, the choice lasts until the program ends. */
  readonly dataDir: string | undefined
  /** Sends `GET /`. */
  readonly askAbout: (url: string) => Promise<HttpResponse>
}
interface Choice {
  readonly uuid: string
  readonly urls: readonly string[]
}
const version = 1
/** Elasticsearch's uuid while its cluster has not formed yet. */
const noUuid = '_na_'

export class OneCluster {
  readonly #options: OneClusterOptions
  readonly #path: string | undefined
  readonly #seldom: Seldom
  /** The last answer of each address. Null if it names no cluster. */
  readonly #uuids = new Map<string, string | null>()
  /** The addresses that have passed the check since their last failure. */
  readonly #admitted = new Map<string, Promise<void>>()
  #choice: Choice | undefined
  #loaded: Promise<void> | undefined
  #saved: Promise<void> = Promise.resolve()
  #hasLookedAround = false

  constructor(options: OneClusterOptions) {
    const { urls, dataDir, host } = options
    const name = createHash('sha256').update(urls.toSorted().join(' ')).digest('hex').slice(0, 16)
    this.#options = options
    this.#path = dataDir === undefined ? undefined : join(dataDir, 'clusters', `${name}.json`)
    this.#seldom = new Seldom(host.clock)
  }
  /** Rejects if the address does not answer, or belongs to another cluster. */
  admit(url: string): Promise<void> {
    let admitted = this.#admitted.get(url)
    if (!admitted) this.#admitted.set(url, (admitted = this.#check(url)))
    return admitted
  }
  /** After a failure, another server may have taken the address. */
  doubt(url: string): void {
    this.#admitted.delete(url)
  }

  async #check(url: string): Promise<void> {
    await (this.#loaded ??= this.#load())
    const uuid = await this.#uuidOf(url)
    if (uuid === null && !this.#choice) {
      const others = await Promise.all(this.#others(url).map((other) => this.#uuidOf(other).catch(() => null)))
      if (others.some((other) => other !== null)) throw new ElasticError(`${url} is not used, because it does not name its cluster`)
    }
    const choice = this.#choice
    if (uuid === null && (!choice || choice.urls.includes(url))) {
      this.#warn('a search server does not name its cluster, so documents may be split between the hosts. Allow GET /', { host: url })
      return
    }
    const isReplaced = choice?.urls.every((known) => (this.#uuids.get(known) ?? choice.uuid) !== choice.uuid) ?? false
    if (uuid === null || (choice && choice.uuid !== uuid && !isReplaced)) {
      this.#warnOfStranger(url)
      throw new ElasticError(`${url} is not used, because it does not belong to the cluster of ${choice!.urls.join(', ')}`)
    }
    if (choice && choice.uuid !== uuid)
      this.#warn('no host belongs to the earlier cluster any more; documents go to a new one', { host: url, was: choice.uuid, now: uuid })
    await this.#choose(uuid, url)
    if (!this.#hasLookedAround) this.#lookAround(url)
  }
  async #uuidOf(url: string): Promise<string | null> {
    const response = await this.#options.askAbout(url)
    const uuid = objectIn<{ cluster_uuid: unknown }>(response)?.cluster_uuid
    if (isPassing(response.status)) throw new ElasticError(`${url}: ${described(response)}`)
    if (uuid === noUuid) throw new ElasticError(`${url} has not joined a cluster yet`)
    this.#uuids.set(url, typeof uuid === 'string' ? uuid : null)
    return this.#uuids.get(url)!
  }
  /** Names a wrong host at the start, and not only when it is needed. */
  #lookAround(chosen: string): void {
    this.#hasLookedAround = true
    for (const url of this.#others(chosen))
      this.#uuidOf(url).then(
        (uuid) => (uuid === this.#choice!.uuid ? this.#choose(uuid, url) : this.#warnOfStranger(url)),
        () => {},
      )
  }
  #others(url: string): string[] {
    return this.#options.urls.filter((other) => other !== url)
  }
  #warnOfStranger(url: string): void {
    const { uuid, urls } = this.#choice!
    this.#warn('the hosts are not one cluster; documents go to one of them, and wait while it is away. Remove the other from hosts', {
      used: urls.join(','),
      usedClusterUuid: uuid,
      other: url,
      otherClusterUuid: this.#uuids.get(url) ?? 'unknown',
    })
  }
  #warn(event: string, facts: Record<string, string>): void {
    if (this.#seldom.due(`${event} ${Object.values(facts).join()}`)) this.#options.host.logger.warn(event, facts)
  }

  async #load(): Promise<void> {
    const { disk, logger } = this.#options.host
    if (this.#path === undefined) return
    try {
      const stored = JSON.parse(String(await disk.readFile(this.#path))) as Choice & { version: number }
      if (stored.version !== version) throw new Error(`it has version ${stored.version}, and this program reads version ${version}`)
      if (typeof stored.uuid !== 'string' || !Array.isArray(stored.urls)) throw new Error('it names no cluster')
      this.#choice = { uuid: stored.uuid, urls: stored.urls }
    } catch (error) {
      const { code, message: because } = error as NodeJS.ErrnoException
      if (code !== 'ENOENT')
        logger.warn('the cluster of the last run is unknown; using the first that answers', { path: this.#path, because })
    }
  }
  /** Resolves when the choice is on disk, so that a restart cannot choose another cluster. */
  #choose(uuid: string, url: string): Promise<void> {
    const known = this.#choice?.uuid === uuid ? this.#choice.urls : []
    if (known.includes(url)) return this.#saved
    const choice = (this.#choice = { uuid, urls: [...known, url] })
    const { disk, logger } = this.#options.host
    const path = this.#path
    if (path === undefined) return this.#saved
    return (this.#saved = this.#saved.then(async () => {
      try {
        await disk.makeDirectory(dirname(path))
        await disk.replaceFile(path, `${JSON.stringify({ version, ...choice })}\n`)
      } catch (error) {
        logger.warn('the chosen cluster cannot be saved; the next start chooses again', { path, because: (error as Error).message })
      }
    }))
  }
}
