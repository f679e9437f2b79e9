import { expect, test } from 'vitest'
import { InternalLog } from '../../src/kafka/broker/internal-log.ts'
import { Segment } from '../../src/kafka/log/segment.ts'
import { ProducerState } from '../../src/kafka/log/producer-state.ts'
import { ZooKeeperSessions } from '../../src/kafka/metadata/zookeeper/zookeeper-sessions.ts'
import { Partition } from '../../src/kafka/replication/partition.ts'
import { runKafka } from '../../src/simulation/kafka-run.ts'
import type { RunOptions } from '../../src/simulation/run.ts'
import { lawBroken, withBug } from './planted.ts'

const find =
  (options: Partial<RunOptions> = {}) =>
  (): Promise<string> =>
    lawBroken(runKafka, 10, { faultyMs: 10_000, ...options })

const patient = { timeout: 180_000 }
/** Lost records break one of several laws first. A producer whose last batch is lost cannot repeat it. */
const lostRecords = /acknowledged|one record for ever|has read|gap|goes? back|answered|can repeat a batch/

test('planted: records are acknowledged without a sync, although flush.messages=1', patient, async () => {
  const law = await withBug(Segment.prototype, 'sync', () => async () => {}, find({ seed: 4, kinds: ['powerCut'] }))
  expect(law).toMatch(lostRecords)
})
test('planted: sequence numbers are ignored', patient, async () => {
  const law = await withBug(
    ProducerState.prototype,
    'duplicateOf',
    () => () => undefined,
    () =>
      withBug(
        ProducerState.prototype,
        'check',
        () => () => undefined,
        find({ seed: 6, faultyMs: 20_000, kinds: ['pause', 'slowDisk', 'kill', 'slowLink'] }),
      ),
  )
  expect(law).toMatch(/a record is there once|records of one producer are in its order/)
})
test('planted: a broker does not notice that its ZooKeeper session was replaced', patient, async () => {
  const law = await withBug(ZooKeeperSessions.prototype, 'follow', () => () => () => {}, find({ seed: 5, kinds: ['partition', 'reset'] }))
  expect(law).toBe('a broker is registered as long as it lives')
})
test('planted: the high watermark is above the written records', patient, async () => {
  const law = await withBug(
    Partition.prototype,
    'highWatermark',
    (highWatermark) =>
      function (this: never) {
        const offset = highWatermark.call(this) as number
        return offset > 0 ? offset + 3 : offset
      },
    find(),
  )
  expect(law).toBe('records below the high watermark can be read')
})
test('planted: a new leader truncates its log at its last known high watermark', patient, async () => {
  const law = await withBug(
    Partition.prototype,
    'becomeLeader',
    (become) =>
      async function (this: Partition, state: never) {
        if (!this.leading) await this.log.truncateTo(this.log.highWatermark)
        await become.call(this as never, state)
      } as never,
    find({ seed: 2 }),
  )
  expect(law).toMatch(lostRecords)
})
test('planted: an offset commit is acknowledged before it is in the log', patient, async () => {
  const law = await withBug(
    InternalLog.prototype,
    'append',
    (append) =>
      function (this: never, ...rest: never[]) {
        void append.call(this, ...rest)
        return Promise.resolve({ errorCode: 0, baseOffset: 0 })
      } as never,
    find({ seed: 4 }),
  )
  expect(law).toMatch(/committed/)
})
