/**
 * A broker and its ZooKeeper server under a mixed load for `SOAK` minutes (an hour says something): steady and transactional producers,
 * groups whose members come and go, topics and sessions that live for a moment, retention that deletes all the time. Memory, open files and
 * latency must not grow.
 */
import { existsSync, readdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Producer } from 'kafkajs'
import { expect, test } from 'vitest'
import { nodeHost } from '../../../src/host/node.ts'
import { silentLogger } from '../../../src/host/logger.ts'
import { ZooKeeperClient } from '../../../src/zookeeper/client/client.ts'
import { kafkaAt } from '../kafkajs.ts'
import { residentMiB } from '../process.ts'
import { LastingConsumer } from '../reader.ts'
import { useCluster, type Server } from '../target.ts'
import { makeTopics } from '../topics.ts'

const minutes = Number(process.env.SOAK ?? 1)
const samplesMax = 120
const sampleMs = Math.max(2_000, (minutes * 60_000) / samplesMax)
const rows = 6

interface Sample {
  readonly brokerMiB: number
  readonly zookeeperMiB: number
  readonly openFiles: number
  readonly writesMs: readonly number[]
}

const cluster = useCluster({
  kafka: { config: { 'log.retention.check.interval.ms': 1_000, 'log.segment.delete.delay.ms': 1_000, 'log.cleaner.backoff.ms': 1_000 } },
})

test.skipIf(!existsSync('/proc/self/status'))(
  `memory, open files and latency stay flat for ${minutes} minutes`,
  async () => {
    const { kafka: broker, zookeeper } = cluster
    const clients = kafkaAt([broker.address])
    const host = nodeHost({ logger: silentLogger })
    const settings = (pairs: Record<string, string>) => Object.entries(pairs).map(([name, value]) => ({ name, value }))
    await makeTopics(
      [broker.address],
      { topic: 'events', numPartitions: 6, configEntries: settings({ 'segment.bytes': '4000000', 'retention.bytes': '16000000' }) },
      { topic: 'states', numPartitions: 2, configEntries: settings({ 'cleanup.policy': 'compact', 'segment.bytes': '1000000' }) },
      { topic: 'probe', numPartitions: 1, configEntries: settings({ 'segment.bytes': '1000000', 'retention.bytes': '2000000' }) },
    )
    const producers: Producer[] = []
    const producer = async (transactionalId?: string): Promise<Producer> => {
      const opened = clients.producer({ allowAutoTopicCreation: false, idempotent: true, maxInFlightRequests: 1, transactionalId })
      await opened.connect()
      producers.push(opened)
      return opened
    }
    let isOver = false
    const counts = { records: 0, read: 0, transactions: 0, topics: 0, sessions: 0 }
    /** Repeats a piece of the load, with a pause after each. */
    const repeat = async (pauseMs: number, work: (round: number) => Promise<void>): Promise<void> => {
      for (let round = 0; !isOver; round++) {
        await work(round)
        await sleep(pauseMs)
      }
    }
    const value = 'x'.repeat(1_000)
    const reading = (groupId: string) =>
      LastingConsumer.open(clients, { groupId, sessionTimeout: 10_000, maxWaitTimeInMs: 200 }, 'events', {
        eachBatch: async ({ batch }) => void (counts.read += batch.messages.length),
      })

    let writesMs: number[] = []
    const [steady, probe, transactional, member] = await Promise.all([producer(), producer(), producer('endurance'), reading('steady')])
    const admin = clients.admin()
    await admin.connect()
    const load = [
      repeat(20, async (round) => {
        const messages = Array.from({ length: 50 }, (_, index) => ({ key: `${round}-${index}`, value }))
        await steady.send({ topic: 'events', messages })
        counts.records += messages.length
      }),
      repeat(20, async () => {
        const began = performance.now()
        await probe.send({ topic: 'probe', messages: [{ value: 'a record' }] })
        writesMs.push(performance.now() - began)
      }),
      repeat(50, async (round) => {
        const transaction = await transactional.transaction()
        await transaction.send({ topic: 'states', messages: [{ key: `key-${round % 500}`, value }] })
        await (round % 5 === 4 ? transaction.abort() : transaction.commit())
        counts.transactions++
      }),
      repeat(5_000, async (round) => {
        const visitor = await reading(round % 2 === 0 ? 'steady' : `visitor-${round}`)
        await sleep(5_000)
        await visitor.close()
      }),
      repeat(2_000, async (round) => {
        const topic = `moment-${round}`
        await makeTopics([broker.address], { topic, numPartitions: 3 })
        await admin.deleteTopics({ topics: [topic] })
        counts.topics++
      }),
      repeat(500, async () => {
        const session = await ZooKeeperClient.connect(host, { connect: zookeeper.address, sessionTimeoutMs: 10_000 })
        const path = await session.create('/moment-', value, { mode: 'ephemeralSequential' })
        await session.getData(path, { watch: () => {} })
        await session.setData(path, 'changed')
        await session.close()
        counts.sessions++
      }),
    ]

    const samples: Sample[] = []
    const failed = Promise.all(load).then(() => undefined)
    failed.catch(() => {})
    for (const end = performance.now() + minutes * 60_000; performance.now() < end;) {
      await Promise.race([sleep(sampleMs), failed])
      samples.push({
        brokerMiB: residentMiB(broker.pid!),
        zookeeperMiB: residentMiB(zookeeper.pid!),
        openFiles: openFiles(broker) + openFiles(zookeeper),
        writesMs,
      })
      writesMs = []
    }
    isOver = true
    await failed
    await Promise.all([member.close(), admin.disconnect(), ...producers.map((each) => each.disconnect())])

    const perRow = samples.length / rows
    const table = Array.from({ length: rows }, (_, row) => summary(samples.slice(Math.round(row * perRow), Math.round((row + 1) * perRow))))
    console.log(`${JSON.stringify(counts)}\n${printed(table)}`)

    expect(counts.read).toBeGreaterThan(counts.records * 0.9)
    // The first rows belong to the compiler and to caches that fill.
    const [before, after] = [table[2], table[5]]
    // ZooKeeper has only about 25 MiB, and V8 grows its heap in steps of several.
    const limitOf = (memoryMiB: number): number => (minutes >= 60 ? Math.max(memoryMiB * 1.05, memoryMiB + 3) : memoryMiB * 1.15 + 5)
    expect(after.brokerMiB).toBeLessThan(limitOf(before.brokerMiB))
    expect(after.zookeeperMiB).toBeLessThan(limitOf(before.zookeeperMiB))
    expect(after.openFiles).toBeLessThan(before.openFiles * 1.1 + 20)
    expect(after.median).toBeLessThan(before.median * 2 + 1)
    expect(after.slowest).toBeLessThan(before.slowest * 1.5 + 2)
  },
  (minutes + 30) * 60_000,
)

const openFiles = ({ pid }: Server): number => readdirSync(`/proc/${pid}/fd`).length
const quantile = (values: readonly number[], share: number): number =>
  [...values].sort((one, other) => one - other)[Math.floor(values.length * share)]

function summary(samples: readonly Sample[]) {
  const writes = samples.flatMap(({ writesMs }) => writesMs)
  const median = (read: (sample: Sample) => number): number => quantile(samples.map(read), 0.5)
  return {
    brokerMiB: median(({ brokerMiB }) => brokerMiB),
    zookeeperMiB: median(({ zookeeperMiB }) => zookeeperMiB),
    openFiles: median(({ openFiles }) => openFiles),
    median: quantile(writes, 0.5),
    slowest: quantile(writes, 0.99),
  }
}
function printed(table: readonly ReturnType<typeof summary>[]): string {
  const minute = (row: number): string => String(Math.round(((row + 1) * minutes) / rows))
  const lines = table.map(
    ({ brokerMiB, zookeeperMiB, openFiles, median, slowest }, row) =>
      `| ${minute(row)} | ${brokerMiB.toFixed(0)} MiB | ${zookeeperMiB.toFixed(0)} MiB | ${openFiles} | ${median.toFixed(1)} ms | ${slowest.toFixed(1)} ms |`,
  )
  return ['| until minute | broker | ZooKeeper | open files | write, p50 | p99 |', '| --: | --: | --: | --: | --: | --: |', ...lines].join(
    '\n',
  )
}
