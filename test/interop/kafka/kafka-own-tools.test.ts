/** Ottla's command-line tools beside Apache's, with the same broker of Apache's. Groups, records and output must be equal. */
import { copyFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { describeWith, smallJava, unique, where } from '../programs.ts'
import { run, succeed, until, type RunOptions } from '../process.ts'
import { useCluster } from '../target.ts'

const apacheClass = {
  'kafka-topics': 'org.apache.kafka.tools.TopicCommand',
  'kafka-console-producer': 'kafka.tools.ConsoleProducer',
  'kafka-console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  'kafka-consumer-groups': 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
  'kafka-cluster': 'org.apache.kafka.tools.ClusterTool',
  'kafka-features': 'org.apache.kafka.tools.FeatureCommand',
  'kafka-streams-application-reset': 'org.apache.kafka.tools.StreamsResetter',
  'zkTxnLogToolkit': 'org.apache.zookeeper.server.persistence.TxnLogToolkit',
  'zkSnapShotToolkit': 'org.apache.zookeeper.server.SnapshotFormatter',
} as const
type Tool = keyof typeof apacheClass
const bin = (tool: Tool) => fileURLToPath(new URL(`../../../bin/${tool}.sh`, import.meta.url))

describeWith(['apache'], "our tools beside Apache's", () => {
  const cluster = useCluster({
    kafka: { maker: 'apache', config: { 'group.initial.rebalance.delay.ms': 0 } },
    zookeeper: { maker: 'apache' },
  })
  const server = () => ['--bootstrap-server', cluster.kafka.address]
  const own = (tool: Tool, args: readonly string[], options?: RunOptions) => run(bin(tool), args, options)
  const theirs = (tool: Tool, args: readonly string[], options?: RunOptions) =>
    run('java', [...smallJava, '-cp', where('apache'), apacheClass[tool], ...args], options)
  /** By default a console producer waits a second and a half for a broker, three times, and then drops the lines. */
  const patience = ['--request-timeout-ms', '60000', '--message-send-max-retries', '1000']
  /** Apache's tool prints rows in the order of a hash table. */
  const sorted = (text: string) => text.trim().split('\n').sort()
  const topicOf = async (partitions: number) => {
    const topic = unique('own')
    await succeed(bin('kafka-topics'), [...server(), '--create', '--topic', topic, '--partitions', String(partitions)])
    return topic
  }

  test('both tools describe the same topics with the same lines', async () => {
    const topic = unique('own')
    const create = [
      ...server(),
      '--create',
      '--topic',
      topic,
      '--partitions',
      '2',
      '--config',
      'retention.ms=1000',
      '--config',
      'cleanup.policy=compact',
    ]
    expect((await own('kafka-topics', create)).stdout).toBe(`Created topic ${topic}.\n`)
    for (const args of [
      ['--describe', '--topic', topic],
      ['--list', '--topic', topic],
      ['--describe', '--topics-with-overrides'],
      ['--describe', '--topic', 'nope', '--if-exists'],
    ])
      expect((await own('kafka-topics', [...server(), ...args])).stdout, args.join(' ')).toBe(
        (await theirs('kafka-topics', [...server(), ...args])).stdout,
      )
    for (const args of [
      ['--create', '--topic', topic],
      ['--create', '--topic', 'a b'],
      ['--create', '--topic', 'x', '--config', 'retention.ms=abc'],
      ['--create', '--topic', 'x', '--config', 'nope=1'],
      ['--create', '--topic', 'x', '--replication-factor', '3'],
      ['--create', '--topic', 'x', '--partitions', '0'],
      ['--alter', '--topic', topic, '--partitions', '1'],
    ]) {
      const ours = await own('kafka-topics', [...server(), ...args])
      const apache = await theirs('kafka-topics', [...server(), ...args])
      expect([ours.code, ours.stdout], args.join(' ')).toEqual([apache.code, apache.stdout])
    }
  })

  test.each(['none', 'gzip', 'snappy', 'lz4', 'zstd'])(
    'both consumers read the records of one producer with codec %s, partition by partition',
    async (codec) => {
      const topic = await topicOf(3)
      const lines = Array.from({ length: 200 }, (_, index) => `h:${index},i:ü\tkey ${index}\tvalue ${index}`)
      const parsing = ['parse.key=true', 'parse.headers=true'].flatMap((property) => ['--property', property])
      const produce = [...server(), '--topic', topic, '--compression-codec', codec, ...patience, ...parsing]
      await succeed(bin('kafka-console-producer'), produce, { input: `${lines.slice(0, 100).join('\n')}\n` })
      expect((await theirs('kafka-console-producer', produce, { input: `${lines.slice(100).join('\n')}\n` })).code).toBe(0)
      const showing = ['print.key=true', 'print.headers=true', 'print.partition=true', 'print.offset=true', 'print.timestamp=true'].flatMap(
        (property) => ['--property', property],
      )
      const consume = [...server(), '--topic', topic, '--from-beginning', '--max-messages', '200', ...showing]
      const [ours, apache] = [await own('kafka-console-consumer', consume), await theirs('kafka-console-consumer', consume)]
      expect(sorted(ours.stdout)).toEqual(sorted(apache.stdout))
      expect(sorted(ours.stdout)).toHaveLength(200)
      expect(ours.stderr).toMatch(/^(WARN .*\n)*Processed a total of 200 messages\n$/)
    },
  )

  test('a group with Apache’s and Ottla’s members shares the partitions, and both tools describe it with the same lines', async () => {
    const topic = await topicOf(4)
    const group = unique('group')
    const consume = [...server(), '--topic', topic, '--group', group, '--from-beginning', '--max-messages', '40', '--timeout-ms', '300000']
    const describe = (...more: string[]) => [...server(), '--timeout', '120000', '--describe', '--group', group, ...more]
    const consumers = [theirs('kafka-console-consumer', consume), own('kafka-console-consumer', consume)]
    await until(
      'both have two partitions',
      async () =>
        (await own('kafka-consumer-groups', describe('--members'))).stdout.split('\n').filter((line) => / 2 +$/.test(line)).length === 2,
    )
    for (const kind of [['--members'], ['--state'], []]) {
      // Members commit at their own times, so outputs are compared only if no offset changed in between.
      const [ours, apache] = await until('a moment without a commit', async () => {
        const before = await own('kafka-consumer-groups', describe(...kind))
        const between = await theirs('kafka-consumer-groups', describe(...kind))
        const after = await own('kafka-consumer-groups', describe(...kind))
        return before.stdout === after.stdout && [after.stdout, between.stdout]
      })
      expect(sorted(ours), kind.join()).toEqual(sorted(apache))
    }
    const lines = Array.from({ length: 400 }, (_, index) => `key ${index}\tvalue ${index}\n`).join('')
    await succeed(bin('kafka-console-producer'), [...server(), '--topic', topic, ...patience, '--property', 'parse.key=true'], {
      input: lines,
    })
    const [apache, ours] = await Promise.all(consumers)
    expect([apache.stdout, ours.stdout].map((out) => out.trim().split('\n').length)).toEqual([40, 40])
    // Each member has committed its position, so the other one receives nothing again.
    expect(new Set([...apache.stdout.trim().split('\n'), ...ours.stdout.trim().split('\n')]).size).toBe(80)
    // A member that leaves does not wait for the response.
    await until('both have left', async () => / Empty /.test((await own('kafka-consumer-groups', describe('--state'))).stdout))
    for (const args of [describe(), describe('--state'), [...server(), '--timeout', '120000', '--list', '--state', '--type']])
      expect(sorted((await own('kafka-consumer-groups', args)).stdout), args.join(' ')).toEqual(
        sorted((await theirs('kafka-consumer-groups', args)).stdout),
      )
  })

  test('both reset an application of Kafka Streams, and know the cluster, in the same words', async () => {
    const application = unique('app')
    const [input, store] = [`${application}-input`, `${application}-counts-changelog`]
    for (const topic of [input, store]) await succeed(bin('kafka-topics'), [...server(), '--create', '--topic', topic, '--partitions', '3'])
    await succeed(bin('kafka-console-producer'), [...server(), '--topic', input, ...patience], { input: 'a\nb\nc\nd\n' })
    const reset = [...server(), '--application-id', application, '--input-topics', `${input},missing`]
    const commands: readonly (readonly [Tool, readonly string[]])[] = [
      ['kafka-streams-application-reset', [...reset, '--to-offset', '2', '--dry-run']],
      ['kafka-streams-application-reset', [...reset, '--dry-run']],
      ['kafka-cluster', ['cluster-id', ...server()]],
      ['kafka-features', [...server(), 'upgrade', '--metadata', '3.9']],
    ]
    for (const [tool, args] of commands) {
      const [ours, apache] = await Promise.all([own(tool, args), theirs(tool, args)])
      expect([ours.code, ours.stdout], `${tool} ${args.join(' ')}`).toEqual([apache.code, apache.stdout])
    }
    expect((await own('kafka-streams-application-reset', reset)).stdout).toContain(`Deleting inferred internal topics [${store}]`)
    expect((await own('kafka-topics', [...server(), '--list'])).stdout).not.toContain(store)
  })

  test("both print the transactions and snapshots of Apache's ZooKeeper in the same words", async () => {
    const folder = join(cluster.zookeeper.directory, 'data', 'version-2')
    const names = readdirSync(folder)
    const copy = join(cluster.zookeeper.directory, 'log.copy')
    // The server goes on writing its own file.
    copyFileSync(
      join(
        folder,
        names.find((name) => name.startsWith('log.'))!,
      ),
      copy,
    )
    const snapshot = join(
      folder,
      names.find((name) => name.startsWith('snapshot.'))!,
    )
    const commands: readonly (readonly [Tool, readonly string[]])[] = [
      ['zkTxnLogToolkit', [copy]],
      ['zkSnapShotToolkit', ['-d', snapshot]],
    ]
    for (const [tool, args] of commands) {
      const [ours, apache] = await Promise.all([own(tool, args), theirs(tool, args)])
      expect(ours.stdout.length).toBeGreaterThan(500)
      expect([ours.code, ours.stdout], tool).toEqual([apache.code, apache.stdout])
    }
  })
})
