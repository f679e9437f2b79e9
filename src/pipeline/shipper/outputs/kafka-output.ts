/** Sends events to topics, in the order of their lines for each partition. Only an event that no batch can carry is dropped. */
import assert from 'node:assert'
import type { Host } from '../../../host/host.ts'
import { Retries, troubleLog, type Backoff } from '../../../host/retries.ts'
import { BatchProducer, type Partitions } from '../../../kafka/client/batch-producer.ts'
import { KafkaClient } from '../../../kafka/client/client.ts'
import type { BatchIdentity } from '../../../kafka/client/producer-identity.ts'
import { errors, RefusedError, type KafkaError } from '../../../kafka/protocol/errors.ts'
import { topicNameFault } from '../../../kafka/protocol/topic-names.ts'
import type { CodecName } from '../../../kafka/records/compression.ts'
import type { ClientSecurity } from '../../../security/client-security.ts'
import type { Counts } from '../counts.ts'
import type { ShippedEvent } from '../event.ts'
import { Packer, type Packed, type PackerOptions, type Packing } from './kafka-batches.ts'
import { KafkaJournal, keyOf, type SentBatch } from './kafka-journal.ts'
import type { Output, Span } from './output.ts'
import type { Partitioner } from './partitioner.ts'

export interface KafkaOutputOptions extends PackerOptions {
  readonly host: Host
  readonly counts: Counts
  readonly servers: string
  readonly clientId: string
  readonly security: ClientSecurity | undefined
  readonly topicOf: (event: ShippedEvent) => string
  /** The names that stand in the configuration. Others come from the fields of events. */
  readonly writtenTopics: ReadonlySet<string>
  readonly partitioner: Partitioner
  readonly acks: -1 | 0 | 1
  readonly compression: CodecName
  readonly level: number | undefined
  readonly brokerTimeoutMs: number
  readonly backoff: Backoff
  readonly faultOf: Output['faultOf']
}
interface Topic {
  readonly name: string
  readonly producer: BatchProducer
  /** The size of its batches. It shrinks when the topic refuses one as too large. */
  sizeMax: number
}
/** The events of a span for one partition. */
interface Share {
  readonly span: Span
  readonly topic: Topic
  readonly partition: number
  readonly keyless: boolean
  readonly events: ShippedEvent[]
  /** The batches that an earlier process has sent and this one has not reached yet, in order. */
  sent: readonly SentBatch[]
}
/** A topic that is being created or a new leader is no reason for a log line yet. */
const patienceMs = 1_000
const tooLarge: readonly KafkaError[] = [errors.messageTooLarge, errors.recordListTooLarge]

export class KafkaOutput implements Output {
  unfinished: readonly Span[] = []
  readonly faultOf: Output['faultOf']
  readonly #options: KafkaOutputOptions
  readonly #client: KafkaClient
  readonly #retries: Retries
  readonly #packer: Packer
  readonly #journalPath: string
  #journal: KafkaJournal | undefined
  readonly #sent = new Map<string, SentBatch[]>()
  readonly #topics = new Map<string, Topic>()
  /** Resolves when the last span waits in the turns of its partitions. A later span must not overtake one that waits for a topic. */
  #queued: Promise<unknown> = Promise.resolve()
  #isForgetful = false

  constructor(options: KafkaOutputOptions, journalPath: string) {
    const { host, servers, clientId, security, backoff } = options
    const onTrouble = troubleLog(host, 'Kafka does not accept events; trying again', { servers }, patienceMs)
    this.faultOf = options.faultOf
    this.#options = options
    this.#journalPath = journalPath
    this.#packer = new Packer(options)
    this.#retries = new Retries(host.timers, onTrouble, backoff)
    this.#client = new KafkaClient({ host, bootstrapServers: servers, clientId, security, callTimeoutMs: Infinity, onRetry: onTrouble })
  }
  async open(): Promise<void> {
    const { journal, sent } = await KafkaJournal.open(this.#options.host.disk, this.#journalPath)
    this.#journal = journal
    for (const batch of sent) this.#sent.set(keyOf(batch), [...(this.#sent.get(keyOf(batch)) ?? []), batch])
    this.unfinished = [...this.#sent.values()].map(([first]) => first)
  }
  #topic(name: string): Topic {
    let topic = this.#topics.get(name)
    if (!topic) {
      const { host, acks, brokerTimeoutMs: requestTimeoutMs, writtenTopics, keyOf: keyFor } = this.#options
      // A refusal that the configuration causes would drop every event, so the events wait for an administrator instead.
      const returned = [
        ...tooLarge,
        errors.invalidTimestamp,
        ...(keyFor ? [errors.invalidRecord] : []),
        ...(writtenTopics.has(name) ? [] : [errors.invalidTopicException]),
      ]
      const [client, retries] = [this.#client, this.#retries]
      const producer = new BatchProducer({ host, client, topic: name, acks, requestTimeoutMs, retries, returned })
      this.#topics.set(name, (topic = { name, producer, sizeMax: this.#packer.usualSizeMax }))
    }
    return topic
  }

  async write(events: readonly ShippedEvent[], span: Span): Promise<void> {
    const queued = this.#queued.then(async () => (await this.#shares(events, span)).map((share) => this.#queue(share)))
    this.#queued = queued
    await Promise.all(await queued)
  }
  async #shares(events: readonly ShippedEvent[], span: Span): Promise<Share[]> {
    const { topicOf, keyOf: keyFor, partitioner, counts } = this.#options
    const sent = this.#sent.get(keyOf(span)) ?? []
    this.#sent.delete(keyOf(span))
    const shares = new Map<string, Share>()
    /** A text is the reason why the topic cannot be used. */
    const topics = new Map<string, (Partitions & { keyless?: number }) | string>()
    /** Most events belong to the same share as the one before. */
    let last: Share | undefined
    for (const event of events) {
      const name = topicOf(event)
      let known = topics.get(name)
      if (known === undefined) topics.set(name, (known = await this.#partitionsOf(name)))
      if (typeof known === 'string') {
        counts.drop(event, span, known)
        continue
      }
      const chosen = partitioner.partitionOf(event, keyFor?.(event) ?? null, known.count)
      const partition =
        chosen ??
        (known.keyless ??=
          sent.find(({ topic, keyless }) => topic === name && keyless)?.partition ?? partitioner.next(known.count, known.available))
      if (last?.topic.name !== name || last.partition !== partition) last = shares.get(`${name} ${partition}`)
      if (!last) {
        const own = sent.filter((batch) => batch.topic === name && batch.partition === partition).sort((a, b) => a.part - b.part)
        last = { span, topic: this.#topic(name), partition, keyless: chosen === undefined, events: [], sent: own }
        shares.set(`${name} ${partition}`, last)
      }
      last.events.push(event)
    }
    return [...shares.values()]
  }
  async #partitionsOf(name: string): Promise<Partitions | string> {
    if (name === '') return 'it has no topic. Add a topic without conditions to output.kafka, or a default: %{[field]:other}'
    const fault = topicNameFault(name)
    if (fault !== undefined) return `its topic is invalid: ${fault.slice(0, 400)}`
    const found = await this.#topic(name).producer.partitions()
    return found instanceof RefusedError ? found.message : found
  }
  #queue(share: Share): Promise<void> {
    const batches = this.#pack(share, share.events, { counts: share.sent.map(({ count }) => count) })
    return share.topic.producer.inTurn(share.partition, () => this.#deliver(share, share.partition, batches, 0))
  }
  #pack({ span, topic }: Share, events: readonly ShippedEvent[], packing: Partial<Packing>): Packed[] {
    const { compression, level, counts, eventSizeMax } = this.#options
    const onTooLarge = (event: ShippedEvent): void => counts.drop(event, span, `it is larger than max_message_bytes, ${eventSizeMax}`)
    const batches = this.#packer.pack(events, { sizeMax: topic.sizeMax, onTooLarge, ...packing })
    // Earlier batches of the partition may still be on their way. Compress these meanwhile.
    for (const { batch } of batches) void batch.compress(compression, { gzip: level })
    return batches
  }

  /** Sends `batches[from]` and the later ones. A refused batch is replaced by others, so the place in the list is the journal's `part`. */
  async #deliver(share: Share, partition: number, batches: Packed[], from: number): Promise<void> {
    const { host, counts } = this.#options
    const { topic, span } = share
    for (let part = from; part < batches.length;) {
      const packed = batches[part]
      const { events, batch } = packed
      const refusal = await this.#append(share, partition, packed, part)
      if (refusal === 'gone') {
        const found = await topic.producer.partitions()
        const other = found instanceof RefusedError ? 0 : partition % found.count
        if (other === partition) continue
        return topic.producer.inTurn(other, () => this.#deliver(share, other, batches, part))
      }
      this.#packer.release(packed)
      if (!refusal) part++
      else if (refusal.error === errors.invalidTimestamp && !packed.isRestamped)
        // The event keeps its own time in `@timestamp`.
        batches.splice(part, 1, ...this.#pack(share, events, { timestamp: host.clock.now(), counts: [events.length] }))
      else if (events.length === 1 || refusal.error === errors.invalidTopicException) {
        for (const event of events) counts.drop(event, span, `Kafka rejected it: ${refusal.message}`)
        part++
      } else {
        if (tooLarge.includes(refusal.error)) topic.sizeMax = Math.min(topic.sizeMax, Math.ceil(batch.size / 2))
        batches.splice(part, 1, ...this.#pack(share, events, { counts: [events.length >> 1] }))
      }
    }
  }
  async #append(share: Share, partition: number, { events, batch }: Packed, part: number): Promise<RefusedError | 'gone' | undefined> {
    const { host, compression, level } = this.#options
    const { topic, span, keyless } = share
    const ready = { count: batch.count, seal: (identity: BatchIdentity | undefined) => batch.seal(compression, { gzip: level }, identity) }
    const sum = events.reduce((all, { offset }) => (all + offset) % 2 ** 32, 0)
    const name = { topic: topic.name, partition, path: span.path, from: span.from, to: span.to }
    const sent = share.sent.find((before) => before.part === part)
    if (sent) share.sent = share.sent.filter((before) => before !== sent)
    if (sent?.count === batch.count && (sent.sum ?? sum) === sum) {
      if (sent.isTaken) return undefined
      const { producerId, producerEpoch, baseSequence } = sent
      const outcome = await topic.producer.append(partition, ready, { identity: { producerId, producerEpoch, baseSequence } })
      if (outcome !== 'unknown') return outcome
      host.logger.warn('it is unknown whether Kafka has these lines from before the last start; they may be there twice', name)
    } else if (sent) host.logger.warn('the settings or the file changed since the last start; these lines may be in Kafka twice', name)
    const about = { ...span, topic: topic.name, partition: share.partition, part, keyless, count: batch.count, sum }
    const outcome = await topic.producer.append(partition, ready, { onSending: (identity) => this.#remember({ ...about, ...identity }) })
    assert(outcome !== 'unknown', 'only a given identity can be unknown')
    return outcome
  }
  async #remember(batch: SentBatch): Promise<void> {
    try {
      await this.#journal?.sending(batch)
      this.#isForgetful = false
    } catch (error) {
      if (!this.#isForgetful)
        this.#options.host.logger.warn(
          'batches on their way to Kafka cannot be written down; some may be there twice if this program ends now',
          { path: this.#journalPath, because: (error as Error).message },
        )
      this.#isForgetful = true
    }
  }
  settled(span: Span): void {
    this.#journal?.settled(span)
  }
  saved(isLast: boolean): void {
    this.#journal?.saved(isLast)
  }
  async check(): Promise<string[]> {
    const { brokers } = await this.#client.metadata([])
    return brokers.map(({ nodeId, host, port }) => `broker ${nodeId} at ${host}:${port}`)
  }
  async close(): Promise<void> {
    this.#retries.close()
    await this.#client.close()
    await this.#journal?.close()
  }
}
