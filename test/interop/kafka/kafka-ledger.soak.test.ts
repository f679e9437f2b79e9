/**
 * Three brokers with three ZooKeeper servers under faults, while producers and consumers of kafkajs and librdkafka work. Every acknowledged
 * record must be there once, in order and at its offset, and every group must have received it. `BROKERS=ottla,apache,ottla` and
 * `ZOOKEEPER=apache` mix Apache and Ottla. `SOAK=minutes` then runs all other faults once in random order, and further random ones. If all
 * brokers are Ottla's, librdkafka has five requests in flight.
 */
import { afterEach, describe, expect, test } from 'vitest'
import { Brokers } from '../brokers.ts'
import { freeze, thaw } from '../ensemble.ts'
import { KafkaLoad } from '../kafka-load.ts'
import { judgeLedger, type Entry, type Ledger } from '../ledger.ts'
import { Network, whyNoNetwork } from '../network.ts'
import { until } from '../process.ts'
import { describeWith } from '../programs.ts'
import { brokerMakers, kafkaMaker, zookeeperMaker, type Maker, type Server } from '../target.ts'

const soakMinutes = Number(process.env.SOAK ?? 0)
const noNetwork = whyNoNetwork()
const makers: readonly Maker[] = brokerMakers.length === 3 ? brokerMakers : [kafkaMaker, kafkaMaker, kafkaMaker]

describe('the ledger', () => {
  /** For two producers and two partitions, all records are acknowledged and read by all. */
  function honest(): { -readonly [K in keyof Ledger]: Ledger[K] } {
    const all: Entry[] = []
    for (let number = 0; number < 40; number++)
      all.push([number % 2, number & ~1, `idempotent a.${number}`], [number % 2, number | 1, `idempotent b.${number}`])
    const entries = all.toSorted((one, other) => one[0] - other[0] || one[1] - other[1])
    return { partitions: 2, sent: all, acknowledged: all, groups: { g: entries }, whole: { w: entries } }
  }
  const without = (entries: readonly Entry[], at: number): Entry[] => entries.filter((_, index) => index !== at)
  const swapped = (entries: readonly Entry[], one: number, other: number): Entry[] =>
    entries.map(([partition, offset, value], index) => [
      partition,
      offset,
      index === one ? entries[other][2] : index === other ? entries[one][2] : value,
    ])

  test('finds no fault in a correct topic, and counts the records that a group received twice', () => {
    const ledger = honest()
    expect(judgeLedger(ledger)).toEqual({ acknowledged: 80, records: 80, repeated: 0 })
    expect(judgeLedger({ ...ledger, groups: { g: [...ledger.groups.g, ledger.groups.g[7]] } }).repeated).toBe(1)
  })
  test.each<[string, (ledger: ReturnType<typeof honest>) => void, RegExp]>([
    ['a lost record at the end', (ledger) => (ledger.whole = { w: without(ledger.whole.w, 79) }), /acknowledged is never lost/],
    ['a lost record in the middle', (ledger) => (ledger.whole = { w: without(ledger.whole.w, 20) }), /no gap/],
    [
      'a lost record whose place another took',
      (ledger) => (ledger.whole = { w: ledger.whole.w.map(([p, o, v], at) => [p, o, at === 20 ? ledger.sent[60][2] : v]) }),
      /one record for ever/,
    ],
    [
      'a record that is there twice',
      (ledger) => {
        const copy = ledger.whole.w[30]
        ledger.whole = { w: [...ledger.whole.w, [1, 40, copy[2]]] }
      },
      /there once|sent are read|in its order/,
    ],
    [
      'a copy of a record that was not acknowledged',
      (ledger) => {
        ledger.sent = [...ledger.sent, [1, -1, 'idempotent a.90']]
        ledger.whole = { w: [...ledger.whole.w, [1, 40, 'idempotent a.90'], [1, 41, 'idempotent a.90']] }
      },
      /there once/,
    ],
    [
      'two records of a producer in the wrong order',
      (ledger) => {
        ledger.acknowledged = ledger.acknowledged.slice(0, 8)
        ledger.groups = {}
        ledger.whole = { w: swapped(ledger.whole.w, 20, 22) }
      },
      /in its order/,
    ],
    ['a record that no producer sent', (ledger) => (ledger.whole = { w: [...ledger.whole.w, [1, 40, 'idempotent c.1']] }), /sent are read/],
    ['a group that was never given a record', (ledger) => (ledger.groups = { g: without(ledger.groups.g, 33) }), /group g was never given/],
    ['a group that saw what was taken back', (ledger) => (ledger.groups = { g: swapped(ledger.groups.g, 3, 4) }), /one record for ever/],
    [
      'one of two readers that saw less',
      (ledger) => (ledger.whole = { w: ledger.whole.w, v: ledger.whole.w.slice(0, -1) }),
      /acknowledged is never lost/,
    ],
    [
      'a reader that went back',
      (ledger) => (ledger.whole = { w: [...ledger.whole.w.slice(0, 40), ...ledger.whole.w.slice(40).toReversed()] }),
      /gap|order/,
    ],
  ])('finds %s', (_, plant, law) => {
    const ledger = honest()
    plant(ledger)
    expect(() => judgeLedger(ledger)).toThrow(law)
  })
})

describeWith([...makers, zookeeperMaker].includes('apache') ? ['python', 'apache'] : ['python'], 'three brokers under faults', () => {
  let network: Network | undefined
  let brokers: Brokers | undefined
  let load: KafkaLoad | undefined
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail')
      for (const server of [...(brokers?.servers ?? []), ...(brokers?.ensemble.servers ?? [])])
        console.error(`--- ${server.address}\n${server.log(40)}`)
    await load?.dispose()
    await brokers?.dispose()
    network?.dispose()
    load = brokers = network = undefined
  })

  const roles = {
    leader: () => brokers!.leader(load!.topic),
    controller: () => brokers!.controller(),
    coordinator: () => brokers!.coordinator(load!.groups[1]),
  }
  type Role = keyof typeof roles
  /** The affected broker and the controller at the beginning, which a soak prints with each fault. */
  let who = ''
  async function struck(role: Role): Promise<Server> {
    const server = await roles[role]()
    who = `broker ${brokers!.id(server)}, ${server.maker}'s, under ${await brokers!.controllerId()}`
    return server
  }
  async function settled(): Promise<void> {
    await brokers!.inSync(load!.topic, '__consumer_offsets')
    await load!.progress(50)
  }
  /**
   * Records are acknowledged without this broker. If it was cut off just before, it may have been the only member of an ISR. No other
   * broker may lead that partition then, and kafkajs waits for it.
   */
  async function without(server: Server): Promise<void> {
    const id = brokers!.id(server)
    let waiting = false
    await until(`broker ${id}, gone, leads nothing`, async () => {
      const partitions = await brokers!.partitions(load!.topic)
      waiting = partitions.some(({ leader, isr }) => leader < 1 && isr.join() === String(id))
      return partitions.every(({ leader, isr }) => leader !== id && (leader > 0 || isr.join() === String(id)))
    })
    await load!.progress(100, waiting ? 'librdkafka' : 'both')
  }
  const kill = (role: Role) => async (): Promise<void> => {
    const server = await struck(role)
    await server.kill()
    await without(server)
    await brokers!.revive(server)
  }
  const stop = (role: Role) => async (): Promise<void> => {
    const server = await struck(role)
    await server.stop()
    await without(server)
    await server.start()
  }
  const freezeIt = (role: Role) => async (): Promise<void> => {
    const server = await struck(role)
    await brokers!.frozen(server, () => load!.progress(100, 'librdkafka'))
  }
  /**
   * Clients still reach the broker, and it does not know yet that it has lost its leaderships. If it were only cut off from the other
   * brokers, it would keep them, and nothing would be acknowledged: it reports its followers to no controller, and no controller replaces
   * it. So others must lead partitions, and one of them must be the controller that removes it from their ISRs.
   */
  const cutOff =
    (role: Role, what: 'all' | 'brokers' | 'ensemble', way: 'both ways' | 'what it sends' | 'what it is sent' = 'both ways') =>
    async (): Promise<void> => {
      const server = await struck(role)
      const id = brokers!.id(server)
      if (what === 'brokers') {
        if ((await brokers!.controllerId()) === id) await brokers!.ruledBy((id % 3) + 1)
        await until(`others than broker ${id} lead, too`, async () => {
          if ((await brokers!.partitions(load!.topic)).some(({ leader }) => leader !== id)) return true
          await brokers!.preferLeaders(load!.topic)
          return false
        })
      }
      const at = 2 + id
      const others = { all: [0, 1, 2, 3, 4, 5], brokers: [3, 4, 5], ensemble: [0, 1, 2] }[what].filter((other) => other !== at)
      for (const other of others) {
        if (way !== 'what it is sent') network!.cut(at, other)
        if (way !== 'what it sends') network!.cut(other, at)
      }
      try {
        await until(`broker ${id}, cut off, is missed`, async () =>
          (await brokers!.partitions(load!.topic)).every(({ leader, isr }) => (leader === id ? what === 'brokers' : isr.length < 3)),
        )
        await load!.progress(100, 'librdkafka')
      } finally {
        network!.heal()
      }
    }
  const electionOfCoordination = (how: 'kill' | 'freeze') => async (): Promise<void> => {
    const server: Server = await brokers!.ensemble.leader()
    if (how === 'kill') await server.kill()
    else await freeze(server)
    await load!.progress(100)
    if (how === 'kill') await server.start()
    else thaw(server)
    await brokers!.ensemble.allServe()
  }
  const faults: Record<string, () => Promise<void>> = {
    'the leader is killed': kill('leader'),
    'the controller is stopped': stop('controller'),
    'the coordinator is frozen': freezeIt('coordinator'),
    ...(noNetwork === undefined && { 'the controller is cut off from all servers': cutOff('controller', 'all') }),
    'the leader of the ensemble is killed': electionOfCoordination('kill'),
    'the coordinator is killed': kill('coordinator'),
  }
  const more: Record<string, () => Promise<void>> = {
    'the controller is killed': kill('controller'),
    'the leader is stopped': stop('leader'),
    'the coordinator is stopped': stop('coordinator'),
    'the leader is frozen': freezeIt('leader'),
    'the controller is frozen': freezeIt('controller'),
    ...(noNetwork === undefined && {
      'the leader is cut off from all servers': cutOff('leader', 'all'),
      'the coordinator is cut off from all servers': cutOff('coordinator', 'all'),
      'the leader is cut off from the other brokers': cutOff('leader', 'brokers'),
      'the leader is cut off from the ensemble': cutOff('leader', 'ensemble'),
      'the controller is cut off from the ensemble': cutOff('controller', 'ensemble'),
      'what the leader sends to the other brokers is lost': cutOff('leader', 'brokers', 'what it sends'),
      'what the other brokers send to the leader is lost': cutOff('leader', 'brokers', 'what it is sent'),
      'what the controller sends to all servers is lost': cutOff('controller', 'all', 'what it sends'),
      'what all servers send to the controller is lost': cutOff('controller', 'all', 'what it is sent'),
    }),
    'the leader of the ensemble is frozen': electionOfCoordination('freeze'),
  }

  function shuffled<T>(values: readonly T[]): T[] {
    return values
      .map((value) => ({ value, rank: Math.random() }))
      .toSorted((one, other) => one.rank - other.rank)
      .map(({ value }) => value)
  }

  /** A broker pauses or cannot reach some servers for longer than every timeout. Records must be acknowledged until it is back. */
  const away = (role: Role, seconds: number, how: 'frozen' | 'all' | 'ensemble') => async (): Promise<void> => {
    const server = await struck(role)
    const at = 3 + brokers!.servers.indexOf(server)
    const others = how === 'frozen' ? [] : { all: [0, 1, 2, 3, 4, 5], ensemble: [0, 1, 2] }[how].filter((other) => other !== at)
    const until = performance.now() + seconds * 1_000
    try {
      if (how === 'frozen') await freeze(server)
      for (const other of others) {
        network!.cut(at, other)
        network!.cut(other, at)
      }
      while (performance.now() < until) await load!.progress(100, 'librdkafka')
    } finally {
      if (how === 'frozen') thaw(server)
      network?.heal()
    }
  }
  /** Only in a soak of five minutes or more, or if it is chosen by name. */
  const long: Record<string, () => Promise<void>> = {
    'the leader is frozen for 45 s': away('leader', 45, 'frozen'),
    'the controller is frozen for 60 s': away('controller', 60, 'frozen'),
    'the coordinator is frozen for 60 s': away('coordinator', 60, 'frozen'),
    ...(noNetwork === undefined && {
      'the leader is cut off from the ensemble for 60 s': away('leader', 60, 'ensemble'),
      'the controller is cut off from the ensemble for 45 s': away('controller', 45, 'ensemble'),
      'the leader is cut off from all servers for 60 s': away('leader', 60, 'all'),
      'the controller is cut off from all servers for 60 s': away('controller', 60, 'all'),
    }),
  }

  test(
    `nothing acknowledged is lost, doubled or reordered${noNetwork === undefined ? '' : ` (SKIPPED: cutting off, ${noNetwork})`}`,
    { timeout: soakMinutes * 60_000 + 600_000 },
    async () => {
      if (noNetwork === undefined) network = Network.make(6)
      brokers = await Brokers.start([zookeeperMaker, zookeeperMaker, zookeeperMaker], makers, {
        network,
        config: { 'replica.lag.time.max.ms': 5_000, 'zookeeper.connection.timeout.ms': 30_000 },
      })
      load = await KafkaLoad.start({
        addresses: brokers.addresses,
        perSecond: 300,
        inFlight: soakMinutes > 0 && !makers.includes('apache') ? 5 : 1,
      })
      const happened: string[] = []
      const happen = async (name: string, fault: () => Promise<void>): Promise<void> => {
        const began = performance.now()
        who = 'no broker'
        await fault().catch((cause: Error) => {
          throw new Error(`while ${name}: ${cause.message}`, { cause })
        })
        await settled()
        happened.push(`${name} (${((performance.now() - began) / 1000).toFixed(1)} s)`)
        if (soakMinutes > 0) console.log(`${happened.at(-1)}: ${who}`)
      }
      const wanted = ([name]: [string, unknown]): boolean => new RegExp(process.env.FAULTS ?? '').test(name)
      const isLong = soakMinutes >= 5 || (soakMinutes > 0 && process.env.FAULTS !== undefined)
      const end = performance.now() + soakMinutes * 60_000
      for (const [name, fault] of Object.entries({ ...faults, ...(isLong && long) }).filter(wanted)) await happen(name, fault)
      if (soakMinutes > 0) for (const [name, fault] of shuffled(Object.entries(more).filter(wanted))) await happen(name, fault)
      const all = Object.entries({ ...faults, ...more }).filter(wanted)
      while (all.length > 0 && performance.now() < end) await happen(...shuffled(all)[0])
      const tally = judgeLedger(await load.finish())
      console.log(`${happened.join(', ')}: ${JSON.stringify({ ...tally, pausesMs: load.pausesMs, restarts: load.restarts })}`)
      // The records that were waited for. The number of further ones depends on the machine.
      expect(tally.acknowledged).toBeGreaterThanOrEqual(happened.length * 150)
      expect(tally.records).toBeGreaterThanOrEqual(tally.acknowledged)
    },
  )
})
