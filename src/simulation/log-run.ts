/**
 * One run of a broker's logs without the rest of the broker, on a disk without faults. Retention, DeleteRecords, truncation, compaction,
 * deletion of topics and moves between log directories take files away while appends, flushes, checkpoints, reads and restarts use them.
 */
import { logConfigDefaults, type LogConfig } from '../kafka/log/log-config.ts'
import { LogManager } from '../kafka/log/log-manager.ts'
import { Violation } from './checkers/violation.ts'
import { LogUser, type UsedLogs } from './log-users.ts'
import { Machine, type LogLine } from './machine.ts'
import { SimulatedNetwork } from './network.ts'
import type { RunOptions, RunReport } from './run.ts'
import { World } from './world.ts'

const logDirs = ['/a', '/b']
const policies: readonly LogConfig['cleanupPolicy'][] = [['delete'], ['delete'], ['compact', 'delete'], ['compact']]
/** Warnings that are right after a kill, which may interrupt appends and undo a DeleteRecords. */
const afterKill: ReadonlySet<string> = new Set([
  'a segment lost records in a power failure',
  'removing the segments behind a truncated one',
  'the leader epochs do not match the log; rebuilding them from its batches',
])
/** Right only if the kill has interrupted a truncation of that log. */
const afterTruncation = 'the log ends before its start offset; starting it empty at that offset'
/** Number of starts. Between them the broker stops in order or is killed. */
const lives = 3

export async function runLogs({ seed, onTrace, faultyMs = 1_500 }: RunOptions): Promise<RunReport> {
  const world = new World({ seed, onTrace })
  const { random } = world
  let isRecovering = false
  const checkLine = ({ level, event, facts }: LogLine): void => {
    if (level !== 'error' && level !== 'warn') return
    if (isRecovering && afterKill.has(event)) return
    const isAbout = ({ topic }: LogUser): boolean => String(facts?.['directory']).includes(`/${topic}-`)
    if (event === afterTruncation && users.find(isAbout)?.isTruncating) return
    const error = facts?.['error']
    world.fail(
      new Violation('an intended deletion causes no warning', `${event} ${error instanceof Error ? error.stack : JSON.stringify(facts)}`),
    )
  }
  const machine = new Machine(world, new SimulatedNetwork(world), { name: 'broker', address: '10.0.0.1', onLog: checkLine })
  // With slow flushes, retention deletes segments that are not flushed yet.
  machine.speed.syncMsMax = [3, 30, 100][random.below(3)]
  const configs = new Map(
    policies.map((cleanupPolicy, index): [string, LogConfig] => [
      `t${index}`,
      {
        ...logConfigDefaults,
        cleanupPolicy,
        segmentBytes: 500 + random.below(1_500),
        segmentIndexBytes: 240,
        indexIntervalBytes: 100,
        retentionBytes: cleanupPolicy.includes('delete') ? random.below(4_000) : -1,
        minCleanableDirtyRatio: 0.01,
        fileDeleteDelayMs: [0, 3, 200][random.below(3)],
        flushMessages: random.chance(0.5) ? 1 : Infinity,
        flushMs: 20,
        segmentsInOrder: random.chance(0.3),
        preallocate: random.chance(0.3),
      },
    ]),
  )
  const every = (ms: number): number => 1 + random.below(ms)
  const settings = {
    'log.initial.task.delay.ms': 5,
    'log.retention.check.interval.ms': every(20),
    'log.flush.offset.checkpoint.interval.ms': every(50),
    'replica.high.watermark.checkpoint.interval.ms': every(50),
    'log.flush.scheduler.interval.ms': every(20),
    'log.cleaner.backoff.ms': every(20),
    'log.cleaner.dedupe.buffer.size': 100_000,
  }
  const users = [...configs.keys()].map(
    (topic) => new LogUser({ world, topic, logDirs, isCompacted: configs.get(topic)!.cleanupPolicy.includes('compact') }),
  )

  async function story(): Promise<void> {
    for (let life = 0; life <= lives; life++) {
      const host = machine.boot()
      const logs = await LogManager.open(host, {
        logDirs,
        brokerId: 0,
        clusterId: 'simulated',
        defaults: logConfigDefaults,
        configOf: (topic) => configs.get(topic)!,
        settings,
      })
      isRecovering = false
      logs.onDirectoryFailure((directory, failure) =>
        world.fail(new Violation('no log directory fails on a disk without faults', `${directory}: ${failure.stack}`)),
      )
      for (const user of users) await user.check(logs)
      if (life === lives) return logs.close()
      for (const { topic } of users) await logs.create(topic, 0)
      fewFiles()
      const used: UsedLogs = { logs, sleep: (ms) => host.timers.sleep(ms), isOver: false }
      const atWork = Promise.all(users.map((user) => user.use(used)))
      await world.sleep(faultyMs / lives)
      const stopsInOrder = random.chance(0.5)
      isRecovering = !stopsInOrder
      if (stopsInOrder) {
        used.isOver = true
        await atWork
        // The limit counts openings, so it would also refuse a file when all others are closed already.
        machine.disk.failure = () => undefined
        await logs.close()
      }
      machine.disk.failure = () => undefined
      machine.kill()
    }
  }
  /** Limits the open files of the process. Segments then close their files and open them again by their current names. */
  function fewFiles(): void {
    let opened = 0
    machine.disk.failure = ({ kind, path }) => {
      if ((kind !== 'open' && kind !== 'create') || !/\.(log|index|timeindex)$/.test(path)) return undefined
      // The log closes half of its files at each refusal, so some must be open before the next one.
      if (++opened < 10 || random.chance(0.8)) return undefined
      opened = 0
      return 'EMFILE'
    }
  }
  await world.runUntil(story(), faultyMs + 60_000)
  const counts: Record<string, number> = {}
  for (const user of users) for (const [what, count] of user.counts) counts[what] = (counts[what] ?? 0) + count
  return {
    ...world.figures,
    faults: new Map(),
    operations: Object.values(counts).reduce((sum, count) => sum + count, 0),
    facts: counts,
  }
}
