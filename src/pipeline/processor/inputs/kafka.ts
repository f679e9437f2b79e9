import { recordId } from '../../elastic/document-ids.ts'
import { troubleLog } from '../../../host/retries.ts'
import { KafkaClient } from '../../../kafka/client/client.ts'
import { Fetcher, type Position } from '../../../kafka/client/fetcher.ts'
import { GroupMember } from '../../../kafka/client/group-member.ts'
import { GroupPositions } from '../../../kafka/client/position-sources.ts'
import { RecordConsumer, type ConsumedRecord } from '../../../kafka/client/record-consumer.ts'
import { JavaPattern, JavaPatternError } from '../../../text/java-pattern/java-pattern.ts'
import { codecOf } from '../codecs/codec.ts'
import type { Event, Fields } from '../event/event.ts'
import { kafkaSecurityOf, unusedClientSettings } from '../kafka-settings.ts'
import type { InputFactory } from '../plugin-io.ts'

/** The longest wait of a poll, and so of a stop. */
const pollMs = 500
const retryMs = 1_000
/** Compressed log lines become up to twenty times as large. */
const fetchBytesMax = 4 * 1024 * 1024

/** Reads topics as a member of a consumer group. Offsets are committed when the outputs have accepted the events. */
export const kafka: InputFactory = (settings, io, make) => {
  const { host } = io
  const bootstrapServers = settings.list('bootstrap_servers', ['localhost:9092']).join()
  const patternText = settings.text('topics_pattern')
  const pattern = patternText === undefined ? undefined : topicsPattern(settings, patternText)
  const topics = settings.list('topics', ['logstash'])
  const groupId = settings.text('group_id', 'logstash')
  const clientId = settings.text('client_id', 'logstash')
  const reset = settings.choice('auto_offset_reset', ['earliest', 'latest', 'none'], 'latest')
  const readCommitted = settings.choice('isolation_level', ['read_uncommitted', 'read_committed'], 'read_uncommitted') === 'read_committed'
  const decoration = settings.choice('decorate_events', ['none', 'basic', 'extended', 'false', 'true'], 'none')
  const commits = settings.boolean('enable_auto_commit', true)
  const autoCommitMs = commits ? settings.number('auto_commit_interval_ms', 5_000) : undefined
  const codec = codecOf(settings.get('codec'), 'plain', settings, io)
  const numbers = {
    sessionTimeoutMs: settings.number('session_timeout_ms', 10_000),
    heartbeatIntervalMs: settings.number('heartbeat_interval_ms', 3_000),
    rebalanceTimeoutMs: settings.number('max_poll_interval_ms', 300_000),
  }
  const recordsMax = Math.max(1, settings.number('max_poll_records', 4_096))
  const fetching = {
    recordsMax,
    minBytes: settings.number('fetch_min_bytes'),
    maxBytes: settings.number('fetch_max_bytes', fetchBytesMax),
    partitionMaxBytes: settings.number('max_partition_fetch_bytes'),
  }
  const security = kafkaSecurityOf(settings, io)
  settings.accept(
    ...unusedClientSettings,
    'consumer_threads',
    'poll_timeout_ms',
    'partition_assignment_strategy',
    'group_instance_id',
    'client_rack',
    'exclude_internal_topics',
  )

  const events = (consumed: ConsumedRecord): Event[] => {
    const { topic, partition, record } = consumed
    const made: Event[] = []
    const id = recordId(topic, partition, record)
    const take = (fields: Fields): void => {
      const event = make(fields)
      event.id = made.length === 0 ? id : `${id}-${made.length}`
      if (decoration !== 'none' && decoration !== 'false') event.metadata['kafka'] = decorated(consumed, groupId, decoration === 'extended')
      made.push(event)
    }
    codec.decode(record.value ?? Buffer.alloc(0), take)
    codec.flush(take)
    return made
  }

  const onReset = ({ topic, partition, offset: from, topicId }: Position, { offset: to, topicId: now }: Position): void => {
    const facts = { topic, partition, from, to }
    if (now !== topicId)
      io.logger.warn(
        'a topic was deleted and created again; reading the new one from its beginning. Unread records of the old one are lost',
        facts,
      )
    else if (to < from) io.logger.warn('a partition ends before the position of the group; continuing as auto_offset_reset says', facts)
    else {
      io.dropped(to - from)
      io.logger.error('records were deleted before they were read; raise the retention of the topic', { ...facts, records: to - from })
    }
  }

  let isStopped = false
  return {
    keepsPosition: true,
    async run(deliver) {
      const onTrouble = troubleLog(host, 'a request to Kafka failed; trying again', { servers: bootstrapServers })
      while (!isStopped) {
        const client = new KafkaClient({ host, bootstrapServers, clientId, security, callTimeoutMs: Infinity, onRetry: onTrouble })
        try {
          const wanted = async (): Promise<string[]> => (pattern === undefined ? [...topics] : matching(client, pattern))
          const member = new GroupMember({ host, client, groupId, ...defined(numbers) })
          const source = new GroupPositions({
            host,
            client,
            member,
            topics: wanted,
            metadataMaxAgeMs: 60_000,
            reset,
            readCommitted,
            createsTopics: pattern === undefined,
            followsTopicIds: true,
          })
          const fetcher = new Fetcher({
            host,
            client,
            readCommitted,
            offsetReset: reset,
            onTrouble: (error) => {
              source.doubt()
              onTrouble(error)
            },
            onReset: (from, to) => {
              source.doubt()
              onReset(from, to)
            },
            ...defined(fetching),
          })
          const consumer = new RecordConsumer({ host, fetcher, source, readCommitted, autoCommitMs, onTrouble })
          while (!isStopped) {
            await consumer.assign()
            for (const chunk of await consumer.poll(pollMs)) {
              // Events need much more memory than records.
              for (let from = 0; from < chunk.records.length && !isStopped; from += recordsMax) {
                const records = chunk.records.slice(from, from + recordsMax)
                await deliver(records.flatMap(events))
                const isLast = from + recordsMax >= chunk.records.length
                consumer.taken(chunk, isLast ? chunk.nextOffset : records.at(-1)!.record.offset + 1)
              }
            }
          }
          await consumer.commit()
          await source.close()
          fetcher.close()
        } catch (error) {
          if (isStopped) return
          io.logger.error('reading from Kafka failed; restarting the input at the committed offsets', {
            because: (error as Error).message,
          })
          await host.timers.sleep(retryMs)
        } finally {
          await client.close()
        }
      }
    },
    stop() {
      isStopped = true
    },
  }
}

/** Logstash hands it to Kafka's client, so it has Java's syntax and not Ruby's. */
function topicsPattern(settings: Parameters<InputFactory>[0], text: string): JavaPattern {
  try {
    return new JavaPattern(text)
  } catch (error) {
    if (!(error instanceof JavaPatternError)) throw error
    return settings.fail(`topics_pattern ${text} cannot be used: ${error.message}`, error)
  }
}
async function matching(client: KafkaClient, pattern: JavaPattern): Promise<string[]> {
  const { topics } = await client.retrying('Metadata', () => client.metadata(null))
  return topics.flatMap(({ name, isInternal }) => (name !== null && !isInternal && pattern.matches(name) ? [name] : []))
}
function decorated({ topic, partition, record }: ConsumedRecord, consumerGroup: string, withHeaders: boolean): Fields {
  const facts: Fields = {
    topic,
    partition,
    offset: record.offset,
    timestamp: Number(record.timestamp),
    consumer_group: consumerGroup,
    key: record.key?.toString() ?? null,
  }
  if (withHeaders)
    facts['headers'] = Object.fromEntries((record.headers ?? []).map(({ key, value }) => [key.toString(), value?.toString() ?? null]))
  return facts
}
function defined<T extends object>(options: T): Partial<{ [K in keyof T]: Exclude<T[K], undefined> }> {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as Partial<{
    [K in keyof T]: Exclude<T[K], undefined>
  }>
}
