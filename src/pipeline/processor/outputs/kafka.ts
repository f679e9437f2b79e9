import { Retries, troubleLog } from '../../../host/retries.ts'
import { KafkaClient } from '../../../kafka/client/client.ts'
import { RecordProducer, RecordTooLargeError } from '../../../kafka/client/record-producer.ts'
import { errors, RefusedError, type KafkaError } from '../../../kafka/protocol/errors.ts'
import { topicNameFault } from '../../../kafka/protocol/topic-names.ts'
import type { NewRecord } from '../../../kafka/records/record.ts'
import { codecOf } from '../codecs/codec.ts'
import type { Refused } from '../dead-letters.ts'
import type { Event } from '../event/event.ts'
import { Template } from '../event/template.ts'
import { kafkaSecurityOf, unusedClientSettings } from '../kafka-settings.ts'
import type { OutputFactory } from '../plugin-io.ts'

const finalErrors: readonly KafkaError[] = [errors.messageTooLarge, errors.recordListTooLarge, errors.invalidRecord]
/** Topic names can come from fields. With more topics than this, events become dead letters. */
const topicsMax = 1_000

/** Writes events to topics. */
export const kafka: OutputFactory = (settings, io) => {
  const { host } = io
  const bootstrapServers = settings.list('bootstrap_servers', ['localhost:9092']).join()
  const topic = new Template(settings.required('topic_id'), io.zones)
  const fault = topic.isPlain ? topicNameFault(topic.text) : undefined
  if (fault !== undefined) settings.fail(`topic_id: ${fault}`)
  const keyText = settings.text('message_key')
  const key = keyText === undefined ? undefined : new Template(keyText, io.zones)
  const codec = codecOf(settings.get('codec'), 'plain', settings, io)
  const acks = settings.choice('acks', ['0', '1', 'all', '-1'], '1')
  const compression = settings.choice('compression_type', ['none', 'gzip', 'snappy', 'lz4', 'zstd'], 'none')
  const clientId = settings.text('client_id', 'logstash')
  const batchSize = settings.number('batch_size', 16_384)
  const lingerMs = settings.number('linger_ms', 0)
  const maxRequestSize = settings.number('max_request_size', 1_048_576)
  const bufferMemory = settings.number('buffer_memory', 33_554_432)
  const security = kafkaSecurityOf(settings, io)
  const headers = settings.texts('message_headers').map(([name, value]) => ({ key: name, value: new Template(value, io.zones) }))
  const partitioner = settings.choice('partitioner', ['default', 'round_robin', 'uniform_sticky'], 'default')
  const partitioning = ({ default: 'byKey', round_robin: 'roundRobin', uniform_sticky: 'sticky' } as const)[partitioner]
  settings.accept(...unusedClientSettings, 'retries', 'metadata_fetch_timeout_ms')
  const onRetry = troubleLog(host, 'Kafka does not accept records; trying again', { servers: bootstrapServers })
  const retries = new Retries(host.timers, onRetry)
  const client = new KafkaClient({ host, bootstrapServers, clientId, security, callTimeoutMs: Infinity, onRetry })
  const producers = new Map<string, RecordProducer>()
  /** What to do if the record fails. */
  const handlers = new WeakMap<NewRecord, (error: Error) => void>()

  const producerFor = (name: string): RecordProducer | undefined => {
    let producer = producers.get(name)
    if (!producer && producers.size < topicsMax) {
      producer = new RecordProducer({
        host,
        client,
        topic: name,
        acks: acks === 'all' ? -1 : (Number(acks) as -1 | 0 | 1),
        idempotent: acks === 'all' || acks === '-1',
        compression,
        compressionLevels: {},
        partitioning,
        batchSize,
        lingerMs,
        bufferMemory,
        maxRequestSize,
        requestTimeoutMs: 30_000,
        maxBlockMs: Infinity,
        retries: Infinity,
        retryBackoffMs: 100,
        deliveryTimeoutMs: Infinity,
        onError: (record, error) => handlers.get(record)!(error),
      })
      producers.set(name, producer)
    }
    return producer
  }
  /** Whether the event itself is the cause. After any other failure, it waits until an administrator has removed the cause. */
  const isFinal = (error: Error): boolean =>
    error instanceof RecordTooLargeError ||
    (error instanceof RefusedError &&
      (finalErrors.includes(error.error) || (error.error === errors.invalidTopicException && !topic.isPlain)))
  /** Returns the events to send again. */
  const send = async (events: readonly Event[], refused: Refused[]): Promise<Refused[]> => {
    const used = new Set<RecordProducer>()
    const again: Refused[] = []
    /** Metadata that failed for one event would fail for the next. */
    const unusable = new Map<string, Error>()
    for (const event of events) {
      const name = topic.of(event)
      const fault = topicNameFault(name)
      const producer = fault === undefined ? producerFor(name) : undefined
      if (!producer) {
        refused.push({
          event,
          reason: `topic ${name.slice(0, 300)}: ${fault?.slice(0, 400) ?? `this output already writes to ${topicsMax} topics`}`,
        })
        continue
      }
      const record: NewRecord = {
        timestamp: host.clock.now(),
        key: key?.of(event) ?? null,
        value: codec.encode(event),
        headers: headers.map((header) => ({ key: header.key, value: header.value.of(event) })),
      }
      const failed = (error: Error): void => void (isFinal(error) ? refused : again).push({ event, reason: error.message })
      handlers.set(record, failed)
      used.add(producer)
      if (!unusable.has(name)) await producer.send(record).catch((error: Error) => unusable.set(name, error))
      if (unusable.has(name)) failed(unusable.get(name)!)
    }
    await Promise.all([...used].map((producer) => producer.flush()))
    return again
  }
  const close = (): Promise<void> => {
    retries.close()
    return client.close()
  }
  return {
    async write(events) {
      const refused: Refused[] = []
      let left = events
      await retries.until(async () => {
        const again = await send(left, refused)
        left = again.map(({ event }) => event)
        if (again.length > 0) throw new Error(again[0].reason)
      })
      await io.refused(refused)
    },
    close,
    giveUp: () => void close(),
  }
}
