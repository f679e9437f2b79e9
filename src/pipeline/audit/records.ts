/** Reads the records of topics between two moments. */
import type { Host } from '../../host/host.ts'
import type { KafkaClient } from '../../kafka/client/client.ts'
import { Fetcher } from '../../kafka/client/fetcher.ts'
import { earliest, latest, listOffsets, partitionName, type TopicPartition } from '../../kafka/client/offsets.ts'
import { RecordConsumer, type ConsumedRecord, type Position } from '../../kafka/client/record-consumer.ts'

interface RecordsOptions {
  readonly host: Host
  readonly client: KafkaClient
  readonly topics: readonly string[]
  /** In ms since 1970. Undefined means the beginning or the end of the log. */
  readonly fromMs: number | undefined
  readonly toMs: number | undefined
  readonly countMax: number
}
export class AuditError extends Error {}

export async function* recordsBetween({
  host,
  client,
  topics,
  fromMs,
  toMs,
  countMax,
}: RecordsOptions): AsyncGenerator<readonly ConsumedRecord[]> {
  const partitions: TopicPartition[] = []
  for (const topic of topics) {
    const { partitions: all } = await client.topic(topic, { allowAutoTopicCreation: false })
    partitions.push(...all.map(({ partitionIndex }) => ({ topic, partition: partitionIndex })))
  }
  const at = (timestamp: bigint) =>
    listOffsets(
      client,
      partitions.map((one) => ({ ...one, timestamp })),
    )
  const ends = await at(latest)
  const begins = await at(fromMs === undefined ? earliest : BigInt(fromMs))
  const stops = toMs === undefined ? ends : await at(BigInt(toMs))
  const left = new Map<string, number>()
  const positions: Position[] = []
  let count = 0
  for (const one of partitions) {
    const name = partitionName(one)
    const end = ends.get(name)!
    // −1 means that all records are older than the moment.
    const [begin, stop] = [begins.get(name)!, stops.get(name)!].map((offset) => (offset < 0 ? end : offset))
    if (begin >= stop) continue
    positions.push({ ...one, offset: begin })
    left.set(name, stop)
    count += stop - begin
  }
  if (count > countMax)
    throw new AuditError(
      `there are ${count} records between the two moments, and at most ${countMax} can be followed at a time; choose a shorter time with --from and --to`,
    )
  if (positions.length === 0) return

  let isNew = true
  const source = {
    get changed() {
      return isNew
    },
    assign: async () => {
      isNew = false
      return positions
    },
    commit: async () => {},
    close: async () => {},
  }
  const fetcher = new Fetcher({ host, client, offsetReset: 'earliest' })
  const consumer = new RecordConsumer({ host, fetcher, source, readCommitted: false, autoCommitMs: undefined, onTrouble: () => {} })
  try {
    await consumer.assign()
    while (left.size > 0) {
      for (const chunk of await consumer.poll(500)) {
        const name = partitionName(chunk)
        const stop = left.get(name)
        consumer.taken(chunk, chunk.nextOffset)
        if (stop === undefined) continue
        yield chunk.records.filter(({ record }) => record.offset < stop)
      }
      // Control batches and compaction leave gaps in the offsets, so the position decides.
      for (const position of fetcher.positions)
        if (position.offset >= (left.get(partitionName(position)) ?? 0)) left.delete(partitionName(position))
    }
  } finally {
    fetcher.close()
  }
}
