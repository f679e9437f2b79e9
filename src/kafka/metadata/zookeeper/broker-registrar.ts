/**
 * Keeps this broker registered: at the start, after each new session, and after a crash without waiting for the old session to expire.
 *
 * Apache's broker refuses to start while its old registration exists. This one can prove that the old session was its own: the id and the
 * password of each session are in a file (mode 0600) in a log directory, which only one process can lock. The next start takes that session
 * over, closes it and registers again. A copy of the directory proves nothing, because the file contains the identity of its directory.
 */
import type { Host, Logger, Timer } from '../../../host/host.ts'
import { ZooKeeperClient } from '../../../zookeeper/client/client.ts'
import { isZooKeeperError } from '../../../zookeeper/client/errors.ts'
import type { BrokerRegistration, Member, Registrar } from '../membership.ts'
import { encodeBroker } from './broker-znode.ts'
import type { KafkaZooKeeper } from './kafka-zookeeper.ts'
import { paths } from './znode-paths.ts'
import { ignore, type ZooKeeperSessionOptions } from './zookeeper-sessions.ts'

export const sessionFileName = 'zookeeper-session.json'
/** The delay after a failed attempt to register in the same session. */
const againMs = 1_000

/** The broker cannot be registered, because another one has its id or its address. */
export class RegistrationRefusedError extends Error {}

interface RegistrarOptions extends Member {
  readonly zookeeper: KafkaZooKeeper
  /** The options of the current session, to take over the old one. */
  readonly connection: ZooKeeperSessionOptions
}

export class BrokerRegistrar implements Registrar {
  readonly #host: Host
  readonly #log: Logger
  readonly #options: RegistrarOptions
  #epoch = -1n
  #lastSession: bigint | undefined
  /** The data in the broker's own znode, and the number of the current watch. Watches of earlier registrations are ignored. */
  #written: Buffer | undefined
  #watch = 0
  #again: Timer | undefined
  #stopped = false

  constructor(host: Host, options: RegistrarOptions) {
    this.#host = host
    this.#log = host.logger.named('kafka.metadata')
    this.#options = options
    options.zookeeper.sessions.follow({ renewed: () => this.#registerAgain() })
  }

  /** The broker epoch, which is the czxid of the broker's znode; −1 before the first registration. */
  get epoch(): bigint {
    return this.#epoch
  }
  get #file(): string | undefined {
    const { directory } = this.#options
    return directory === undefined ? undefined : `${directory}/${sessionFileName}`
  }

  /** Registers for the first time. Rejects with a RegistrationRefusedError when another broker has the id or an address. */
  async start(): Promise<bigint> {
    await this.#endOldSession()
    await this.#rememberSession()
    try {
      return await this.#register()
    } catch (error) {
      await this.stop()
      throw error
    }
  }
  /**
   * Deletes the session file. To be called before the session is closed. Without a connection the session cannot be closed, so the file
   * stays for the next start, which would otherwise have to wait until the registration expires.
   */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#again?.cancel()
    if (this.#file !== undefined && this.#options.zookeeper.sessions.client.state === 'connected') await this.#host.disk.remove(this.#file)
  }
  /** Writes the registration again, because advertised addresses have changed. */
  async update(): Promise<void> {
    const registration = this.#options.registration()
    const data = this.#encoded(registration)
    await this.#options.zookeeper.run((zk) => zk.setData(paths.broker(registration.id), data))
  }
  /** Encodes the registration and remembers it as the content of the znode. */
  #encoded(registration: Omit<BrokerRegistration, 'timestampMs'>): Buffer {
    return (this.#written = encodeBroker({ ...registration, timestampMs: this.#host.clock.now() }))
  }

  async #registerAgain(): Promise<void> {
    await this.#rememberSession()
    await this.#register()
    this.#log.info('registered again', { broker: this.#options.registration().id, epoch: this.#epoch })
  }

  /**
   * Watches the broker's own znode. While the session lasts, only another program can change or delete it. A broker without a registration
   * gets no requests and would not notice.
   */
  async #lookAfter(watch: number, session: bigint): Promise<void> {
    const { zookeeper } = this.#options
    const isEnded = (): boolean => this.#stopped || zookeeper.sessions.sessionId !== session
    const isOver = (): boolean => isEnded() || watch !== this.#watch
    if (isOver()) return
    const { id } = this.#options.registration()
    const path = paths.broker(id)
    try {
      const node = await zookeeper.dataOf(path, () => void this.#lookAfter(watch, session))
      if (isOver()) return
      if (!node) {
        this.#log.error('another program has deleted the registration of this broker; registering again', { path })
        // Its parent znodes may be missing, too.
        await zookeeper.makePersistentPaths()
        await this.#registerAgain()
      } else if (this.#written && !node.data?.equals(this.#written)) {
        this.#log.error('another program has changed the registration of this broker; writing it again', { path })
        await this.update()
      }
    } catch (error) {
      // An attempt to register invalidates the previous watch, so only the session is compared.
      if (isEnded()) return
      this.#log.error('the registration of this broker could not be checked; trying again', { path, error })
      this.#again?.cancel()
      this.#again = this.#host.timers.set(againMs, () => void this.#lookAfter(this.#watch, session))
    }
  }

  async #register(): Promise<bigint> {
    const { zookeeper } = this.#options
    const registration = this.#options.registration()
    const path = paths.broker(registration.id)
    await this.#refuseSharedAddresses(registration)
    const data = this.#encoded(registration)
    const number = ++this.#watch
    for (;;) {
      try {
        // Created empty and filled in the same transaction with version 0 expected, as Apache's broker does. So the znode is never read
        // empty.
        await zookeeper.run((zk) =>
          zk.multi([
            { op: 'create', path, mode: 'ephemeral' },
            { op: 'setData', path, data, version: 0 },
          ]),
        )
      } catch (error) {
        if (!isZooKeeperError(error, 'nodeExists')) throw error
      }
      const stat = await zookeeper.run((zk) => zk.exists(path))
      if (stat === undefined) continue
      const own = zookeeper.sessions.sessionId
      if (stat.ephemeralOwner === own) {
        this.#lastSession = own
        this.#epoch = stat.czxid
        void this.#lookAfter(number, own)
        return this.#epoch
      }
      if (stat.ephemeralOwner !== this.#lastSession) throw await this.#refusalOf(registration.id, stat.ephemeralOwner)
      // An earlier session of this process has left it behind.
      await zookeeper.run((zk) => zk.delete(path)).catch(ignore('noNode'))
    }
  }
  async #refusalOf(id: number, owner: bigint): Promise<RegistrationRefusedError> {
    const holder = await this.#options.zookeeper.broker(id).catch(() => undefined)
    const where = holder?.registration.endpoints.map(({ listener, host, port }) => `${listener}://${host}:${port}`).join(', ')
    return new RegistrationRefusedError(
      `broker id ${id} is already registered${where ? ` at ${where}` : ''} (ZooKeeper session ${hexId(owner)}). Stop that broker, or ` +
        'choose another broker.id. ' +
        `If it has crashed, its registration expires with its session, after its zookeeper.session.timeout.ms at the latest`,
    )
  }
  async #refuseSharedAddresses({ id, endpoints }: Omit<BrokerRegistration, 'timestampMs'>): Promise<void> {
    const own = new Set(endpoints.map(({ host, port }) => `${host}:${port}`))
    for (const other of await this.#options.zookeeper.brokers()) {
      const shared =
        other.registration.id === id ? undefined : other.registration.endpoints.find(({ host, port }) => own.has(`${host}:${port}`))
      if (shared)
        throw new RegistrationRefusedError(
          `${shared.host}:${shared.port} is already registered by broker ${other.registration.id}. Each broker needs its own addresses: ` +
            'change advertised.listeners or listeners of one of the two',
        )
    }
  }

  /** Takes over the session of the previous run and closes it, which ends its registration and its controllership at once. */
  async #endOldSession(): Promise<void> {
    const file = this.#file
    if (file === undefined || (await this.#host.disk.facts(file)) === undefined) return
    const old = await this.#readSessionFile(file)
    if (!old) return
    try {
      const client = await ZooKeeperClient.connect(this.#host, {
        connect: this.#options.connection.connect,
        sessionTimeoutMs: this.#options.connection.sessionTimeoutMs,
        connectTimeoutMs: this.#options.connection.connectionTimeoutMs,
        security: this.#options.connection.security,
        session: old,
      })
      await client.close()
      this.#log.info('closed the ZooKeeper session of the previous run', { session: hexId(old.id) })
    } catch (error) {
      // An expired session needs no closing. Other errors have no effect unless the registration is refused.
      if (!isZooKeeperError(error, 'sessionExpired'))
        this.#log.warn('the ZooKeeper session of the previous run could not be closed', { session: hexId(old.id), error })
    }
  }
  async #readSessionFile(file: string): Promise<{ id: bigint; password: Buffer } | undefined> {
    try {
      const { sessionId, password, brokerId, directory } = JSON.parse((await this.#host.disk.readFile(file)).toString('utf8')) as Record<
        string,
        unknown
      >
      if (typeof sessionId !== 'string' || typeof password !== 'string') throw new Error('sessionId or password is missing')
      // A file that was copied, restored elsewhere or written for another broker id proves nothing.
      if (brokerId !== this.#options.registration().id || directory !== (await this.#directoryId())) return undefined
      return { id: BigInt.asIntN(64, BigInt(sessionId)), password: Buffer.from(password, 'hex') }
    } catch (error) {
      this.#log.warn('the file of the previous ZooKeeper session cannot be read; an old registration has to expire', { file, error })
      return undefined
    }
  }
  /** Writes the session file. To be called before ephemeral znodes are created, so that the next start can remove them after a crash. */
  async #rememberSession(): Promise<void> {
    const file = this.#file
    if (file === undefined) return
    const { id, password } = this.#options.zookeeper.sessions.client.session
    const content = {
      version: 1,
      brokerId: this.#options.registration().id,
      directory: await this.#directoryId(),
      sessionId: hexId(id),
      password: password.toString('hex'),
    }
    try {
      await this.#host.disk.replaceFile(file, `${JSON.stringify(content)}\n`, { mode: 0o600 })
    } catch (error) {
      this.#log.warn(
        'the file of the ZooKeeper session could not be written; after a crash, the next start may have to wait until the session expires',
        {
          file,
          error,
        },
      )
    }
  }
  async #directoryId(): Promise<string | undefined> {
    const { directory } = this.#options
    return directory === undefined ? undefined : (await this.#host.disk.facts(directory))?.id
  }
}

const hexId = (id: bigint): string => `0x${BigInt.asUintN(64, id).toString(16)}`
