/** kafka-producer-perf-test.sh measures how fast a topic takes records, and prints what Apache's tool prints. */
import { RecordProducer, type RecordProducerOptions } from '../../kafka/client/record-producer.ts'
import { TransactionalProducer } from '../../kafka/client/transactional-producer.ts'
import type { NewRecord } from '../../kafka/records/record.ts'
import { helpText, keyValues, OptionError, Options, type OptionSpec } from '../tool/options.ts'
import { refuseCommandLine, runAsProgram, type Tool, type ToolIo } from '../tool/tool.ts'
import { linesOfText } from '../../text/text-file.ts'
import { readUserText } from '../../program/user-file.ts'
import { clientProperties } from './client-properties.ts'
import { clusterClient } from './cluster-client.ts'
import { producerFrom } from './producer-properties.ts'

export const producerPerformanceOptions: readonly OptionSpec[] = [
  { name: 'topic', takes: 'String', value: 'topic', help: 'REQUIRED: the topic to send to.' },
  { name: 'num-records', takes: 'Long', value: 'count', help: 'REQUIRED: how many records to send.' },
  { name: 'record-size', takes: 'Integer', value: 'bytes', help: 'The size of each record. One of this and the next two is required.' },
  { name: 'payload-file', takes: 'String', value: 'file', help: 'A text file with values to choose from, one a line.' },
  { name: 'payload-monotonic', help: 'The values are 0, 1, 2 and so on.' },
  { name: 'payload-delimiter', takes: 'String', value: 'text', byDefault: '\\n', help: 'What separates the values in --payload-file.' },
  {
    name: 'throughput',
    takes: 'String',
    value: 'records/s',
    help: 'REQUIRED: at most so many records a second; -1 for as many as possible.',
  },
  {
    name: 'producer-props',
    takes: 'String',
    value: 'key=value',
    help: 'Settings of the producer, such as bootstrap.servers=localhost:9092; one or more.',
  },
  {
    name: 'producer.config',
    takes: 'String',
    value: 'file',
    help: 'A properties file with settings of the producer; --producer-props goes first.',
  },
  { name: 'print-metrics', help: "Accepted: Java's metrics do not exist here." },
  {
    name: 'transactional-id',
    takes: 'String',
    value: 'id',
    byDefault: 'performance-producer-default-transactional-id',
    help: 'The id for transactions. Each of several producers at a time needs its own.',
  },
  {
    name: 'transaction-duration-ms',
    takes: 'Long',
    value: 'ms',
    byDefault: '0',
    help: 'Send in transactions, and commit each after this time. Without it there are none.',
  },
  { name: 'help', help: 'Print usage information.' },
]
const reportMs = 5_000
/** With `--throughput`, records go out in so many steps a second. */
const stepsPerSecond = 100

/** Several settings may follow one `--producer-props`, as Apache's tool takes them. */
function spread(argv: readonly string[]): string[] {
  const spreadOut: string[] = []
  let isInProperties = false
  for (const word of argv) {
    if (word.startsWith('--')) isInProperties = word === '--producer-props'
    else if (isInProperties && spreadOut.at(-1) !== '--producer-props') spreadOut.push('--producer-props')
    spreadOut.push(word)
  }
  return spreadOut
}

class Latencies {
  readonly #started: number
  readonly #io: ToolIo
  #window: { count: number; bytes: number; totalMs: number; maxMs: number; since: number }
  readonly #all: number[] = []
  #bytes = 0

  constructor(io: ToolIo) {
    this.#io = io
    this.#started = io.host.clock.monotonic()
    this.#window = { count: 0, bytes: 0, totalMs: 0, maxMs: 0, since: this.#started }
  }
  add(latencyMs: number, bytes: number): void {
    this.#all.push(latencyMs)
    this.#bytes += bytes
    const window = this.#window
    window.count++
    window.bytes += bytes
    window.totalMs += latencyMs
    window.maxMs = Math.max(window.maxMs, latencyMs)
    const now = this.#io.host.clock.monotonic()
    if (now - window.since < reportMs) return
    const seconds = (now - window.since) / 1000
    this.#io.out(
      `${window.count} records sent, ${(window.count / seconds).toFixed(1)} records/sec (${(window.bytes / seconds / 1024 / 1024).toFixed(2)} MB/sec), ${(window.totalMs / window.count).toFixed(1)} ms avg latency, ${window.maxMs.toFixed(1)} ms max latency.\n`,
    )
    this.#window = { count: 0, bytes: 0, totalMs: 0, maxMs: 0, since: now }
  }
  total(): string {
    const seconds = (this.#io.host.clock.monotonic() - this.#started) / 1000
    const all = Float64Array.from(this.#all).sort()
    const at = (share: number): number => Math.round(all[Math.floor(all.length * share)] ?? 0)
    const average = all.length === 0 ? 0 : all.reduce((sum, one) => sum + one, 0) / all.length
    return `${all.length} records sent, ${(all.length / seconds).toFixed(6)} records/sec (${(this.#bytes / seconds / 1024 / 1024).toFixed(2)} MB/sec), ${average.toFixed(2)} ms avg latency, ${(all.at(-1) ?? 0).toFixed(2)} ms max latency, ${at(0.5)} ms 50th, ${at(0.95)} ms 95th, ${at(0.99)} ms 99th, ${at(0.999)} ms 99.9th.\n`
  }
}

/** Returns the value of each record. */
function payloadOf(options: Options): (index: number) => Buffer {
  const ways = ['record-size', 'payload-file', 'payload-monotonic'].filter((name) => options.has(name))
  if (ways.length !== 1) throw new OptionError('Give exactly one of --record-size, --payload-file and --payload-monotonic')
  if (ways[0] === 'payload-monotonic') return (index) => Buffer.from(String(index))
  if (ways[0] === 'record-size') {
    const size = options.number('record-size')!
    if (size <= 0) throw new OptionError('record-size should be greater than zero')
    // Letters, as Apache's tool takes them: they compress as they do there.
    const bytes = Buffer.from(Array.from({ length: size }, () => 65 + Math.floor(Math.random() * 26)))
    return () => bytes
  }
  const file = options.value('payload-file')!
  const delimiter = options.value('payload-delimiter')!.replaceAll('\\n', '\n').replaceAll('\\t', '\t').replaceAll('\\r', '\r')
  const text = readUserText(file)
  const values = (delimiter === '\n' ? linesOfText(text) : text.split(delimiter)).filter((value) => value !== '')
  if (values.length === 0) throw new OptionError(`File does not exist or empty file provided: ${file}`)
  const bytes = values.map((value) => Buffer.from(value))
  return () => bytes[Math.floor(Math.random() * bytes.length)]
}

export const kafkaProducerPerfTest: Tool = async (argv, io) => {
  if (argv.length === 0 || argv.includes('--help') || argv.includes('-h')) {
    io.out(`This tool measures how fast records are produced.\n${helpText(producerPerformanceOptions)}`)
    return 1
  }
  try {
    const options = new Options(producerPerformanceOptions, spread(argv))
    options.require('topic', 'num-records', 'throughput')
    const rate = Number(options.value('throughput'))
    if (!Number.isFinite(rate)) throw new OptionError(`--throughput ${options.value('throughput')}: a number is expected, -1 for no limit`)
    const properties = clientProperties(options.value('producer.config'), keyValues(options.values('producer-props'), 'producer-props'))
    if (!properties.get('bootstrap.servers')) throw new OptionError('Name the brokers: --producer-props bootstrap.servers=localhost:9092')
    const payload = payloadOf(options)
    const client = await clusterClient(io, { clientId: 'perf-producer-client', properties })
    try {
      const load = { io, count: options.number('num-records')!, rate, payload }
      const to = { ...producerFrom(properties), host: io.host, client, topic: options.value('topic')! }
      const durationMs = options.number('transaction-duration-ms')!
      const transactionalId = options.value('transactional-id')!
      return await measure(load, (then) =>
        durationMs > 0 ? new InTransactions({ ...to, ...then, transactionalId, durationMs }) : new RecordProducer({ ...to, ...then }),
      )
    } finally {
      await client.close()
    }
  } catch (error) {
    return refuseCommandLine(error, producerPerformanceOptions, io)
  }
}

interface Load {
  readonly io: ToolIo
  readonly count: number
  readonly rate: number
  readonly payload: (index: number) => Buffer
}
type Callbacks = Required<Pick<RecordProducerOptions, 'onError' | 'onDelivered'>>
/** Sends records in transactions of a given duration. `flush` commits the last one. */
class InTransactions implements Pick<RecordProducer, 'send' | 'flush'> {
  readonly #options: RecordProducerOptions & { durationMs: number }
  readonly #producer: TransactionalProducer
  #since: number | undefined

  constructor(options: RecordProducerOptions & { transactionalId: string; durationMs: number }) {
    this.#options = options
    // A transaction always waits for all in-sync replicas.
    const { host, client, transactionalId, onDelivered, acks: _, ...settings } = options
    this.#producer = new TransactionalProducer({ host, client, transactionalId, onDelivered, settings })
  }
  async send(record: NewRecord): Promise<void> {
    const { host, topic, durationMs } = this.#options
    if (this.#since !== undefined && host.clock.monotonic() - this.#since >= durationMs) await this.flush()
    if (this.#since === undefined) {
      await this.#producer.begin()
      this.#since = host.clock.monotonic()
    }
    await this.#producer.send(topic, record)
  }
  async flush(): Promise<void> {
    if (this.#since === undefined) return
    await this.#producer.commit()
    this.#since = undefined
  }
}
async function measure(
  { io, count, rate, payload }: Load,
  producerWith: (callbacks: Callbacks) => Pick<RecordProducer, 'send' | 'flush'>,
): Promise<number> {
  const { clock, timers } = io.host
  const latencies = new Latencies(io)
  let failures = 0
  const producer = producerWith({
    onError: (_, error) => {
      if (failures++ === 0) io.err(`A record was not delivered: ${error.message}`)
    },
    onDelivered: (records) => {
      const now = clock.now()
      for (const { timestamp, value } of records) latencies.add(now - Number(timestamp), value!.length)
    },
  })
  const begin = clock.monotonic()
  for (let index = 0; index < count; index++) {
    await producer.send({ key: null, value: payload(index), timestamp: clock.now() })
    if (rate > 0 && index % Math.max(1, Math.floor(rate / stepsPerSecond)) === 0) {
      const aheadMs = (index / rate) * 1000 - (clock.monotonic() - begin)
      if (aheadMs > 1) await timers.sleep(aheadMs)
    }
  }
  await producer.flush()
  io.out(latencies.total())
  if (failures > 0) io.err(`${failures} records were not delivered`)
  return failures > 0 ? 1 : 0
}

runAsProgram(import.meta.url, kafkaProducerPerfTest)
