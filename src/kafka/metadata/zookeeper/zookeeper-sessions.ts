/** Sessions with ZooKeeper: a new one replaces an expired one, and operations are repeated after a lost connection. */
import type { Host, Logger } from '../../../host/host.ts'
import type { ClientSecurity } from '../../../security/client-security.ts'
import { ZooKeeperClient, type Acl } from '../../../zookeeper/client/client.ts'
import { isZooKeeperError, type ZooKeeperError } from '../../../zookeeper/client/errors.ts'
import { requestSizeMax } from './znode-json.ts'

export interface ZooKeeperSessionOptions {
  /** `zookeeper.connect` */
  readonly connect: string
  /** `zookeeper.session.timeout.ms` */
  readonly sessionTimeoutMs: number
  /** `zookeeper.connection.timeout.ms`; default: the session timeout. */
  readonly connectionTimeoutMs?: number
  /** `zookeeper.max.in.flight.requests` */
  readonly inFlightMax?: number
  /** TLS and login. */
  readonly security?: ClientSecurity
  /** The ACLs of new znodes. Default: everyone may do everything. */
  readonly aclOf?: (path: string) => readonly Acl[]
}

/** Called when the session changes. Each call is awaited before the next one. */
interface SessionFollower {
  /** The session has expired, and its ephemeral znodes and watches are gone. */
  expired?(): void | Promise<void>
  /** There is a new session. */
  renewed?(): void | Promise<void>
}

const retryMs = 500

export class ZooKeeperSessions {
  readonly #host: Host
  readonly #options: ZooKeeperSessionOptions
  readonly #log: Logger
  readonly #followers: SessionFollower[] = []
  #client: ZooKeeperClient
  #closed = false
  /** Set while there is no session. Resolves with the next one. */
  #renewing: Promise<void> | undefined

  private constructor(host: Host, options: ZooKeeperSessionOptions, client: ZooKeeperClient) {
    this.#host = host
    this.#options = options
    this.#log = host.logger.named('kafka.metadata')
    this.#client = client
    this.#follow(client)
  }

  /** Creates the chroot if it is missing. Rejects when no server grants a session within the connection timeout. */
  static async open(host: Host, options: ZooKeeperSessionOptions): Promise<ZooKeeperSessions> {
    return new ZooKeeperSessions(host, options, await connect(host, options))
  }

  /** The current client. Its session may have just ended. */
  get client(): ZooKeeperClient {
    return this.#client
  }
  get sessionId(): bigint {
    return this.#client.session.id
  }
  get closed(): boolean {
    return this.#closed
  }
  /** Adds a follower. Followers are called in the order in which they were added. */
  follow(follower: SessionFollower): void {
    this.#followers.push(follower)
  }

  /**
   * Runs `operation` and repeats it after a lost connection. The result of a write is unknown then: `attempt` is above 0 for a repetition,
   * so that the operation can recognize its own earlier effect.
   */
  async run<T>(operation: (client: ZooKeeperClient, attempt: number) => Promise<T>): Promise<T> {
    for (let attempt = 0; ; attempt++) {
      const client = this.#client
      try {
        return await operation(client, attempt)
      } catch (error) {
        if (this.#closed) throw error
        if (isZooKeeperError(error, 'connectionLoss')) {
          await client.connected().catch(() => undefined)
        } else if (isZooKeeperError(error, 'sessionExpired')) {
          // The client knows that the session has expired before `#renew` has begun. Wait for the new session.
          await this.#renewing
          if (this.#client === client) await this.#host.timers.sleep(1)
        } else throw error
      }
    }
  }

  /** Ends the session, which deletes its ephemeral znodes at once. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#client.close()
  }
  /** Drops the connection without ending the session, like a crash. */
  abandon(): void {
    this.#closed = true
    this.#client.abandon()
  }

  #follow(client: ZooKeeperClient): void {
    client.onState((event) => {
      if (this.#closed || this.#client !== client) return
      if (event === 'disconnected') this.#log.warn('the connection to ZooKeeper was lost', { connect: this.#options.connect })
      if (event === 'connected') this.#log.info('connected to ZooKeeper again', { session: hex(client.session.id) })
      if (event === 'authFailed') this.#log.error('ZooKeeper has refused the credentials', { connect: this.#options.connect })
      if (event === 'expired') this.#renewing ??= this.#renew().finally(() => (this.#renewing = undefined))
    })
  }
  async #renew(): Promise<void> {
    this.#log.warn('the ZooKeeper session has expired; opening a new one', { session: hex(this.#client.session.id) })
    for (const follower of this.#followers) await this.#notify('expired', follower)
    while (!this.#closed) {
      try {
        const client = await connect(this.#host, this.#options)
        if (this.#closed) return await client.close()
        this.#client = client
        this.#follow(client)
        break
      } catch (error) {
        this.#log.warn('no new ZooKeeper session yet; trying again', { error })
        await this.#host.timers.sleep(retryMs)
      }
    }
    if (this.#closed) return
    this.#log.info('opened a new ZooKeeper session', { session: hex(this.#client.session.id) })
    // Not awaited, because the followers' own operations wait for `#renewing`.
    void this.#notifyRenewed(this.#client)
  }
  async #notifyRenewed(client: ZooKeeperClient): Promise<void> {
    for (const follower of this.#followers) {
      if (this.#client !== client || this.#closed) return
      // A broker that cannot register again must not become controller.
      if (!(await this.#notify('renewed', follower))) return
    }
  }
  async #notify(step: 'expired' | 'renewed', follower: SessionFollower): Promise<boolean> {
    try {
      await follower[step]?.()
      return true
    } catch (error) {
      if (!this.#closed)
        this.#log.error(
          step === 'expired'
            ? 'an activity of the expired session could not be ended'
            : 'the broker could not go on with the new session: restart it',
          { error },
        )
      return false
    }
  }
}

async function connect(
  host: Host,
  { connect: text, sessionTimeoutMs, connectionTimeoutMs, inFlightMax, security, aclOf }: ZooKeeperSessionOptions,
): Promise<ZooKeeperClient> {
  const client = await ZooKeeperClient.connect(host, {
    connect: text,
    sessionTimeoutMs,
    connectTimeoutMs: connectionTimeoutMs,
    inFlightMax,
    security,
    aclOf,
    requestSizeMax,
  })
  if (client.chroot !== '') await makeChroot(host, text, client.chroot, { sessionTimeoutMs, security, aclOf })
  return client
}
/** Creates the chroot in a short session of its own, because the normal session cannot reach it. */
async function makeChroot(
  host: Host,
  text: string,
  chroot: string,
  options: Pick<ZooKeeperSessionOptions, 'sessionTimeoutMs' | 'security' | 'aclOf'>,
): Promise<void> {
  const outside = await ZooKeeperClient.connect(host, { connect: text.slice(0, text.indexOf('/')), ...options })
  try {
    await makePath(outside, chroot)
  } finally {
    await outside.close()
  }
}
/** Creates a persistent znode without data, and its missing parents. Existing ones stay. */
export async function makePath(client: ZooKeeperClient, path: string): Promise<void> {
  try {
    await client.create(path)
  } catch (error) {
    if (isZooKeeperError(error, 'nodeExists')) return
    const above = path.slice(0, path.lastIndexOf('/'))
    if (!isZooKeeperError(error, 'noNode') || above === '') throw error
    await makePath(client, above)
    await makePath(client, path)
  }
}
const hex = (id: bigint): string => `0x${BigInt.asUintN(64, id).toString(16)}`

/** For `catch`: these errors of ZooKeeper give undefined. */
export function ignore(...names: Parameters<ZooKeeperError['is']>[0][]): (error: unknown) => undefined {
  return (error) => {
    if (isZooKeeperError(error, ...names)) return undefined
    throw error
  }
}
