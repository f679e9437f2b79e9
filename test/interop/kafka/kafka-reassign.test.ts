/**
 * Apache's tool and Ottla's move partitions in a cluster of Ottla's brokers. `SOAK=1` also uses a cluster of Apache and Ottla, with either
 * as the controller.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Producer } from 'kafkajs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { useBrokers } from '../brokers.ts'
import { run, until, type Outcome } from '../process.ts'
import { describeWith, smallJava, unique, where } from '../programs.ts'
import { kafkaMaker, program, type Maker } from '../target.ts'

const clusters: { name: string; makers: readonly Maker[] }[] =
  kafkaMaker === 'apache'
    ? [{ name: "three of Apache's brokers", makers: ['apache', 'apache', 'apache'] }]
    : [
        { name: "three of Ottla's brokers", makers: ['ottla', 'ottla', 'ottla'] },
        ...(process.env.SOAK
          ? [{ name: "one of Apache's brokers between two of Ottla's", makers: ['ottla', 'apache', 'ottla'] as const }]
          : []),
      ]

describeWith(['apache'], 'partitions are moved', () => {
  describe.each(clusters)('in a cluster of $name', ({ makers }) => {
    const cluster = useBrokers(makers, { sessionTimeoutMs: 30_000 })
    let producer: Producer
    beforeAll(async () => {
      // A leader that hands over during a write may return an error although it keeps the record. The repetition must not duplicate it.
      producer = cluster.brokers.kafka.producer({ allowAutoTopicCreation: false, idempotent: true, maxInFlightRequests: 1 })
      await producer.connect()
    })
    afterAll(() => producer?.disconnect())

    const server = (): string[] => ['--bootstrap-server', cluster.brokers.addresses.join()]
    const theirs = (tool: string, ...args: string[]): Promise<Outcome> =>
      run('java', [...smallJava, '-cp', where('apache'), tool, ...server(), ...args])
    const tools = {
      apache: (...args: string[]): Promise<Outcome> => theirs('org.apache.kafka.tools.reassign.ReassignPartitionsCommand', ...args),
      ottla: (...args: string[]): Promise<Outcome> => run(program('kafka-reassign-partitions.sh'), [...server(), ...args]),
    }
    const wish = (topic: string, ...lists: number[][]): string => {
      const file = join(cluster.brokers.ensemble.servers[0].directory, `${unique('wish')}.json`)
      writeFileSync(file, JSON.stringify({ version: 1, partitions: lists.map((replicas, partition) => ({ topic, partition, replicas })) }))
      return file
    }
    const replicas = async (topic: string): Promise<string> =>
      (await cluster.brokers.partitions(topic)).map((each) => each.replicas.join()).join(' ')
    const dataOf = (id: number, topic: string, index: number): string => join(cluster.brokers.server(id).dataDirectory, `${topic}-${index}`)
    async function create(topic: string, ...lists: number[][]): Promise<void> {
      await cluster.brokers.create({ topic, replicaAssignment: lists.map((list, partition) => ({ partition, replicas: list })) })
    }
    async function produce(topic: string, round: string, counts = 2): Promise<void> {
      for (let index = 0; index < 10; index++)
        for (let partition = 0; partition < counts; partition++)
          await producer.send({ topic, acks: -1, messages: [{ partition, value: `${round} ${index}` }] })
    }

    for (const controller of new Set(makers)) {
      test(`with ${controller}'s controller either tool moves partitions while records arrive, and none is lost`, async () => {
        const { brokers } = cluster
        await brokers.ruledBy(controller)
        const topic = unique('moved')
        await create(topic, [1, 2], [2, 3])
        await produce(topic, 'before')
        let total = 10
        for (const [tool, first, second] of [
          ['apache', [2, 3], [3, 1]],
          ['ottla', [3, 1], [1, 2]],
        ] as const) {
          const file = wish(topic, [...first], [...second])
          const started = await tools[tool]('--execute', '--reassignment-json-file', file)
          expect(started, started.stdout + started.stderr).toMatchObject({
            code: 0,
            stdout: expect.stringContaining(`Successfully started partition reassignments for ${topic}-0,${topic}-1`),
          })
          await produce(topic, `during ${tool}`)
          total += 10
          await until('the move is complete', async () => (await replicas(topic)) === `${first.join()} ${second.join()}`)
          const verified = await tools[tool]('--verify', '--reassignment-json-file', file)
          expect(verified.stdout).toContain(
            `Reassignment of partition ${topic}-0 is completed.\nReassignment of partition ${topic}-1 is completed.`,
          )
          for (const [index, list] of [first, second].entries())
            for (const id of [1, 2, 3])
              if ((list as readonly number[]).includes(id)) await until(`${id} holds ${index}`, () => existsSync(dataOf(id, topic, index)))
              else await until(`${id} has deleted ${index}`, () => !existsSync(dataOf(id, topic, index)))
        }
        await until('all are in sync, with assigned leaders', async () =>
          (await brokers.partitions(topic)).every(({ isr, leader, replicas: assigned }) => isr.length === 2 && assigned.includes(leader)),
        )
        expect(await brokers.ends(topic)).toEqual([total, total])
        await brokers.sameBytes(topic, 0, [3, 1])
        await brokers.sameBytes(topic, 1, [1, 2])
      })

      test(`with ${controller}'s controller both tools print the same for a throttled reassignment and cancel it`, async () => {
        const { brokers } = cluster
        await brokers.ruledBy(controller)
        const topic = unique('slow')
        await create(topic, [1], [2])
        for (let partition = 0; partition < 2; partition++)
          for (let index = 0; index < 4; index++)
            await producer.send({ topic, acks: -1, messages: [{ partition, value: 'v'.repeat(900_000) }] })
        const file = wish(topic, [3], [2, 1])
        const started = await tools.apache('--execute', '--reassignment-json-file', file, '--throttle', '1000')
        expect(started.stdout).toContain('The inter-broker throttle limit was set to 1000 B/s')
        for (const args of [['--list'], ['--verify', '--reassignment-json-file', file]]) {
          const [ours, apache] = await Promise.all([tools.ottla(...args), tools.apache(...args)])
          expect(ours.stdout).toBe(apache.stdout)
          expect(ours.stdout).toMatch(/still in progress|adding: 3. removing: 1.\n.*adding: 1.\n/)
        }
        const again = await Promise.all([
          tools.ottla('--execute', '--reassignment-json-file', file),
          tools.apache('--execute', '--reassignment-json-file', file),
        ])
        expect([again[0].code, again[0].stdout]).toEqual([again[1].code, again[1].stdout])
        const cancelled = await tools.ottla('--cancel', '--reassignment-json-file', file)
        expect(cancelled.stdout).toBe(
          `Successfully cancelled partition reassignments for: ${topic}-0,${topic}-1\nNone of the specified partition moves are active.\nClearing broker-level throttles on brokers 1,2,3\nClearing topic-level throttles on topic ${topic}\n`,
        )
        await until(
          'everything is as before',
          async () => (await replicas(topic)) === '1 2' && !existsSync(dataOf(3, topic, 0)) && !existsSync(dataOf(1, topic, 1)),
        )
        for (const args of [['--list'], ['--verify', '--reassignment-json-file', file], ['--cancel', '--reassignment-json-file', file]]) {
          const [ours, apache] = [await tools.ottla(...args), await tools.apache(...args)]
          // Apache's tool forgets a line end here.
          expect(ours.stdout).toBe(apache.stdout.replace('moves are active.Clearing', 'moves are active.\nClearing'))
        }
      })

      test(`with ${controller}'s controller a reassignment that an old tool wrote into ZooKeeper is carried out, and Apache's tool elects preferred leaders`, async () => {
        const { brokers } = cluster
        await brokers.ruledBy(controller)
        const topic = unique('old')
        await create(topic, [1, 2], [2, 1])
        await produce(topic, 'before')
        await brokers.session.create(
          '/admin/reassign_partitions',
          JSON.stringify({
            version: 1,
            partitions: [
              { topic, partition: 0, replicas: [2, 3] },
              { topic, partition: 1, replicas: [1, 2] },
            ],
          }),
        )
        await until(
          'the reassignment is complete',
          async () => (await brokers.session.exists('/admin/reassign_partitions')) === undefined && (await replicas(topic)) === '2,3 1,2',
        )
        expect((await brokers.partitions(topic))[1].leader).toBe(2)
        const elected = await theirs(
          'org.apache.kafka.tools.LeaderElectionCommand',
          '--election-type',
          'preferred',
          '--topic',
          topic,
          '--partition',
          '1',
        )
        expect(elected, elected.stdout + elected.stderr).toMatchObject({
          code: 0,
          stdout: expect.stringContaining(`Successfully completed leader election (PREFERRED) for partitions ${topic}-1`),
        })
        await until('the preferred replica leads', async () => (await brokers.partitions(topic))[1].leader === 1)
        await brokers.session.create(
          '/admin/preferred_replica_election',
          JSON.stringify({ version: 1, partitions: [{ topic, partition: 1 }] }),
        )
        await until(
          'the old election node is gone',
          async () => (await brokers.session.exists('/admin/preferred_replica_election')) === undefined,
        )
      })
    }
  })
})
