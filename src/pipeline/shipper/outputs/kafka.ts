/** The settings of `output.kafka`. */
import { join } from 'node:path'
import { topicNameFault } from '../../../kafka/protocol/topic-names.ts'
import type { CodecName } from '../../../kafka/records/compression.ts'
import { encodedHeaders } from '../../../kafka/records/text-batch.ts'
import { EventEncoder } from '../event.ts'
import { formatString } from '../format-string.ts'
import { backoffOf } from './backoff.ts'
import { choice } from './choice.ts'
import { codecFaultOf, writableOf } from './codec.ts'
import { KafkaOutput, type KafkaOutputOptions } from './kafka-output.ts'
import { kafkaSecurityOf } from './kafka-security.ts'
import type { OutputFactory } from './output.ts'
import { partitionerOf } from './partitioner.ts'

const codecs: Readonly<Record<string, CodecName>> = {
  none: 'none',
  no: 'none',
  off: 'none',
  gzip: 'gzip',
  snappy: 'snappy',
  lz4: 'lz4',
  zstd: 'zstd',
}
/** A new leader is elected within a second or two. */
const backoff = { firstMs: 100, maxMs: 1_000 }

export const kafka: OutputFactory = (settings, { host, dataDir, metadata, counts }) => {
  const servers = settings.list('hosts')
  if (servers.length === 0) settings.fail('hosts', null, 'at least one broker, such as localhost:9092')
  const acks = settings.number('required_acks', -1)
  if (acks !== 0 && acks !== 1 && acks !== -1) settings.fail('required_acks', acks, '0, 1 or -1')
  const compression = settings.text('compression', 'gzip').toLowerCase()
  if (!Object.hasOwn(codecs, compression)) settings.fail('compression', compression, 'none, gzip, snappy, lz4 or zstd')
  const level = settings.number('compression_level', 4)
  const keyText = settings.text('key')
  const written = [settings, ...settings.sections('topics')].flatMap((section) => {
    const name = section.text('topic', '')
    if (name === '' || name.includes('%{') || section.get('mappings') !== undefined) return []
    if (topicNameFault(name) !== undefined) section.fail('topic', name, "a name of at most 249 letters, digits, '.', '_' and '-'")
    return [name]
  })
  const options: KafkaOutputOptions = {
    host,
    counts,
    backoff: backoffOf(settings, backoff),
    writtenTopics: new Set(written),
    servers: servers.join(),
    clientId: settings.text('client_id', 'beats'),
    security: kafkaSecurityOf(settings, host),
    topicOf: choice(settings, 'topic', 'topics'),
    keyOf: keyText === undefined || keyText === '' ? undefined : formatString(keyText),
    headers: encodedHeaders(
      settings
        .sections('headers')
        .map((header) => ({ key: header.text('key') ?? header.fail('key', null, 'a text'), value: header.text('value', '') })),
    ),
    partitioner: partitionerOf(settings, host.random),
    acks: acks as -1 | 0 | 1,
    compression: codecs[compression],
    level: level < 0 ? undefined : level,
    eventSizeMax: settings.size('max_message_bytes', 1_000_000),
    brokerTimeoutMs: settings.duration('broker_timeout', 10_000),
    faultOf: codecFaultOf(settings),
    writable: writableOf(settings, new EventEncoder(metadata)),
  }
  settings.accept('version', 'worker', 'workers', 'bulk_max_size', 'bulk_flush_frequency', 'timeout', 'channel_buffer_size', 'keep_alive')
  settings.accept('metadata', 'max_retries', 'queue')
  return new KafkaOutput(options, join(dataDir, 'kafka-journal.jsonl'))
}
