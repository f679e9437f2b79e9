/**
 * One run of a ZooKeeper ensemble of three with load and faults. It checks the laws for writes, for the reads of a session, and for ZAB.
 */
import type { ZooKeeperClient } from '../zookeeper/client/client.ts'
import { isZooKeeperError } from '../zookeeper/client/errors.ts'
import type { ZnodeTree } from '../zookeeper/znodes/tree.ts'
import { bugIn } from './checkers/bug-in.ts'
import { EnsembleLaws } from './checkers/ensembles.ts'
import { Registers } from './checkers/registers.ts'
import { Sequences } from './checkers/sequences.ts'
import { SessionLaws } from './checkers/sessions.ts'
import { Violation } from './checkers/violation.ts'
import { Faults, type FaultKind } from './faults.ts'
import { Machine, type LogLine } from './machine.ts'
import { SimulatedNetwork } from './network.ts'
import { Reconfigurations } from './reconfigurations.ts'
import type { RunOptions, RunReport } from './run.ts'
import { watchReplica } from './watch-replica.ts'
import { NothingLeftError, World } from './world.ts'
import { registerPath, SimulatedClient, type Laws } from './zookeeper-clients.ts'
import { SimulatedZooKeeper, zooKeeperPort } from './zookeeper-server.ts'

interface Scenario {
  readonly kinds: readonly FaultKind[]
  readonly pauseMs: readonly [number, number]
  readonly lastsMs: readonly [number, number]
  readonly clientsMax: number
  /** The longest pause of a client between two steps, ms. */
  readonly thinkMs: readonly [number, number]
  /** The pause between two changes of the members, ms. Without it they change in every other run, with longer pauses. */
  readonly changesMs?: readonly [number, number]
  /** Whether some changes name addresses at which no server can listen. */
  readonly isCareless?: boolean
}
const anything: readonly FaultKind[] = [
  'stop',
  'kill',
  'kill',
  'powerCut',
  'powerCut',
  'killAndPowerCut',
  'blackout',
  'pause',
  'block',
  'block',
  'partition',
  'partition',
  'slowLink',
  'lossyLink',
  'reset',
  'slowDisk',
  'fullDisk',
  'brokenDisk',
  'clockStep',
  'clockSpeed',
  'deposed',
  'stumble',
]
/** Situations that random faults cause too seldom. */
const scenarios: Readonly<Record<string, Scenario>> = {
  anything: { kinds: anything, pauseMs: [50, 3_000], lastsMs: [200, 6_000], clientsMax: 4, thinkMs: [50, 400] },
  busy: { kinds: anything, pauseMs: [50, 2_000], lastsMs: [200, 4_000], clientsMax: 5, thinkMs: [20, 100] },
  /** Leaders change often, and hardly anything is written meanwhile, so that only epochs distinguish the histories. */
  elections: {
    kinds: ['deposed', 'deposed', 'stumble', 'stumble', 'blackout', 'block'],
    pauseMs: [50, 1_500],
    lastsMs: [200, 4_000],
    clientsMax: 2,
    thinkMs: [100, 2_000],
  },
  network: {
    kinds: ['block', 'block', 'partition', 'lossyLink', 'slowLink', 'reset', 'pause', 'clockSpeed'],
    pauseMs: [50, 1_500],
    lastsMs: [200, 6_000],
    clientsMax: 4,
    thinkMs: [50, 400],
  },
  disks: {
    kinds: ['powerCut', 'killAndPowerCut', 'blackout', 'slowDisk', 'fullDisk', 'brokenDisk', 'kill', 'stumble'],
    pauseMs: [50, 1_500],
    lastsMs: [200, 4_000],
    clientsMax: 4,
    thinkMs: [50, 400],
  },
  /** Reconfigurations follow each other quickly while members fail. */
  members: {
    kinds: ['kill', 'powerCut', 'block', 'partition', 'deposed', 'stumble', 'slowDisk', 'slowLink'],
    pauseMs: [50, 1_500],
    lastsMs: [200, 2_000],
    clientsMax: 3,
    thinkMs: [50, 400],
    changesMs: [50, 800],
  },
}
/** Scenarios that no seed chooses. */
const chosenByName: Readonly<Record<string, Scenario>> = {
  mistakes: { ...scenarios['members'], isCareless: true },
}
const registerCount = 4
const tickTime = 500
/** The longest session timeout of a client, ms. */
const sessionTimeoutMax = 6_000
/**
 * An ensemble must serve within this time after the last fault, ms. It covers broken connections, reading files and a few failed elections.
 */
const recoveryMs = 60_000
/** How long the clients continue after that, ms. */
const calmMs = 4_000

/** In every other run the members change. One of them is a fourth server that is no member at first. */
export async function runEnsemble({
  seed,
  onTrace,
  faultyMs = 20_000,
  kinds,
  scenario,
  ...options
}: RunOptions & { isReconfigured?: boolean }): Promise<RunReport> {
  const world = new World({ seed, onTrace })
  const network = new SimulatedNetwork(world)
  const names = Object.keys(scenarios)
  const chosen = names[world.random.below(names.length)]
  const plan = { ...scenarios, ...chosenByName }[scenario ?? chosen]
  if (!plan) throw new Error(`no scenario is called '${scenario}'; there are ${[...names, ...Object.keys(chosenByName)].join(', ')}`)
  const isReconfigured = options.isReconfigured ?? (plan.changesMs !== undefined || seed % 2 === 0)
  const zab = new EnsembleLaws([1, 2, 3])
  const laws: Laws = {
    registers: new Registers(),
    sequences: new Sequences(),
    sessions: new SessionLaws(),
    shown: (zxid) => zab.acknowledged(zxid),
  }
  let leaderships = 0
  let reconfigured = 0
  let ghosts = 0

  const core = ['zookeeper-1', 'zookeeper-2', 'zookeeper-3']
  const machines = isReconfigured ? [...core, 'zookeeper-4'] : core
  const snapCount = 20 + world.random.below(200)
  // With few transactions in memory, leaders must read their files or send snapshots.
  const commitLogCount = world.random.chance(0.5) ? 1 + world.random.below(40) : 500
  const members = machines.map(
    (name, index) =>
      new SimulatedZooKeeper(world, new Machine(world, network, { name, address: `10.0.0.${index + 1}`, onLog: checkLine }), {
        settings: {
          tickTime,
          initLimit: 10,
          syncLimit: 4,
          snapCount,
          commitLogCount,
          maxClientCnxns: 0,
          ...(isReconfigured && { reconfigEnabled: true, skipACL: 'yes' }),
        },
        members: core,
        number: index + 1,
        isReconfigurable: isReconfigured,
        onStarted: (server) =>
          watchReplica(server, {
            laws: zab,
            report: world.check,
            leads: (leadership) => {
              leaderships++
              world.check(() => furnished(server.tree, leadership))
            },
            sessionEnds: (session, leadership) => world.check(() => laws.sessions.ends(session, leadership, silentMs)),
          }),
      }),
  )
  function checkLine(line: LogLine): void {
    const bug = bugIn(line)
    if (bug) world.fail(bug)
  }
  /** The time since any member last received data of a client. Undefined if the members may have been unable to tell their leader. */
  function silentMs(client: string, timeoutMs: number): number | undefined {
    if (faults.calmMs < timeoutMs + recoveryMs / 10) return undefined
    return world.now - Math.max(...machines.map((name) => network.heardAt.get(`${client}>${name}`) ?? 0))
  }
  /** Checks that the tree of a new leader has everything that clients have seen. */
  function furnished(tree: ZnodeTree, leader: string): void {
    for (const path of laws.registers.paths) {
      const { latest } = laws.registers.begins(path)
      const found = tree.get(path)?.mzxid ?? 0n
      if (found < latest)
        throw new Violation(
          'every later leader has all acknowledged transactions',
          `${leader} has write ${found} of ${path}, and a client has seen ${latest}`,
        )
    }
    for (const name of laws.sequences.names)
      if (!tree.get(name)) throw new Violation('every later leader has all acknowledged transactions', `${leader} does not have ${name}`)
  }

  const thinkMs = world.between(...plan.thinkMs)
  const [auditor, ...clients] = Array.from(
    { length: 2 + world.random.below(plan.clientsMax) },
    (_, index) =>
      new SimulatedClient({
        world,
        laws,
        registerCount,
        connect: machines.map((name) => `${name}:${zooKeeperPort}`).join(','),
        readsAreFresh: false,
        thinkMs,
        settledEpoch: () => zab.settledEpoch,
        machine: new Machine(world, network, { name: `client-${index}`, address: `10.0.1.${index + 1}`, onLog: () => {} }),
        sessionTimeoutMs: 2 * tickTime + world.random.below(sessionTimeoutMax - 2 * tickTime),
      }),
  )
  const faults: Faults = new Faults(world, network, {
    plan: { ...plan, kinds: kinds ?? plan.kinds },
    servers: members.map((member) => ({
      machine: member.machine,
      restart: () => member.start(),
      stop: () => member.stop(),
      leads: () => member.server?.mode === 'leader',
    })),
    others: clients.map((client) => client.machine),
  })

  async function insist<T>(ask: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await ask()
      } catch (error) {
        if (!isZooKeeperError(error, 'connectionLoss') && !isZooKeeperError(error, 'sessionExpired')) throw error
        await world.sleep(100)
      }
    }
  }
  async function comes(when: string): Promise<void> {
    const since = world.now
    const late = world.schedule(recoveryMs, () =>
      world.fail(
        new Violation(
          'an ensemble serves again after the last fault',
          `${Math.round(world.now - since)} ms ${when}: ${members.map(({ server, machine }) => `${machine.name} ${server?.mode}`).join(', ')}`,
        ),
      ),
    )
    await insist(async () => (await auditing()).setData('/', 'all is well'))
    late.cancel()
  }
  /** A session of the auditor, a client that does nothing else. */
  const auditing = (): Promise<ZooKeeperClient> => auditor.session()
  async function story(): Promise<void> {
    for (const member of members) member.start()
    const { registers, sequences } = laws
    await comes('after its first start')
    for (const path of ['/queue', '/ephemerals']) await insist(async () => (await auditing()).create(path).catch(ignoreExisting))
    for (let index = 0; index < registerCount; index++) {
      const path = registerPath(index)
      registers.writeBegins(path, 'first')
      await insist(async () => (await auditing()).create(path, 'first').catch(ignoreExisting))
    }
    // The operator has a client of its own: if two callers opened a session for the same client, one session would stay open.
    const operator = isReconfigured
      ? new SimulatedClient({
          world,
          laws,
          registerCount,
          connect: machines.map((name) => `${name}:${zooKeeperPort}`).join(','),
          readsAreFresh: false,
          machine: new Machine(world, network, { name: 'operator', address: '10.0.1.100', onLog: () => {} }),
          sessionTimeoutMs: 10_000,
        })
      : clients[0]
    const reconfigurations = new Reconfigurations(world, {
      seed,
      names: machines,
      pauseMs: plan.changesMs ?? [500, 4_500],
      ...(plan.isCareless && { isCareless: true }),
      session: () => operator.session(),
    })
    const reconfiguring = isReconfigured ? reconfigurations.run() : undefined
    const running = clients.map((client) => client.run())
    const nemesis = faults.run()
    await world.sleep(faultyMs)
    faults.stop()
    reconfigurations.stop()
    await nemesis
    await comes('after the last fault')
    await reconfiguring
    if (isReconfigured) await reconfigurations.restore(1, 2, 3)
    reconfigured = reconfigurations.count
    ghosts = reconfigurations.ghostCount
    await world.sleep(calmMs)
    for (const client of clients) client.stop()
    await Promise.all(running)
    for (const path of registers.paths) {
      const floor = registers.begins(path)
      const found = await insist(async () => {
        const zk = await auditing()
        await zk.sync(path)
        return zk.getData(path)
      })
      registers.read(floor, String(found.data), found.stat.mzxid)
    }
    const children = await insist(async () => (await auditing()).listChildren('/queue'))
    sequences.listed(new Set(children.map((name) => `/queue/${name}`)))
    // All clients die. When their sessions have expired, all members must have the same tree.
    for (const { machine } of clients) machine.cutPower()
    await world.sleep(sessionTimeoutMax + 4 * tickTime)
    const left = await insist(async () => (await auditing()).listChildren('/ephemerals'))
    for (const name of left) {
      const stat = await insist(async () => (await auditing()).exists(`/ephemerals/${name}`))
      if (stat && stat.ephemeralOwner !== auditor.client?.session.id)
        throw new Violation('ephemerals die with their session', `${name} is there, and its client has died`)
    }
    const ends = members.map(
      ({ server, machine }) => `${machine.name} ${server?.mode} ${server?.tree.lastProcessedZxid} ${server?.tree.digest}`,
    )
    const [, ...same] = new Set(ends.map((end) => end.split(' ').slice(2).join(' ')))
    if (same.length > 0) throw new Violation('all members have the same tree after the last fault', ends.join('; '))
  }
  await world.runUntil(story(), faultyMs + 200_000).catch((error: unknown) => {
    throw error instanceof NothingLeftError ? new Violation('an ensemble serves again after the last fault', error.message) : error
  })
  return {
    ...world.figures,
    faults: faults.counts,
    operations: clients.reduce((sum, client) => sum + client.operations, 0),
    laws: new Map([
      ...zab.checks,
      ['responses are linearizable', laws.registers.answers],
      ['a session expires at most once, and not while its client sends', laws.sessions.expired],
      ['a watch fires once, and before a read shows the change', clients.reduce((sum, client) => sum + client.watches.fired, 0)],
      ['operations of one client take effect in its order', clients.reduce((sum, client) => sum + client.operations, 0)],
    ]),
    facts: {
      leaderships,
      reconfigured,
      ghosts,
      committed: zab.committed,
      ended: laws.sessions.expired,
      unknown: clients.reduce((sum, client) => sum + client.unknown, 0),
      starts: members.reduce((sum, { starts }) => sum + starts, 0),
      watches: clients.reduce((sum, client) => sum + client.watches.fired, 0),
      sessions: clients.reduce((sum, client) => sum + client.sessions, 0),
    },
  }
}
function ignoreExisting(error: unknown): void {
  if (!isZooKeeperError(error, 'nodeExists')) throw error
}
