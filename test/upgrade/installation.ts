/** The programs of one release on one folder. The script that writes a fixture and the test that opens it run them in the same way. */
import { execFile, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import kafkajs, { type KafkaConfig } from 'kafkajs'
import { freePort } from '../free-port.ts'

export async function until(what: string, isDone: () => unknown): Promise<void> {
  for (const end = performance.now() + 120_000; !(await isDone()); await sleep(50))
    if (performance.now() > end) throw new Error(`gave up waiting until ${what}`)
}

export interface Started {
  /** Standard output and standard error so far. */
  readonly said: () => string
  /** Waits for something that the program does. A failure has its output. */
  readonly until: (what: string, isDone: () => unknown) => Promise<void>
  /** Resolves to the exit code. */
  readonly end: (signal: 'SIGTERM' | 'SIGKILL') => Promise<number | null>
}

export class Installation {
  readonly folder: string
  readonly ports: Readonly<Record<'kafka' | 'logins' | 'zookeeper' | 'search' | 'http' | 'closed', number>>
  readonly #release: string
  readonly #children: ChildProcess[] = []

  private constructor(release: string, folder: string, ports: Installation['ports']) {
    this.#release = release
    this.folder = folder
    this.ports = ports
  }
  static async of(release: string, folder: string): Promise<Installation> {
    const [kafka, logins, zookeeper, search, http, closed] = await Promise.all(Array.from({ length: 6 }, () => freePort()))
    return new Installation(release, folder, { kafka, logins, zookeeper, search, http, closed })
  }
  get broker(): string {
    return `127.0.0.1:${this.ports.kafka}`
  }
  path(name: string): string {
    return join(this.folder, name)
  }

  /** The configurations in a fixture take their folder and addresses from these variables. */
  #options(more: Record<string, string> = {}): { cwd: string; env: NodeJS.ProcessEnv } {
    const search = `127.0.0.1:${this.ports.search}`
    const own = { FOLDER: this.folder, KAFKA: this.broker, SEARCH: search, QUEUE_TARGET: search, HTTP_PORT: String(this.ports.http) }
    return { cwd: this.folder, env: { ...process.env, ...own, ...more } }
  }
  /** Returns the standard output. Rejects unless the exit code is 0. */
  async run(program: string, ...args: string[]): Promise<string> {
    return (await promisify(execFile)(join(this.#release, 'bin', program), args, this.#options())).stdout
  }
  start(program: string, args: readonly string[], variables?: Record<string, string>): Started {
    const child = spawn(join(this.#release, 'bin', program), args, { ...this.#options(variables), stdio: ['ignore', 'pipe', 'pipe'] })
    this.#children.push(child)
    const closed = once(child, 'close')
    let said = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => (said += data.toString()))
    return {
      said: () => said,
      until: async (what, isDone) => {
        await until(what, () => child.exitCode !== null || isDone()).catch((cause: Error) => {
          throw new Error(`${cause.message}; ${program} said: ${said}`, { cause })
        })
        if (child.exitCode !== null) throw new Error(`${program} ended with ${child.exitCode} before ${what}: ${said}`)
      },
      end: async (signal) => {
        child.kill(signal)
        return (await closed)[0] as number | null
      },
    }
  }
  async killAll(): Promise<void> {
    await Promise.all(this.#children.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'exit')))
  }

  async up(): Promise<Started> {
    const { kafka, logins, zookeeper, search } = this.ports
    const overrides = [
      `listeners=PLAINTEXT://${this.broker},SASL_PLAINTEXT://127.0.0.1:${logins}`,
      'sasl.enabled.mechanisms=SCRAM-SHA-256',
      'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;',
      'authorizer.class.name=kafka.security.authorizer.AclAuthorizer',
      'super.users=User:ANONYMOUS',
      'offsets.topic.num.partitions=1',
      'transaction.state.log.num.partitions=1',
      'log.cleaner.backoff.ms=100',
    ]
    const ports = ['--kafka-port', kafka, '--zookeeper-port', zookeeper, '--search-port', search].map(String)
    const args = ['up', '--host', '127.0.0.1', '--no-console', ...ports, ...overrides.flatMap((one) => ['--override', one])]
    const up = this.start('ottla', args)
    await up.until('ottla up is ready', () => up.said().includes('Ctrl-C'))
    return up
  }
  logstash(variables?: Record<string, string>): Started {
    return this.start('logstash', ['--path.settings', 'config', '--api.enabled=false'], variables)
  }
  zkCli(...command: string[]): Promise<string> {
    return this.run('zkCli.sh', '-server', `127.0.0.1:${this.ports.zookeeper}`, ...command)
  }

  kafka(config: Partial<KafkaConfig> = {}): kafkajs.Kafka {
    return new kafkajs.Kafka({ brokers: [this.broker], logLevel: kafkajs.logLevel.NOTHING, retry: { retries: 10 }, ...config })
  }
  /** The committed records of partition 0 as `OFFSET KEY VALUE`, up to the one with the value `last`. */
  async records(topic: string, last: string, config?: Partial<KafkaConfig>): Promise<string[]> {
    const consumer = this.kafka(config).consumer({ groupId: `reader-${topic}`, maxWaitTimeInMs: 100 })
    const records: string[] = []
    await consumer.connect()
    try {
      await consumer.subscribe({ topic, fromBeginning: true })
      await consumer.run({
        autoCommit: false,
        eachMessage: async ({ message: { offset, key, value } }) => void records.push(`${offset} ${key ?? '-'} ${value ?? '-'}`),
      })
      await until(`${topic} has "${last}"`, () => records.some((record) => record.endsWith(` ${last}`)))
      return records
    } finally {
      await consumer.disconnect()
    }
  }

  /** Rejects unless the search server accepts the request. A text is sent as lines of JSON. */
  async ask(request: string, body?: object | string): Promise<any> {
    const [method, path] = request.split(' ')
    const response = await fetch(`http://127.0.0.1:${this.ports.search}${path}`, {
      method,
      headers: { 'content-type': typeof body === 'string' ? 'application/x-ndjson' : 'application/json' },
      ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    })
    if (!response.ok) throw new Error(`${request}: ${response.status} ${await response.text()}`)
    return response.json()
  }
  /** The sorted values of `message` in the indices that match. */
  async messages(pattern: string): Promise<string[]> {
    await this.ask(`POST /${pattern}/_refresh`)
    const { hits } = await this.ask(`GET /${pattern}/_search?size=100`)
    return hits.hits.map((hit: { _source: { message: string } }) => hit._source.message).sort()
  }

  /** A copy of the folder has another path, other inodes and other ports, so a fixture has placeholders for them. */
  placeholders(direction: 'put' | 'fill'): void {
    const shipped = statSync(this.path('logs/shipped.log'), { bigint: true })
    const { dev, ino } = statSync(this.path('logs/read.log'), { bigint: true })
    // As Linux packs the two numbers of a device.
    const [major, minor] = [(dev >> 8n) & 0xfffn, (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)]
    const values = {
      '{folder}': this.folder,
      '{id of shipped.log}': `${shipped.dev}:${shipped.ino}`,
      '{sincedb id of read.log}': `${ino} ${major} ${minor}`,
      '{port of kafka}': `"port": ${this.ports.kafka}`,
      '{port of zookeeper}': `"port": ${this.ports.zookeeper}`,
    }
    for (const name of ['data/ottla.json', 'data/filebeat/registry.json', 'data/filebeat/kafka-journal.jsonl', 'data/logstash/sincedb']) {
      let text = readFileSync(this.path(name), 'utf8')
      for (const [placeholder, value] of Object.entries(values))
        text = direction === 'put' ? text.replaceAll(value, placeholder) : text.replaceAll(placeholder, value)
      writeFileSync(this.path(name), text)
    }
  }
}
