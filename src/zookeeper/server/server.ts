/**
 * A ZooKeeper server, standalone or a member of an ensemble. It connects storage, tree, sessions, clients, four-letter words and the
 * AdminServer.
 */
import { hex } from '../../wire/int64.ts'
import type { Connection, Host, LogFacts, Timer, TlsOptions } from '../../host/host.ts'
import type { HttpServer } from '../../host/http.ts'
import { FewLines } from '../../host/few-lines.ts'
import { Seldom } from '../../host/seldom.ts'
import type { Writer } from '../../wire/writer.ts'
import { javaDate } from '../../text/java-date.ts'
import { Writer as BytesWriter } from '../../wire/writer.ts'
import { op } from '../protocol/op-codes.ts'
import type { Transaction } from '../protocol/transactions.ts'
import { DeleteContainerRequest } from '../protocol/records.ts'
import { openStore } from '../storage/store.ts'
import { Configurations } from '../zab/configurations.ts'
import { formatQuorumConfig, sameMembership, type QuorumConfig } from '../zab/quorum-config.ts'
import { memberNetwork } from '../zab/member-network.ts'
import { Peer } from '../zab/peer.ts'
import type { LeadingDoor, LearnerCounts, ServingRole } from '../zab/replica.ts'
import { Preparation } from '../znodes/prepare.ts'
import { firstSessionId, Sessions, type Session } from '../znodes/sessions.ts'
import type { ReplicaStore, TransactionStore } from '../znodes/store.ts'
import { ZnodeTree, type Applied } from '../znodes/tree.ts'
import { startAdmin } from './admin.ts'
import { ClientLogins } from './client-logins.ts'
import { followCertificates } from '../../security/certificate-renewal.ts'
import { ClientPort, listenError } from './client-port.ts'
import type { ZooKeeperConfig } from './config.ts'
import { ClientConnection } from './connection.ts'
import type { ConnectionOwner } from './connection-owner.ts'
import { Connections } from './connections.ts'
import { EnsembleReplica } from './ensemble-replica.ts'
import type { EnsembleOptions } from './ensemble-options.ts'
import { memberOf, recordedConfig } from './membership.ts'
import { environmentOf } from './environment.ts'
import type { ServerFacts } from './facts.ts'
import { answerWord, argumentSizeOf } from './four-letter-words.ts'
import { LeaderWrites } from './leader-writes.ts'
import { LearnerWrites } from './learner-writes.ts'
import type { LocalSessionsConfig } from './local-sessions.ts'
import { rotationMs } from '../../metrics/latency.ts'
import { metricsOf, summariesOf } from './metrics.ts'
import { startPrometheus } from './prometheus.ts'
import { readOnlyAfterMs, readOnlyWrites } from './read-only.ts'
import type { ReadContext } from './reads.ts'
import { reapable, startReaper } from './reaper.ts'
import { decides, noWrites, type Serving } from './serving.ts'
import { adminTls, serverTls } from './server-tls.ts'
import { SessionTracker } from './session-tracker.ts'
import { Statistics } from './statistics.ts'
import { weakeningsOf } from './weakenings.ts'
import type { WhenApplied, WritePath } from './write-path.ts'
import { Writes } from './writes.ts'
import { versionText } from './version.ts'

interface ServerOptions {
  /** Default: the ensemble in the configuration, with the server id in `myid`. */
  readonly ensemble?: EnsembleOptions
  /** Default: a store in the configured folders. */
  readonly openStore?: (tree: ZnodeTree) => Promise<TransactionStore | ReplicaStore>
  /**
   * Called once if the server has failed, for instance because the log cannot be written. It has closed its clients, and must be stopped.
   */
  readonly onFailure?: (error: unknown) => void
}

const noLocalSessions: LocalSessionsConfig = { enabled: false, upgrading: false }
/** The number of writers kept for reuse. Further ones, from a burst, are left to the garbage collector. */
const writersKept = 64
const standaloneServerId = 1
const commitLogCountDefault = 500
export class ZooKeeperServer implements ConnectionOwner<ClientConnection>, ServerFacts {
  readonly config: ZooKeeperConfig
  readonly version = versionText
  readonly serverId: number
  readonly clock: Host['clock']
  readonly logger: Host['logger']
  readonly tree: ZnodeTree
  readonly sessions: Sessions
  readonly store: TransactionStore
  readonly logins: ClientLogins
  readonly reading: ReadContext
  readonly statistics = new Statistics()
  readonly load = { requests: 0, bytes: 0 }
  readonly #host: Host
  readonly #options: ServerOptions
  readonly #quotaExcesses: Seldom
  readonly #refusals: Seldom
  readonly #slow: FewLines
  /** The current role, or undefined for a member of an ensemble without a leader. */
  #serving: Serving | undefined
  #replica: EnsembleReplica | undefined
  #peer: Peer | undefined
  #configurations: Configurations | undefined
  readonly #connections: Connections
  readonly #startedAt: number
  readonly #tracker: SessionTracker
  #throttled: ClientConnection[] = []
  #dirty: ClientConnection[] = []
  #writers: Writer[] = []
  readonly #clientPort: ClientPort
  readonly #securePort: ClientPort | undefined
  readonly #adminTls: TlsOptions | undefined
  #admin: HttpServer | undefined
  #prometheus: HttpServer | undefined
  #sweep: Timer | undefined
  readonly #certificates: Timer[] = []
  #rotation: Timer | undefined
  #stopReaper: (() => void) | undefined
  #stopped: Promise<void> | undefined
  #isStopping = false

  /** Opens the folders, restores the tree and listens. The errors say what to do. */
  static async start(host: Host, asked: ZooKeeperConfig, given: ServerOptions = {}): Promise<ZooKeeperServer> {
    const member = given.ensemble === undefined && asked.ensemble ? await memberOf(host, asked, asked.ensemble) : undefined
    const config = member?.config ?? asked
    const options = member ? { ...given, ensemble: member.ensemble } : given
    const { ensemble } = options
    // No client knows to the nanosecond how long this process has run.
    const tree = new ZnodeTree({ extendedTypes: config.extendedTypes, emulate353: config.emulate353 }, host.clock.monotonic() * 1e6)
    const logging: Host = { ...host, logger: host.logger.named('zookeeper') }
    for (const weakening of weakeningsOf(config)) logging.logger.warn(weakening)
    const logins = await ClientLogins.read(logging, config.logins)
    const tls = { client: config.clientTls && serverTls(logging, config, 'ssl.'), admin: adminTls(logging, config) }
    const inEnsemble = ensemble && { recentMax: ensemble.commitLogCount ?? commitLogCountDefault, snapshotAtStart: false, isMember: true }
    const store = await (options.openStore?.(tree) ?? openStore(logging, { ...config.store, ...inEnsemble }, tree))
    const server = new ZooKeeperServer(logging, { config, logins, tree, store }, options, tls)
    try {
      await server.#begin()
    } catch (error) {
      await server.stop()
      throw error
    }
    return server
  }

  private constructor(
    host: Host,
    { config, logins, tree, store }: Pick<ZooKeeperServer, 'config' | 'logins' | 'tree' | 'store'>,
    options: ServerOptions,
    { client: clientTls, admin }: { client: TlsOptions | undefined; admin: TlsOptions | undefined },
  ) {
    this.#adminTls = admin
    this.config = config
    this.logins = logins
    this.clock = host.clock
    this.logger = host.logger
    this.tree = tree
    this.store = store
    this.#host = host
    this.#options = options
    this.#slow = new FewLines(host, (count) => this.logger.warn('more requests were slow', { count }))
    this.#quotaExcesses = new Seldom(host.clock)
    this.#refusals = new Seldom(host.clock)
    tree.watches.onTold = (type, count) => this.statistics.told(type, count)
    this.#startedAt = host.clock.monotonic()
    this.#connections = new Connections(host.timers)
    const tls = clientTls && { options: clientTls, refused: this.#refused.bind(this) }
    this.#clientPort = new ClientPort(
      host.network,
      host.logger,
      { key: 'clientPort', tls: config.clientTls?.isOptionalAtClientPort && tls ? { ...tls, isOptional: true } : undefined },
      (socket) => this.#accept(socket, { isSecure: false }),
    )
    if (config.clientTls?.listen)
      this.#securePort = new ClientPort(host.network, host.logger, { key: 'secureClientPort', tls }, (socket) =>
        this.#accept(socket, { isSecure: true }),
      )
    // Session ids begin with the wall clock, because a monotonic clock restarts with the machine and ids must not repeat.
    const { ensemble } = options
    this.serverId = ensemble?.serverId ?? 0
    this.sessions = new Sessions({
      tickMs: config.tickTime,
      firstId: firstSessionId(ensemble?.serverId ?? standaloneServerId, host.clock.now()),
    })
    this.#tracker = new SessionTracker({
      clock: host.clock,
      timers: host.timers,
      logger: host.logger,
      tickTime: config.tickTime,
      serverId: this.serverId,
      localSessions: ensemble?.localSessions ?? noLocalSessions,
      tree,
      sessions: this.sessions,
      connections: this.#connections,
      serving: () => this.#serving,
    })
    this.reading = { tree, schemes: logins.schemes, skipACL: config.skipACL }
    if (ensemble) return
    this.#serving = {
      mode: 'standalone',
      writes: new Writes({
        clock: host.clock,
        timers: host.timers,
        tree,
        preparation: this.#newPreparation(),
        store,
        onBatch: (count) => this.#batchDone(count),
        onFailure: (error) => this.#failed(error),
      }),
    }
  }
  #newPreparation(leading?: LeadingDoor): Preparation {
    const { config } = this
    const { standaloneEnabled = true, multiAddress = false } = this.#options.ensemble ?? {}
    return new Preparation(this.tree, {
      schemes: this.logins.schemes,
      skipACL: config.skipACL,
      enforceQuota: config.enforceQuota,
      onQuotaExceeded: ({ isRefused, ...excess }) => {
        const repeated = this.#quotaExcesses.due(`${excess.path} ${excess.what} ${isRefused}`)
        if (repeated)
          this.logger.warn(isRefused ? 'refused a write that exceeds a hard quota' : 'a quota is exceeded', { ...excess, ...repeated })
      },
      digests: config.digestEnabled,
      reconfigEnabled: config.reconfigEnabled,
      closeSessionPaths: config.closeSessionPaths,
      ...(leading && {
        reconfigure: (asked, zxid) => {
          const next = leading.nextConfig(asked, zxid, { standaloneEnabled, multiAddress })
          return typeof next === 'number' ? next : Buffer.from(formatQuorumConfig(next))
        },
      }),
    })
  }

  get writes(): WritePath {
    return this.#serving?.writes ?? noWrites
  }
  get isServing(): boolean {
    return this.#serving !== undefined && (this.#serving.mode !== 'leader' || this.#leaderServes())
  }
  get isReadOnly(): boolean {
    return this.#serving?.mode === 'read-only'
  }
  get hasReadOnlyMode(): boolean {
    return this.#options.ensemble?.readOnly ?? false
  }
  get hasLocalSessions(): boolean {
    return this.#localSessions.enabled || this.isReadOnly
  }
  #leaderServes(): boolean {
    return this.#options.ensemble?.leaderServes ?? true
  }
  get #localSessions(): LocalSessionsConfig {
    return this.#options.ensemble?.localSessions ?? noLocalSessions
  }
  /** `standalone`, `leader`, `follower` or `observer`; without a leader `read-only` or `looking`. */
  get mode(): string {
    return this.#serving?.mode ?? 'looking'
  }
  /** The id of the leader, if this server knows it. */
  get leaderId(): number | undefined {
    return this.#peer?.leader
  }
  /** The replicated state, on a member of an ensemble. */
  get replica(): EnsembleReplica | undefined {
    return this.#replica
  }
  /** The committed and the proposed configuration, on a member of an ensemble. */
  get configurations(): Configurations | undefined {
    return this.#configurations
  }
  get digestMismatchCount(): number {
    return this.#replica?.digestMismatchCount ?? 0
  }
  get membership(): ServerFacts['membership'] {
    const { ensemble } = this.#options
    const configurations = this.#configurations
    if (!ensemble || !configurations) return undefined
    const { committed: config } = configurations
    return {
      serverId: ensemble.serverId,
      config,
      configText: formatQuorumConfig(config),
      initLimit: ensemble.initLimit,
      syncLimit: ensemble.syncLimit,
    }
  }
  /** The learners, on a leader. */
  get learners(): LearnerCounts | undefined {
    return this.#serving?.mode === 'leader' ? this.#serving.role.leading.followers() : undefined
  }
  /** The client port. */
  get port(): number {
    return this.#clientPort.port
  }
  /** The port for clients with TLS, or undefined if there is none. */
  get securePort(): number | undefined {
    return this.#securePort?.port
  }
  /** The AdminServer's port, or undefined if it is off. */
  get adminPort(): number | undefined {
    return this.#admin?.port
  }
  /** The port of the metrics for Prometheus, or undefined if they are off. */
  get prometheusPort(): number | undefined {
    return this.#prometheus?.port
  }
  get outstanding(): number {
    return this.load.requests
  }
  get folders(): { dataDir: string; dataLogDir: string } {
    const { dataDir, dataLogDir } = this.config.store
    return { dataDir: `${dataDir}/version-2`, dataLogDir: `${dataLogDir ?? dataDir}/version-2` }
  }
  connections(): ReadonlySet<ClientConnection> {
    return this.#connections.all
  }
  metrics(): Promise<Map<string, number | string>> {
    return metricsOf(this, this.#host.disk, this.clock.monotonic() - this.#startedAt)
  }
  resetStatistics(): void {
    this.statistics.reset()
    this.store.resetMetrics()
  }
  environment(): Map<string, string> {
    return environmentOf(this.version, this.#host.network.hostName())
  }
  dateAt(monotonic: number | undefined): string {
    return javaDate(this.clock.now() + (monotonic === undefined ? 0 : monotonic - this.clock.monotonic()))
  }

  async #followCertificates(of: 'clients' | 'members', prefix: 'ssl.' | 'ssl.quorum.', renew: (tls: TlsOptions) => void): Promise<void> {
    const { config } = this
    const files = ['keyStore', 'trustStore'].flatMap((store) => config.tlsSettings.get(`${prefix}${store}.location`) || [])
    const again = (): void => renew(serverTls(this.#host, config, prefix))
    this.#certificates.push(await followCertificates(this.#host, { of, files }, again))
  }
  async #begin(): Promise<void> {
    const { config, clock, tree, sessions } = this
    if (this.#serving) {
      this.#tracker.trackAll()
      await this.writes.drained()
    }
    const { clientPortAddress: host, clientPort: port, clientPortListenBacklog: backlog } = config
    if (config.hasClientPort) await this.#clientPort.listen(host, port, backlog)
    const secure = config.clientTls?.listen
    if (secure) await this.#securePort?.listen(secure.address, secure.port, backlog)
    const { admin, prometheus } = config
    const adminTls = this.#adminTls && { options: this.#adminTls, isOptional: admin.tls!.isOptional, refused: this.#refused.bind(this) }
    if (admin.enabled)
      this.#admin = await this.#startBeside('the AdminServer', 'admin.serverPort', admin, 'or set admin.enableServer=false', () =>
        startAdmin(this.#host, admin, this, adminTls),
      )
    if (prometheus)
      this.#prometheus = await this.#startBeside(
        'the metrics for Prometheus',
        'metricsProvider.httpPort',
        prometheus,
        'or remove metricsProvider.className',
        () => startPrometheus(this.#host, prometheus, this),
      )
    this.#tracker.start()
    if (config.clientTls?.isReloaded) {
      await this.#followCertificates('clients', 'ssl.', (renewed) => {
        for (const port of [this.#clientPort, this.#securePort]) port?.renewTls(renewed)
      })
    }
    const members = this.#options.ensemble?.protection?.tls
    if (members && config.ensemble?.protection.tls?.isReloaded)
      await this.#followCertificates('members', 'ssl.quorum.', (renewed) => members.renew(renewed))
    this.#sweep = this.#host.timers.every(Math.min(1000, config.sessionlessTimeout), () => this.#closeSilent())
    if (this.#prometheus)
      this.#rotation = this.#host.timers.every(rotationMs, () => {
        for (const [, figures] of summariesOf(this)) figures.rotate()
      })
    this.#stopReaper = startReaper(
      this.#host.timers,
      config.containers,
      () => reapable(tree, clock.now(), config.containers.neverUsedMs),
      (path) => {
        if (decides(this.#serving))
          this.writes.submit({ sessionId: 0n, cxid: 0, type: op.deleteContainer, body: DeleteContainerRequest.encode({ path }), ids: [] })
      },
    )
    if (this.#options.ensemble) await this.#join(this.#options.ensemble)
    this.logger.info('ZooKeeper listens', {
      ...(config.hasClientPort && { port: this.port, address: host ?? 'all' }),
      securePort: this.securePort,
      admin: this.adminPort,
      dataDir: config.store.dataDir,
      zxid: hex(tree.lastProcessedZxid),
      znodes: tree.nodeCount,
      sessions: sessions.size,
    })
  }

  /** If the port is taken, the server starts without this service: several servers on one machine have the same default port. */
  async #startBeside(
    what: string,
    key: string,
    { address, port }: { address: string; port: number },
    otherwise: string,
    start: () => Promise<HttpServer>,
  ): Promise<HttpServer | undefined> {
    try {
      return await start()
    } catch (cause) {
      this.logger.warn(`this server starts without ${what}: ${listenError(key, address, port, cause, otherwise).message}`)
      return undefined
    }
  }

  // ---- the ensemble

  async #join(ensemble: EnsembleOptions): Promise<void> {
    const { commitLogCount = commitLogCountDefault } = ensemble
    const { clock } = this
    this.#replica = new EnsembleReplica(this.#host, {
      tree: this.tree,
      store: this.store as ReplicaStore,
      folder: this.folders.dataDir,
      commitLogCount,
      owner: {
        serve: (role) => this.#serve(role),
        serveReadOnly: () => this.#serveReadOnly(),
        dismissClients: () => this.#stopServing((connection) => connection.finish()),
        stopServing: () => this.#stopServing((connection) => connection.destroy()),
        received: ({ header }) => {
          if (this.#serving) this.statistics.member.received(clock.now() - header.time)
        },
        applied: (applied, transaction, whenApplied) => this.#applied(applied, transaction, whenApplied),
        appliedGroup: (count, zxid) => {
          if (this.#serving?.mode === 'leader') this.#serving.writes.appliedUpTo(zxid)
          this.#batchDone(count)
        },
      },
    })
    // Check the epoch files at the start and not in the first election, so that an error in them stops the start.
    await this.#replica.epochs()
    const { config, lastSeen, keeper, serverId, initLimit, syncLimit, forceSnapshot, listenOnAll } = ensemble
    const configurations = new Configurations({
      serverId,
      config,
      lastSeen,
      recorded: recordedConfig(this.tree),
      keeper,
      isEnabled: this.config.reconfigEnabled,
      logger: this.logger.named('zab'),
    })
    this.#configurations = configurations
    configurations.onChange.push(({ isActivation, previous }) => {
      if (isActivation) this.#reconfigured(previous, configurations)
    })
    const elections = await ensemble.elections(this.#host, {
      config: configurations.committed,
      lastSeen: configurations.lastSeen,
      onNewerConfig: (newer) => void configurations.activate(newer),
    })
    const { protection } = ensemble
    const host = protection ? { ...this.#host, network: memberNetwork(this.#host, protection, 'quorum') } : this.#host
    this.#peer = new Peer(host, this.#replica, {
      configurations,
      elections,
      tickMs: this.config.tickTime,
      initLimit,
      syncLimit,
      ...(forceSnapshot && { forceSnapshot }),
      ...(listenOnAll && { listenOnAll }),
      ...(ensemble.readOnly && { readOnlyAfterMs: Math.max(ensemble.readOnlyAfterMs ?? readOnlyAfterMs, this.config.tickTime) }),
      events: this.statistics.member,
      onFailure: (error) => this.#failed(error, 'this member of the ensemble has failed and stops serving'),
    })
    this.#peer.start()
  }
  /** The sessions of the ensemble are neither served nor expired, because that needs a quorum. */
  #serveReadOnly(): void {
    this.#serving = { mode: 'read-only', writes: readOnlyWrites }
    this.#showConfig(this.#configurations as Configurations)
    this.logger.warn('there is no quorum: this server serves only reads, to clients that accept a read-only server', {
      zxid: hex(this.tree.lastProcessedZxid),
    })
  }
  #showConfig({ committed }: Configurations): void {
    this.tree.configure(Buffer.from(formatQuorumConfig(committed)), { version: committed.version, time: this.clock.now() })
  }
  #reconfigured(previous: QuorumConfig, configurations: Configurations): void {
    this.#showConfig(configurations)
    const { committed, serverId } = configurations
    const own = committed.servers.get(serverId)
    if (sameMembership(previous, committed) || !own) return
    if (own.client) this.#clientPort.move(own.client)
    else if (previous.servers.get(serverId)?.client)
      this.logger.warn('the new configuration has no client address for this server; it keeps the current port', { port: this.port })
  }
  #serve(role: ServingRole): void {
    const { sessions, clock } = this
    const replica = this.#replica as EnsembleReplica
    // A snapshot from the leader has replaced /zookeeper/config with the leader's own.
    this.#showConfig(this.#configurations as Configurations)
    sessions.clear({ reports: role.kind !== 'leader' })
    if (role.kind === 'leader') {
      const preparation = this.#newPreparation(role.leading)
      preparation.beginEpoch(role.zxid)
      const writes = new LeaderWrites({
        clock,
        sessions,
        preparation,
        leading: role.leading,
        onProposed: (size) => this.statistics.proposalSize.add(size),
        ...(this.#localSessions.enabled && { localSessionsOf: this.serverId }),
        append: (transaction, bytes, whenApplied) => replica.appendOwn(transaction, bytes, whenApplied),
        onMoved: (id) => this.#connections.of(id)?.destroy(),
      })
      this.#serving = { mode: 'leader', writes, role }
    } else this.#serving = { mode: role.kind, writes: new LearnerWrites(role.following, sessions), role }
    this.#tracker.trackAll()
    this.logger.info('clients are served', { mode: this.mode, epoch: role.epoch, zxid: hex(this.tree.lastProcessedZxid) })
  }
  #stopServing(close: (connection: ClientConnection) => void): void {
    const serving = this.#serving
    if (!serving) return
    this.#serving = undefined
    if (serving.mode === 'leader') serving.writes.end()
    for (const connection of this.#connections.all) if (!connection.isGreeting) close(connection)
    this.sessions.clear()
  }
  #applied(applied: Applied, transaction: Transaction, whenApplied: WhenApplied | undefined): void {
    const serving = this.#serving
    const { type, clientId, time } = transaction.header
    if (serving) this.statistics.member.committed(this.clock.now() - time, serving.mode === 'leader')
    if (serving && type === op.createSession && transaction.body.type === op.createSession)
      this.sessions.add(clientId, transaction.body.timeOut, this.clock.monotonic())
    if (whenApplied) whenApplied.applied(applied, transaction)
    else if (serving?.mode === 'follower' || serving?.mode === 'observer') serving.writes.applied(applied, transaction)
    if (type !== op.closeSession) return
    this.sessions.remove(clientId)
    this.#connections.of(clientId)?.finish()
  }

  /**
   * Answers outstanding requests, then closes connections, files and ports. The sessions stay valid, and clients may reconnect with them.
   */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop())
  }
  async #stop(): Promise<void> {
    this.#isStopping = true
    this.#tracker.stop()
    this.#sweep?.cancel()
    for (const following of this.#certificates) following.cancel()
    this.#rotation?.cancel()
    this.#stopReaper?.()
    this.#slow.close()
    await this.#peer?.stop()
    await this.#configurations?.written()
    await Promise.all([
      this.#clientPort.close(),
      this.#securePort?.close(),
      this.#admin?.close(),
      this.#prometheus?.close(),
      this.#closeClients(),
    ])
    await this.store.close()
  }
  async #closeClients(): Promise<void> {
    await this.writes.drained()
    await this.#connections.finish()
  }

  // ---- connections

  #refused(address: string, cause: Error): void {
    this.statistics.authFailed++
    const repeated = this.#refusals.due(`${address.slice(0, address.lastIndexOf(':'))} ${cause.message}`)
    if (repeated) this.logger.warn('a TLS handshake with a client failed; the connection is closed', { address, cause, ...repeated })
  }
  #accept(socket: Connection, { isSecure }: { isSecure: boolean }): void {
    const { config, statistics } = this
    const address = socket.remoteAddress
    const isTooMany = config.maxClientCnxns > 0 && this.#connections.countFrom(address) >= config.maxClientCnxns
    if (this.#isStopping || isTooMany || (config.maxCnxns > 0 && this.#connections.all.size >= config.maxCnxns)) {
      statistics.connectionsRejected++
      if (!this.#isStopping)
        this.logger.warn(
          'too many connections: a new one was refused',
          isTooMany ? { address, maxClientCnxns: config.maxClientCnxns } : { address, maxCnxns: config.maxCnxns },
        )
      socket.onClose(() => {})
      socket.destroy()
      return
    }
    this.#connections.add(new ClientConnection(this, socket, { isSecure }))
  }
  established(connection: ClientConnection): void {
    this.#connections.established(connection)
  }
  open(connection: ClientConnection, timeoutMs: number, then: (session: Session) => void): void {
    this.#tracker.open(connection.ids, timeoutMs, then)
  }
  reopen(id: bigint, timeoutMs: number, then: (session: Session | 'unknown' | undefined) => void): void {
    this.#tracker.reopen(id, timeoutMs, then)
  }
  refusalOf(session: Session, type: number, body: Buffer): number | undefined {
    return this.#tracker.refusalOf(session, type, body)
  }
  closeOthers(sessionId: bigint, but: ClientConnection): void {
    const other = this.#connections.of(sessionId)
    if (other && other !== but) other.destroy()
  }
  closed(connection: ClientConnection): void {
    if (!this.#connections.remove(connection)) return
    this.statistics.connectionDrops++
    this.tree.watches.removeWatcher(connection)
    // The requests of this connection no longer count, so others may be able to continue.
    if (this.#throttled.length > 0) this.#host.timers.endOfTurn(() => this.#relieve())
  }
  ending(socket: Connection): void {
    this.#connections.ending(socket)
  }
  ended(socket: Connection): void {
    this.#connections.ended(socket)
  }
  slow(request: LogFacts): void {
    if (this.#slow.mayName()) this.logger.warn('slow request', request)
  }
  argumentSizeOf(word: string): number {
    return argumentSizeOf(word)
  }
  fourLetterWord(word: string, argument: Buffer): Promise<string> | undefined {
    return answerWord(word, this, this.isServing, argument)
  }
  /** Closes connections that have sent no handshake within `sessionlessTimeout`. */
  #closeSilent(): void {
    const before = this.clock.now() - this.config.sessionlessTimeout
    for (const connection of this.#connections.all) {
      if (!connection.isGreeting || connection.since > before) continue
      this.statistics.sessionlessExpired++
      connection.destroy()
    }
  }

  // ---- load

  get isOverloaded(): boolean {
    return this.load.requests > this.config.globalOutstandingLimit || this.load.bytes > this.config.requestBytesMax
  }
  throttled(connection: ClientConnection): void {
    this.#throttled.push(connection)
  }
  #relieve(): void {
    while (this.#throttled.length > 0 && !this.isOverloaded) this.#throttled.shift()?.relieved()
  }

  // ---- sending

  writerFor(connection: ClientConnection): Writer {
    this.#dirty.push(connection)
    return this.#writers.pop() ?? new BytesWriter(4096)
  }
  release(writer: Writer): void {
    if (this.#writers.length < writersKept) this.#writers.push(writer)
  }
  flush(): void {
    while (this.#dirty.length > 0) {
      const dirty = this.#dirty
      this.#dirty = []
      for (const connection of dirty) connection.flush()
    }
  }
  #batchDone(count: number): void {
    this.statistics.commits += count
    if (this.#serving?.mode === 'leader') this.statistics.committedProposals += count
    this.flush()
    this.#relieve()
  }

  #failed(error: unknown, event = 'the transaction log cannot be written: the server acknowledges no more writes and stops serving'): void {
    this.logger.error(event, { cause: error })
    this.#isStopping = true
    this.#tracker.stop()
    for (const connection of this.#connections.all) connection.destroy()
    void this.#clientPort.close()
    void this.#securePort?.close()
    this.#options.onFailure?.(error)
  }
}
