import { afterAll, beforeAll, expect, test } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { createTopic } from '../../../src/kafka/admin/topics.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { Fetcher } from '../../../src/kafka/client/fetcher.ts'
import { committedOffsets } from '../../../src/kafka/client/group-member.ts'
import { SinglePartition } from '../../../src/kafka/client/position-sources.ts'
import { RecordConsumer } from '../../../src/kafka/client/record-consumer.ts'
import { TransactionalProducer } from '../../../src/kafka/client/transactional-producer.ts'
import { Ottla } from '../../../src/ottla.ts'

const host = nodeHost({ logger: silentLogger })
let ottla: Ottla
let client: KafkaClient
beforeAll(async () => {
  ottla = await Ottla.start()
  client = new KafkaClient({ host, bootstrapServers: ottla.bootstrapServers })
})
afterAll(async () => {
  await client.close()
  await ottla.stop()
})

const producerOf = (transactionalId: string) => new TransactionalProducer({ host, client, transactionalId, settings: { lingerMs: 5 } })
const record = (value: string) => ({ key: null, value: Buffer.from(value) })
/** The committed records of partition 0, in order. */
async function committed(topic: string): Promise<string[]> {
  const fetcher = new Fetcher({ host, client, readCommitted: true, maxWaitMs: 50 })
  const source = new SinglePartition(client, { topic, partition: 0 }, { from: 'earliest', readCommitted: true, createsTopics: false })
  const consumer = new RecordConsumer({ host, fetcher, source, readCommitted: true, autoCommitMs: undefined, onTrouble() {} })
  await consumer.assign()
  const values: string[] = []
  for (let chunks = await consumer.poll(300); chunks.length > 0; chunks = await consumer.poll(300))
    for (const chunk of chunks) {
      values.push(...chunk.records.map((one) => String(one.record.value)))
      consumer.taken(chunk, chunk.nextOffset)
    }
  fetcher.close()
  return values
}

test('readers of committed records see whole transactions, and nothing of an aborted one', async () => {
  for (const name of ['left', 'right']) await createTopic(client, { name, partitions: 1 })
  const producer = producerOf('whole')
  for (const [word, ends] of [
    ['one', 'commit'],
    ['two', 'abort'],
    ['three', 'commit'],
  ] as const) {
    await producer.begin()
    await producer.send('left', record(word))
    await producer.send('right', record(word))
    expect(await committed('left')).not.toContain(word)
    await producer[ends]()
  }
  expect(await committed('left')).toEqual(['one', 'three'])
  expect(await committed('right')).toEqual(['one', 'three'])
})

test('offsets of a group move with the transaction', async () => {
  await createTopic(client, { name: 'read', partitions: 1 })
  const producer = producerOf('offsets')
  const at = { topic: 'read', partition: 0 }
  await producer.begin()
  await producer.sendOffsets({ groupId: 'readers' }, [{ ...at, offset: 5 }])
  await producer.abort()
  expect(await committedOffsets(client, 'readers', [at])).toEqual(new Map())
  await producer.begin()
  await producer.sendOffsets({ groupId: 'readers' }, [{ ...at, offset: 6 }])
  await producer.commit()
  // The commit is answered before its marker is written, and the offsets show only then.
  await expect.poll(() => committedOffsets(client, 'readers', [at]), { timeout: 10_000 }).toEqual(new Map([['read-0', 6]]))
})

test('a new producer with the same transactional id fences the old one and aborts its transaction', async () => {
  await createTopic(client, { name: 'fenced', partitions: 1 })
  const old = producerOf('same')
  await old.begin()
  await old.send('fenced', record('old'))
  await host.timers.sleep(100)
  const successor = producerOf('same')
  await successor.begin()
  await successor.send('fenced', record('new'))
  await successor.commit()
  await old.send('fenced', record('too late'))
  await expect(old.commit()).rejects.toThrow('must be aborted')
  await expect(old.abort()).rejects.toThrow()
  await successor.begin()
  await successor.send('fenced', record('newer'))
  await successor.commit()
  expect(await committed('fenced')).toEqual(['new', 'newer'])
})

test('a transaction with a record that was refused cannot be committed, and the next one can', async () => {
  await createTopic(client, { name: 'small', partitions: 1, configs: [{ name: 'max.message.bytes', value: '1000' }] })
  const producer = producerOf('refused')
  await producer.begin()
  await producer.send('small', record('a'))
  await producer.send('small', record('x'.repeat(2_000)))
  await expect(producer.commit()).rejects.toThrow('must be aborted')
  await producer.abort()
  await producer.begin()
  // The broker rejects the whole batch, and the producer splits it.
  for (let index = 0; index < 30; index++) await producer.send('small', record(`${index}`.padEnd(50)))
  await producer.commit()
  expect((await committed('small')).map(Number)).toEqual(Array.from({ length: 30 }, (_, index) => index))
})
