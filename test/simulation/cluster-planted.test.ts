import { test, expect } from 'vitest'
import { InternalLog } from '../../src/kafka/broker/internal-log.ts'
import { ControllerContext } from '../../src/kafka/controller/controller-context.ts'
import { ClassicGroup } from '../../src/kafka/groups/classic/classic-group.ts'
import { GroupMachine } from '../../src/kafka/groups/group-machine.ts'
import type { CommitInput, Input as GroupInput, Output as GroupOutput } from '../../src/kafka/groups/steps.ts'
import { ControllerZooKeeper } from '../../src/kafka/metadata/zookeeper/controller-zookeeper.ts'
import { Partition, type AppendOptions, type PartitionState } from '../../src/kafka/replication/partition.ts'
import { PartitionLeader, type Input, type Output } from '../../src/kafka/replication/partition-leader.ts'
import { ReplicaManager } from '../../src/kafka/replication/replica-manager.ts'
import { runCluster } from '../../src/simulation/kafka-run.ts'
import type { RunOptions } from '../../src/simulation/run.ts'
import { lawBroken, withBug } from './planted.ts'

const find =
  (options: Partial<RunOptions> = {}, seeds = 12) =>
  (): Promise<string> =>
    lawBroken(runCluster, seeds, { faultyMs: 8_000, ...options })
const planted = (bug: string, run: () => Promise<void>): void => test(`planted: ${bug}`, { timeout: 240_000 }, run)

planted('a follower truncates its log at its high watermark and ignores the epochs', async () => {
  const law = await withBug(
    Partition.prototype,
    'becomeFollower',
    (become) =>
      function (this: Partition, state: PartitionState) {
        void this.log.truncateTo(this.log.highWatermark)
        become.call(this as never, state as never)
      } as never,
    find({ seed: 4, kinds: ['stop', 'kill', 'zombie'] }),
  )
  expect(law).toBe('committed records are on every in-sync replica')
})
planted('a follower joins the ISR with its first fetch', async () => {
  const law = await withBug(
    PartitionLeader.prototype,
    'step',
    (step) =>
      function (this: PartitionLeader, input: Input) {
        const outputs = step.call(this as never, input as never) as Output[]
        if (input.kind === 'fetched' && !this.maximalIsr.has(input.replica) && !this.isrIsPending)
          outputs.push({
            kind: 'proposeIsr',
            isr: [...this.isr, input.replica],
            partitionEpoch: this.partitionEpoch,
            leaderEpoch: this.leaderEpoch,
          })
        return outputs
      } as never,
    find({ kinds: ['kill', 'stop'] }),
  )
  expect(law).toMatch(/on every in-sync replica/)
})
planted('the leader uses the offset of one follower for all', async () => {
  const law = await withBug(
    PartitionLeader.prototype,
    'step',
    (step) =>
      function (this: PartitionLeader, input: Input) {
        const outputs = step.call(this as never, input as never) as Output[]
        if (input.kind === 'fetched')
          for (const replica of this.replicas) outputs.push(...(step.call(this as never, { ...input, replica } as never) as Output[]))
        return outputs
      } as never,
    find({ kinds: ['pause', 'kill', 'partition'] }),
  )
  expect(law).toMatch(/on every in-sync replica/)
})
planted('the leader counts sent records as received ones', async () => {
  const ends = new WeakMap<object, number>()
  const law = await withBug(
    PartitionLeader.prototype,
    'step',
    (step) =>
      function (this: PartitionLeader, input: Input) {
        if (input.kind === 'appended') ends.set(this, input.logEndOffset)
        return step.call(
          this as never,
          (input.kind === 'fetched' ? { ...input, fetchOffset: Math.max(input.fetchOffset, ends.get(this) ?? 0) } : input) as never,
        )
      } as never,
    find({ kinds: ['slowDisk', 'kill', 'slowLink'] }),
  )
  expect(law).toMatch(/on every in-sync replica/)
})
planted('a new coordinator does not read the last batch of its partition', async () => {
  const law = await withBug(
    InternalLog.prototype,
    'read',
    (read) =>
      async function (this: never, ...rest: never[]) {
        const bytes = (await read.call(this, ...rest)) as Buffer
        let last = 0
        for (let at = 0; at < bytes.length; at += 12 + bytes.readInt32BE(at + 8)) last = at
        return bytes.subarray(0, last)
      } as never,
    find({ seed: 2, kinds: ['kill', 'stop'] }),
  )
  // The lost record may be a group's newest generation, whose number is then used again, or the last one of a transaction, which then never
  // ends.
  expect(law).toMatch(
    /committed|a member begins at the committed offset of its group|a generation gives|an old generation|no transaction hangs/,
  )
})
planted('the controller elects another leader in the same epoch', async () => {
  const law = await withBug(
    ControllerZooKeeper.prototype,
    'updateStates',
    (update) =>
      function (this: never, writes: readonly { state: PartitionState }[]) {
        return update.call(this, writes.map((write) => ({ ...write, state: { ...write.state, leaderEpoch: 0 } })) as never)
      } as never,
    find({ scenario: 'records', kinds: ['kill', 'stop'] }),
  )
  expect(law).toMatch(/one leader per partition and epoch|acknowledged|one record for ever|in-sync|serves again/)
})
planted('acks=all is treated like acks=1', async () => {
  const law = await withBug(
    Partition.prototype,
    'append',
    (append) =>
      function (this: never, pieces: never, options: AppendOptions, finished: never) {
        return append.call(this, pieces, { ...options, requiredAcks: options.requiredAcks && 1 } as never, finished)
      } as never,
    find({ kinds: ['kill', 'pause'] }),
  )
  expect(law).toBe('acknowledged records are on enough replicas')
})
planted('an append is acknowledged without min.insync.replicas', async () => {
  const always = (): boolean => true
  const law = await withBug(
    PartitionLeader.prototype,
    'hasEnoughReplicas',
    () => always,
    () =>
      withBug(
        PartitionLeader.prototype,
        'hadEnoughReplicas',
        () => always,
        // One seed in five finds it.
        find({ seed: 17, scenario: 'records', faultyMs: 15_000, kinds: ['deposed'] }, 40),
      ),
  )
  // Or a deposed coordinator accepts the commit of a member of an old generation.
  expect(law).toMatch(/acknowledged records are on enough replicas|an old generation cannot commit/)
})
planted('committed offsets are acknowledged before any replica has them', async () => {
  const law = await withBug(
    InternalLog.prototype,
    'append',
    (append) =>
      function (this: never, ...rest: never[]) {
        void append.call(this, ...rest)
        return Promise.resolve({ errorCode: 0, baseOffset: 0 })
      } as never,
    find({ scenario: 'records', kinds: ['kill', 'stop', 'deposed'] }),
  )
  expect(law).toMatch(/committed|a member begins at the committed offset of its group/)
})
planted('a new leader does not know the producers of the previous one', async () => {
  const law = await withBug(
    Partition.prototype,
    'becomeLeader',
    (become) =>
      function (this: Partition, state: PartitionState) {
        if (!this.leading) this.log.expireProducers(Infinity)
        return become.call(this as never, state as never)
      } as never,
    find({ seed: 8, scenario: 'records', faultyMs: 20_000, kinds: ['deposed', 'pause'] }, 5),
  )
  expect(law).toMatch(/a record is there once|in its order/)
})
planted('a broker obeys every controller, even a replaced one', async () => {
  const law = await withBug(
    ReplicaManager.prototype,
    'refusalOf',
    () => () => 0,
    find({ scenario: 'records', faultyMs: 12_000, kinds: ['lateOrders'] }),
  )
  expect(law).toBe('no broker obeys an older controller')
})
planted('a new controller does not notice that a broker was restarted', async () => {
  const law = await withBug(
    ControllerContext.prototype,
    'restartedUnseen',
    () => () => [],
    find({ seed: 14, scenario: 'unsynced', faultyMs: 20_000, kinds: ['powerCut'] }),
  )
  expect(law).toMatch(
    /is never lost|replicas agree below the high watermark|one record for ever|on every in-sync replica|committed|producer that repeats is answered|serves again/,
  )
})
planted('a member receives the assignment of another', async () => {
  const shares = new WeakMap<object, Uint8Array>()
  const law = await withBug(
    GroupMachine.prototype,
    'step',
    (step) =>
      function (this: GroupMachine, input: GroupInput) {
        const outputs = step.call(this as never, input as never) as GroupOutput[]
        return outputs.map((output) => {
          if (output.kind !== 'synced' || output.answer.errorCode !== 0) return output
          const share = output.answer.assignment.length > 0 ? output.answer.assignment : (shares.get(this) ?? output.answer.assignment)
          shares.set(this, share)
          return { ...output, answer: { ...output.answer, assignment: share } }
        })
      } as never,
    find({ scenario: 'records', kinds: ['kill', 'pause'] }),
  )
  expect(law).toBe('a generation gives a partition to one member')
})
planted('a coordinator accepts commits of an old generation', async () => {
  const law = await withBug(
    ClassicGroup.prototype,
    'admitCommit',
    (admit) =>
      function (this: ClassicGroup, input: CommitInput) {
        const generation = input.member.generation < 0 ? input.member.generation : this.generation
        return admit.call(this as never, { ...input, member: { ...input.member, generation } } as never)
      } as never,
    find({ scenario: 'records', kinds: ['kill', 'pause'] }),
  )
  expect(law).toBe('an old generation cannot commit')
})
planted('a coordinator accepts commits of former members', async () => {
  const law = await withBug(ClassicGroup.prototype, 'admitCommit', () => () => 0, find({ scenario: 'records', kinds: ['kill', 'pause'] }))
  expect(law).toBe('an old generation cannot commit')
})
