/**
 * Transactions in a cluster of Apache and Ottla: each broker of one is replaced by one of the other on the same folder, while Kafka's
 * TransactionalMessageCopier works. Coordinators move with every replacement, and Apache and Ottla send markers to each other.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { kafkaAt } from '../kafkajs.ts'
import { run, until } from '../process.ts'
import { describeWith, smallJava, unique, where } from '../programs.ts'
import { Reader } from '../reader.ts'
import { startKafka, startZookeeper, type Maker, type Server } from '../target.ts'
import { createTopics } from '../topics.ts'

const portion = 1_500
/** The broker and its replacement. Apache and Ottla lead, coordinate and follow in turn. */
const replacements: readonly (readonly [0 | 1, Maker])[] = [
  [0, 'apache'],
  [1, 'ottla'],
  [0, 'ottla'],
  [1, 'apache'],
]

describeWith(['apache'], 'transactions while Apache’s and Ottla’s brokers replace one another', () => {
  let zookeeper: Server
  const brokers: Server[] = []
  const config = {
    'zookeeper.session.timeout.ms': 30_000,
    'controlled.shutdown.max.retries': 50,
    'controlled.shutdown.retry.backoff.ms': 500,
    'offsets.topic.replication.factor': 2,
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.replication.factor': 2,
    'transaction.state.log.num.partitions': 1,
    'transaction.state.log.min.isr': 1,
  }
  const start = (index: number, maker: Maker, before?: Server): Promise<Server> =>
    startKafka({
      maker,
      zookeeper: zookeeper.address,
      config: { ...config, 'broker.id': index + 1 },
      ...(before && { directory: before.directory, port: before.port }),
    })
  const folders: Server[] = []
  beforeAll(async () => {
    zookeeper = await startZookeeper()
    for (const [index, maker] of (['ottla', 'apache'] as const).entries()) brokers.push(await start(index, maker))
    // Their folders are temporary, and are removed at the end.
    folders.push(...brokers)
  })
  afterAll(async () => {
    for (const server of [...brokers, ...folders]) await server.dispose()
    await zookeeper?.dispose()
  })

  test('each record is copied once and in order, with random aborts', { timeout: 1_200_000 }, async () => {
    const kafka = kafkaAt(brokers.map(({ address }) => address))
    const [input, output] = [unique('input'), unique('output')]
    const admin = kafka.admin()
    await admin.connect()
    await createTopics(
      admin,
      brokers.map(({ address }) => address),
      { topic: input, replicaAssignment: [{ partition: 0, replicas: [1, 2] }] },
      { topic: output, replicaAssignment: [{ partition: 0, replicas: [2, 1] }] },
    )
    // Records that are copied once must be written once.
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
    await producer.connect()
    let sent = 0
    const send = async (): Promise<void> => {
      await producer.send({
        topic: input,
        acks: -1,
        messages: Array.from({ length: portion }, (_, index) => ({ partition: 0, value: `m${sent + index}` })),
      })
      sent += portion
    }
    const inSync = (): Promise<unknown> =>
      until('both brokers in sync', async () => {
        // The topic does not exist yet, or has no leader at the moment.
        const { topics } = await admin
          .fetchTopicMetadata({ topics: [input, output, '__transaction_state', '__consumer_offsets'] })
          .catch(() => ({ topics: [] }))
        return (
          topics.length === 4 && topics.every(({ partitions }) => partitions.every(({ isr, leader }) => isr.length === 2 && leader > 0))
        )
      })
    const [transactionalId, group] = [unique('copier'), unique('group')]
    /** Copies the records that exist at its start. Each copier continues where the previous one stopped. */
    const copy = () =>
      run(
        'java',
        [
          ...smallJava,
          '-cp',
          where('apache'),
          'org.apache.kafka.tools.TransactionalMessageCopier',
          '--broker-list',
          brokers.map(({ address }) => address).join(),
          '--transactional-id',
          transactionalId,
          '--input-topic',
          input,
          '--input-partition',
          '0',
          '--output-topic',
          output,
          '--max-messages',
          String(portion),
          '--consumer-group',
          group,
          '--transaction-size',
          '10',
          '--enable-random-aborts',
          '--group-mode',
        ],
        { timeoutMs: 500_000 },
      )
    /** Undefined if there is no leader, or if it is unknown. */
    const written = () =>
      admin.fetchTopicOffsets(output).then(
        ([{ high }]) => Number(high),
        () => undefined,
      )
    for (const [index, maker] of replacements) {
      await send()
      const before = await until('how much is written', written)
      const copying = copy()
      await Promise.race([copying, until('transactions are under way', async () => ((await written()) ?? 0) > before + 50, 500_000)])
      const old = brokers[index]
      await old.stop()
      brokers[index] = await start(index, maker, old)
      const { code, stdout, stderr } = await copying
      if (code !== 0 || !stdout.includes('"stage":"ShutdownComplete"'))
        throw new Error(`the copier ended with ${code}\n${stdout.slice(-3_000)}\n${stderr.slice(-3_000)}`)
      await inSync()
    }
    const all = sent

    const reader = await Reader.open(kafka, output)
    await producer.send({ topic: output, acks: -1, messages: [{ partition: 0, value: 'end' }] })
    await until('the end', () => reader.values().includes('end'))
    await reader.close()
    for (const client of [producer, admin]) await client.disconnect()
    const values = reader.values()
    expect(values.slice(0, values.indexOf('end'))).toEqual(Array.from({ length: all }, (_, index) => `m${index}`))
  })
})
