/** The thread that handles the console's requests, so that they do not block the event loop of the broker. */
import { parentPort, workerData } from 'node:worker_threads'
import { Console, type Cluster } from '../console/console.ts'
import type { Servers } from '../console/clients.ts'
import type { User } from '../console/logins.ts'
import { Pages } from '../console/pages.ts'
import type { HttpCall, HttpReply } from '../host/http.ts'
import { silentLogger } from '../host/logger.ts'
import { nodeHttpClient } from '../host/node-http.ts'
import { nodeHost } from '../host/node.ts'
import { clientSecurity } from '../program/client-security.ts'
import { packagePath, packageVersion } from '../program/package.ts'
import { zooKeeperLogin, zooKeeperSecurity } from '../program/zookeeper-security.ts'

/** Functions cannot be sent to a thread, so it reads the settings of the clients itself. */
export type ConsoleServers = Omit<Servers, 'security' | 'zookeeperSecurity'> & {
  readonly clientProperties?: ReadonlyMap<string, string>
  /** A JAAS file with the login at ZooKeeper. Default: the one that the environment names. */
  readonly zookeeperLogins?: string
}
/** The options of the thread. */
export interface ConsoleSettings {
  readonly clusters: readonly Cluster<ConsoleServers>[]
  readonly users: readonly User[]
  readonly isReadOnly: boolean
  /** The same for all threads of one start, so that open pages keep working with a new thread. */
  readonly token: string
}
interface Question {
  readonly id: number
  readonly call: HttpCall
}
export interface Answered {
  readonly id: number
  readonly reply: HttpReply
}

const host = nodeHost({ logger: silentLogger })
const settings = workerData as ConsoleSettings
const console = new Console({
  ...settings,
  clusters: settings.clusters.map(({ name, servers: { clientProperties = new Map(), zookeeperLogins, ...servers } }) => ({
    name,
    servers: {
      ...servers,
      security: clientSecurity(clientProperties, host),
      ...(servers.zookeeper !== undefined && {
        zookeeperSecurity: zookeeperLogins === undefined ? zooKeeperSecurity(host) : zooKeeperLogin(host, zookeeperLogins),
      }),
    },
  })),
  host,
  http: nodeHttpClient(),
  version: packageVersion(),
  pages: new Pages(host.disk, packagePath('dist/web')),
})
parentPort!.on('message', ({ id, call }: Question) => {
  // Messages between threads turn a Buffer into a plain array of bytes.
  void console.answer({ ...call, body: Buffer.from(call.body) }).then((reply) => parentPort!.postMessage({ id, reply } satisfies Answered))
})
