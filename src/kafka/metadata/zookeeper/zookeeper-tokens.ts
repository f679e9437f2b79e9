/** The delegation tokens in ZooKeeper: one znode for each, and a notification for each change. */
import type { Host, Logger } from '../../../host/host.ts'
import { inBatches } from '../in-batches.ts'
import type { TokenFacts, TokenReceiver, TokenStore } from '../token-store.ts'
import type { KafkaZooKeeper } from './kafka-zookeeper.ts'
import { Notifications } from './notifications.ts'
import { decodeToken, encodeToken } from './token-znodes.ts'
import { ZnodeError } from './znode-json.ts'
import { paths } from './znode-paths.ts'
import { ignore, makePath } from './zookeeper-sessions.ts'

export class ZooKeeperTokens implements TokenStore {
  readonly #log: Logger
  readonly #zookeeper: KafkaZooKeeper
  readonly #changes: Notifications
  /** The ids of the tokens that were passed on and not removed. */
  readonly #known = new Set<string>()
  #receive: TokenReceiver = () => {}

  constructor(host: Host, zookeeper: KafkaZooKeeper) {
    this.#log = host.logger.named('kafka.security')
    this.#zookeeper = zookeeper
    this.#changes = new Notifications(host, zookeeper, {
      path: paths.tokenChanges,
      apply: (_, data) => this.#reload(Buffer.from(data ?? []).toString()),
    })
  }

  async follow(receive: TokenReceiver): Promise<void> {
    this.#receive = receive
    for (const path of [paths.tokenChanges, paths.tokens]) await this.#zookeeper.run((zk) => makePath(zk, path))
    await this.#changes.start()
    // Notifications may have been deleted while this broker had no session.
    this.#zookeeper.sessions.follow({ renewed: () => this.#load() })
    await this.#load()
  }
  stop(): Promise<void> {
    return this.#changes.stop()
  }

  async set(facts: TokenFacts): Promise<void> {
    await this.#zookeeper.put(paths.token(facts.id), encodeToken(facts))
    await this.#notify(facts.id)
  }
  async remove(id: string): Promise<void> {
    await this.#zookeeper.run((zk) => zk.delete(paths.token(id))).catch(ignore('noNode'))
    await this.#notify(id)
  }
  async #notify(id: string): Promise<void> {
    const prefix = `${paths.tokenChanges}/token_change_`
    const { stat } = await this.#zookeeper.run((zk) => zk.createWithStat(prefix, Buffer.from(id), { mode: 'persistentSequential' }))
    await this.#reload(id)
    await this.#changes.applied(stat.czxid)
  }

  async #load(): Promise<void> {
    const ids = await this.#zookeeper.children(paths.tokens)
    await inBatches([...new Set([...ids, ...this.#known])], (id) => this.#reload(id))
  }
  async #reload(id: string): Promise<void> {
    if (!/^[\w-]+$/.test(id)) return this.#log.error('a notification about delegation tokens has no id of one, and is ignored')
    const node = await this.#zookeeper.dataOf(paths.token(id))
    let facts: TokenFacts | undefined
    try {
      facts = node && decodeToken(id, node.data)
    } catch (error) {
      if (!(error instanceof ZnodeError)) throw error
      this.#log.error('a delegation token cannot be read, so nobody can log in with it. Delete its znode and create another one', { error })
    }
    if (facts) this.#known.add(id)
    else this.#known.delete(id)
    this.#receive(id, facts)
  }
}
