/** Connections to the servers that the console shows. They open with the first request, and close after a time without requests. */
import { ElasticClient } from '../pipeline/elastic/client.ts'
import type { Host } from '../host/host.ts'
import type { HttpClient } from '../host/http.ts'
import { KafkaClient } from '../kafka/client/client.ts'
import type { ClientSecurity } from '../security/client-security.ts'
import { ZooKeeperClient } from '../zookeeper/client/client.ts'
import { ApiError } from './api-error.ts'

export interface Servers {
  /** HOST:PORT[,HOST:PORT…] */
  readonly kafka?: string
  /** How connections to Kafka are protected. Default: clear text without a login. */
  readonly security?: ClientSecurity
  readonly zookeeper?: string
  /** How connections to ZooKeeper are protected. Default: clear text without a login. */
  readonly zookeeperSecurity?: ClientSecurity
  /** The URL of the search server. It may contain a name and a password. */
  readonly search?: string
  /** The monitoring API of logstash. */
  readonly logstash?: string
  /** The folder with the dead letters of logstash. */
  readonly deadLetters?: string
}
const callTimeoutMs = 5_000
const sessionTimeoutMs = 10_000

export class Clients {
  readonly host: Host
  readonly servers: Servers
  readonly http: HttpClient
  #kafka: KafkaClient | undefined
  #zookeeper: Promise<ZooKeeperClient> | undefined
  #elastic: ElasticClient | undefined

  constructor(host: Host, http: HttpClient, servers: Servers) {
    this.host = host
    this.http = http
    this.servers = servers
  }
  get kafka(): KafkaClient {
    const { kafka, security } = this.servers
    if (kafka === undefined) throw new ApiError(404, 'This console shows no Kafka. Start it with --bootstrap-server')
    return (this.#kafka ??= new KafkaClient({
      host: this.host,
      bootstrapServers: kafka,
      security,
      callTimeoutMs,
      clientId: 'ottla-console',
    }))
  }
  get zookeeper(): Promise<ZooKeeperClient> {
    const { zookeeper, zookeeperSecurity: security } = this.servers
    if (zookeeper === undefined) throw new ApiError(404, 'This console shows no ZooKeeper. Start it with --zookeeper')
    if (this.#zookeeper) return this.#zookeeper
    const opened = ZooKeeperClient.connect(this.host, { connect: zookeeper, sessionTimeoutMs, connectTimeoutMs: callTimeoutMs, security })
    // After a failure or a lost session, the next request connects again.
    const forget = (): void => {
      if (this.#zookeeper === opened) this.#zookeeper = undefined
    }
    opened.then((client) => client.onState((event) => event === 'expired' && forget()), forget)
    return (this.#zookeeper = opened)
  }
  get elastic(): ElasticClient {
    const { search } = this.servers
    if (search === undefined) throw new ApiError(404, 'This console shows no search server. Start it with --elasticsearch')
    if (this.#elastic) return this.#elastic
    const url = new URL(search)
    const login = `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`
    url.username = ''
    url.password = ''
    return (this.#elastic = new ElasticClient({
      host: this.host,
      http: this.http,
      urls: [url.href.replace(/\/+$/, '')],
      ...(login !== ':' && { authorization: `Basic ${Buffer.from(login).toString('base64')}` }),
    }))
  }
  async close(): Promise<void> {
    const [kafka, zookeeper] = [this.#kafka, this.#zookeeper]
    this.#kafka = undefined
    this.#zookeeper = undefined
    this.#elastic = undefined
    this.http.close()
    await Promise.all([kafka?.close(), zookeeper?.then((client) => client.close()).catch(() => {})])
  }
}
