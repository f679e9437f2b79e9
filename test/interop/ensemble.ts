/** Ensembles of Apache's and Ottla's servers: starts, inspects and compares them. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { nodeHost } from '../../src/host/node.ts'
import { silentLogger } from '../../src/host/logger.ts'
import { ZooKeeperClient } from '../../src/zookeeper/client/client.ts'
import { isZooKeeperError } from '../../src/zookeeper/client/errors.ts'
import type { Network } from './network.ts'
import { freePort } from '../free-port.ts'
import { until } from './process.ts'
import { fourLetterWord, zookeeperServer, type ApacheRelease, type Maker, type Server, type ServerOptions } from './target.ts'

const host = nodeHost({ logger: silentLogger })

/** Ottla's server, or a release of Apache's. */
export type Make = 'ottla' | ApacheRelease
export const makerOf = (make: Make): { maker: Maker; release?: ApacheRelease } =>
  make === 'ottla' ? { maker: 'ottla' } : { maker: 'apache', release: make }
/** `TARGET=apache` uses Apache's servers in tests of three equal servers. */
export const targetMake: Make = process.env.TARGET === 'apache' ? 'apache' : 'ottla'

export interface EnsembleOptions {
  /** Additional lines for every configuration file. */
  readonly config?: Record<string, string | number | boolean>
  /** Environment variables for every server. */
  readonly env?: Record<string, string>
  /** The ids of observers. */
  readonly observers?: readonly number[]
  /** The servers have network namespaces of their own, and can be cut off from each other. */
  readonly network?: Network
  readonly directories?: readonly (string | undefined)[]
  /** The session timeout of `connect`, at most a minute; default 20 s. */
  readonly sessionTimeoutMs?: number
}

export class Ensemble {
  readonly servers: Server[] = []
  readonly #clients: ZooKeeperClient[] = []
  readonly #options: ServerOptions[] = []
  readonly #sessionTimeoutMs: number

  private constructor(sessionTimeoutMs: number) {
    this.#sessionTimeoutMs = sessionTimeoutMs
  }

  /** Prepares servers 1 to n on folders of their own, and does not start them. */
  static async prepare(
    makes: readonly Make[],
    { config, env, observers = [], network, directories = [], sessionTimeoutMs = 20_000 }: EnsembleOptions = {},
  ): Promise<Ensemble> {
    const ensemble = new Ensemble(sessionTimeoutMs)
    const lines: Record<string, string | number | boolean> = {
      initLimit: 60,
      syncLimit: 20,
      preAllocSize: 64,
      extendedTypesEnabled: false,
      ...config,
    }
    for (const at of makes.keys()) {
      const address = network?.hosts[at] ?? '127.0.0.1'
      lines[`server.${at + 1}`] = `${address}:${await freePort()}:${await freePort()}${observers.includes(at + 1) ? ':observer' : ''}`
    }
    for (const [at, make] of makes.entries()) {
      const options: ServerOptions = {
        config: { ...lines, ...(observers.includes(at + 1) && { peerType: 'observer' }) },
        ...(env && { env }),
        ...(network && { host: network.hosts[at], within: network.within(at) }),
        ...(directories[at] !== undefined && { directory: directories[at] }),
      }
      const server = await zookeeperServer({ ...options, ...makerOf(make) })
      writeFileSync(join(server.dataDirectory, 'myid'), `${at + 1}\n`)
      ensemble.servers.push(server)
      ensemble.#options.push(options)
    }
    return ensemble
  }
  static async start(makes: readonly Make[], options?: EnsembleOptions): Promise<Ensemble> {
    const ensemble = await Ensemble.prepare(makes, options)
    try {
      await Promise.all(ensemble.servers.map((server) => server.start()))
    } catch (error) {
      await ensemble.dispose()
      throw error
    }
    return ensemble
  }

  get addresses(): string[] {
    return this.servers.map(({ address }) => address)
  }
  /**
   * Replaces the stopped server at this place by Apache's or Ottla's, or by one with additional settings, on the same folder and port. Does
   * not start it.
   */
  async replace(at: number, make: Make, config: ServerOptions['config'] = {}): Promise<Server> {
    const old = this.servers[at]
    const options = { ...this.#options[at], ...makerOf(make), directory: old.directory, port: old.port }
    return (this.servers[at] = await zookeeperServer({ ...options, config: { ...options.config, ...config } }))
  }
  /** Opens a session of Ottla's client at these servers, by default at all. */
  async connect(...to: Server[]): Promise<ZooKeeperClient> {
    const at = to.length > 0 ? to : this.servers
    const client = await ZooKeeperClient.connect(host, {
      connect: at.map(({ address }) => address).join(','),
      sessionTimeoutMs: this.#sessionTimeoutMs,
      connectTimeoutMs: 120_000,
    })
    this.#clients.push(client)
    return client
  }
  async leader(): Promise<Server> {
    return until(
      'a leader',
      async () => {
        for (const server of this.servers) if ((await modeOf(server)) === 'leader') return server
        return undefined
      },
      60_000,
    )
  }
  /**
   * Makes one of the first three servers, which are all voters, the leader: of the two remaining servers only this one has the last write.
   * `write` must succeed while any two servers run.
   */
  async leads(at: number, write: () => Promise<unknown>): Promise<void> {
    const [now, wanted] = [await this.leader(), this.servers[at]]
    if (now === wanted) return
    const third = this.servers.slice(0, 3).find((server) => server !== now && server !== wanted)!
    await third.kill()
    await write()
    await now.kill()
    await third.start()
    await until('the best history leads', async () => (await modeOf(wanted)) === 'leader')
    await now.start()
    await this.allServe()
  }
  /** Waits until every running server serves clients. */
  async allServe(): Promise<void> {
    await until('all serve', async () =>
      (await Promise.all(this.servers.filter(({ running }) => running).map(modeOf))).every((mode) => /leader|follower|observer/.test(mode)),
    )
  }
  /** Waits until every running server has applied all earlier transactions. It writes nothing itself. */
  async caughtUp(): Promise<void> {
    const clients = await Promise.all(this.servers.filter(({ running }) => running).map((server) => this.connect(server)))
    await Promise.all(clients.map((client) => patiently(client, () => client.sync('/'))))
  }
  /** Checks that every server has the same tree, including zxids and times. If a connection breaks, the server is read again. */
  async agreed(): Promise<void> {
    const trees = await Promise.all(
      this.servers.map((server) =>
        until(`the whole tree of ${server.address}`, async () => {
          const client = await this.connect(server).catch(() => undefined)
          const tree =
            client &&
            (await client
              .sync('/')
              .then(() => contents(client))
              .catch(onLoss(undefined)))
          await client?.close()
          return tree
        }),
      ),
    )
    for (const tree of trees.slice(1)) expect(tree).toEqual(trees[0])
  }
  async dispose(): Promise<void> {
    for (const client of this.#clients.splice(0)) client.abandon()
    for (const server of this.servers) {
      await server.dispose()
      // A replaced server uses the folder of the first one, and must not remove it.
      spawnSync('rm', ['-rf', server.directory])
    }
  }
}

/** A client's server may stop or have no quorum at any time. The result is then this one; other errors are thrown. */
function onLoss<T>(answer: T): (error: unknown) => T {
  return (error) => {
    if (isZooKeeperError(error, 'connectionLoss', 'sessionExpired')) return answer
    throw error
  }
}
/** Repeats a request until it succeeds, on connections that may break. Only for requests that may be repeated. */
export async function patiently<T>(client: ZooKeeperClient, ask: () => Promise<T>): Promise<T> {
  const { answer } = await until('an answer of ZooKeeper', () =>
    client
      .connected(60_000)
      .then(ask)
      .then((answer) => ({ answer }))
      .catch(onLoss(undefined)),
  )
  return answer
}
/** Creates a znode, even if the connection breaks after the creation. */
export async function made(
  client: ZooKeeperClient,
  path: string,
  data = '',
  mode: 'persistent' | 'ephemeral' = 'persistent',
): Promise<void> {
  await patiently(client, () =>
    client.create(path, data, { mode }).catch((error: unknown) => {
      if (!isZooKeeperError(error, 'nodeExists')) throw error
    }),
  )
}
/** Suspends a server's process. Returns when all of its threads have stopped, which takes time on a busy machine. */
export async function freeze(server: Server): Promise<void> {
  process.kill(-server.pid!, 'SIGSTOP')
  await until(`${server.address} stands still`, () =>
    spawnSync('ps', ['-o', 'stat=', '-p', String(server.pid)], { encoding: 'utf8' }).stdout.startsWith('T'),
  )
}
export function thaw(server: Server): void {
  process.kill(-server.pid!, 'SIGCONT')
}
export async function modeOf(server: Server): Promise<string> {
  return /Mode: (\w+)/.exec(await fourLetterWord(server, 'srvr'))?.[1] ?? 'none'
}
/** All znodes below a path in order, with everything that must be equal on all servers. */
async function contents(client: ZooKeeperClient, path = '/'): Promise<string[]> {
  const found: string[] = []
  const names = (await client.getChildren(path)).children.toSorted().filter((name) => path !== '/' || name !== 'zookeeper')
  const children = await Promise.all(
    names.map(async (name) => {
      const child = path === '/' ? `/${name}` : `${path}/${name}`
      return { child, ...(await client.getData(child)) }
    }),
  )
  for (const { child, data, stat } of children) {
    found.push(
      `${child} ${data?.toString()} ${stat.czxid} ${stat.mzxid} ${stat.pzxid} ${stat.mtime} ${stat.version} ${stat.cversion} ${stat.ephemeralOwner}`,
    )
    if (stat.numChildren > 0) found.push(...(await contents(client, child)))
  }
  return found
}
