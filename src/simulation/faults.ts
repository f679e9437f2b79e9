/** Random faults. Each one begins, lasts for a while and is repaired. */
import type { Machine } from './machine.ts'
import type { SimulatedNetwork } from './network.ts'
import type { World } from './world.ts'

export type FaultKind =
  | 'stop'
  | 'kill'
  | 'powerCut'
  | 'killAndPowerCut'
  | 'blackout'
  | 'pause'
  | 'block'
  | 'partition'
  | 'slowLink'
  | 'reset'
  | 'slowDisk'
  | 'fullDisk'
  | 'brokenDisk'
  | 'clockStep'
  | 'clockSpeed'
  | 'lossyLink'
  | 'deposed'
  | 'lateOrders'
  | 'stumble'
  | 'zombie'
  | 'swap'
  | OwnKind
/** Faults that only the run itself can make. */
type OwnKind = 'diskFills' | 'wrongAnswers' | 'newTopic'
interface Process {
  readonly machine: Machine
  /** Called after the machine has lost its process, to start it again. */
  readonly restart: () => void
  /** A clean stop, as on SIGTERM. */
  readonly stop: () => Promise<void>
  /** Whether the other servers depend on this one. Leaders are hit more often. */
  readonly leads?: () => boolean
}
/** The probability that a fault hits the leader and not a random server. */
const leaderShare = 0.35
interface FaultPlan {
  /** The machine that expires the sessions of the servers. `zombie` cuts a server off from this machine only. */
  readonly coordination?: Machine
  readonly kinds: readonly FaultKind[]
  /** From the end of a fault to the beginning of the next, ms. */
  readonly pauseMs: readonly [number, number]
  /** The duration of a fault, ms. */
  readonly lastsMs: readonly [number, number]
  readonly own?: Readonly<Record<OwnKind, (victim: Process, lastsMs: number) => Promise<void>>>
}

export class Faults {
  readonly counts = new Map<FaultKind, number>()
  readonly #world: World
  readonly #network: SimulatedNetwork
  readonly #plan: FaultPlan
  readonly #victims: readonly Process[]
  readonly #others: readonly Machine[]
  #stopped = false
  #calmSince: number | undefined = 0

  /** The servers are killed, cut off and so on. The links between them and the other machines fail. */
  constructor(
    world: World,
    network: SimulatedNetwork,
    facts: { plan: FaultPlan; servers: readonly Process[]; others: readonly Machine[] },
  ) {
    this.#world = world
    this.#network = network
    this.#plan = facts.plan
    this.#victims = facts.servers
    this.#others = facts.others
  }

  get total(): number {
    let sum = 0
    for (const count of this.counts.values()) sum += count
    return sum
  }
  /** The time since the last fault was repaired, ms. 0 during a fault. */
  get calmMs(): number {
    return this.#calmSince === undefined ? 0 : this.#world.now - this.#calmSince
  }
  get #leader(): Process | undefined {
    return this.#victims.find(({ machine, leads }) => machine.isRunning && leads?.())
  }
  #victim(): Process {
    const leader = this.#leader
    if (leader && this.#world.random.chance(leaderShare)) return leader
    return this.#victims[this.#world.random.below(this.#victims.length)]
  }
  async run(): Promise<void> {
    const world = this.#world
    // An empty list of kinds disables all faults.
    while (!this.#stopped && this.#plan.kinds.length > 0) {
      await world.sleep(world.between(...this.#plan.pauseMs))
      if (this.#stopped) return
      const kind = this.#plan.kinds[world.random.below(this.#plan.kinds.length)]
      const victim = this.#victim()
      this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
      world.trace(`fault ${kind} ${victim.machine.name}`)
      this.#calmSince = undefined
      await this.#inject(kind, victim, world.between(...this.#plan.lastsMs))
      this.#calmSince = world.now
    }
  }
  /** Begins no further faults and repairs the current one. */
  stop(): void {
    this.#stopped = true
    this.#network.heal()
    for (const { machine, restart } of this.#victims) {
      machine.disk.failure = () => undefined
      machine.speed.syncMsMax = 3
      machine.clockRate = 1
      restart()
    }
  }

  async #inject(kind: FaultKind, { machine, restart, stop }: Process, lastsMs: number): Promise<void> {
    const world = this.#world
    const network = this.#network
    const all = [...this.#victims.map((victim) => victim.machine), ...this.#others].filter((other) => other !== machine)
    const other = all[world.random.below(all.length)]
    switch (kind) {
      case 'stop': {
        // An operator kills a server that does not stop in time, and sometimes the power is cut during the stop.
        const stopped = stop().catch(() => {})
        await Promise.race([stopped, world.sleep(world.random.chance(0.3) ? world.between(1, 300) : 20_000)])
        if (world.random.chance(0.3)) machine.cutPower()
        else machine.kill()
        await world.sleep(world.between(1, 300))
        return restart()
      }
      case 'kill':
      case 'powerCut': {
        if (kind === 'kill') machine.kill()
        else machine.cutPower()
        // Most servers come back at once. Some stay away for longer than sessions last.
        await world.sleep(world.random.chance(0.7) ? world.between(1, 500) : lastsMs)
        return restart()
      }
      case 'killAndPowerCut': {
        // The second process reads what the first one wrote but never synced. The third one finds it lost.
        machine.kill()
        machine.speed.syncMsMax = world.between(3, 300)
        restart()
        await world.sleep(world.between(1, 1_000))
        machine.cutPower()
        machine.speed.syncMsMax = 3
        await world.sleep(world.between(1, 500))
        return restart()
      }
      case 'blackout': {
        // All servers lose power at once, and their disks were slow before.
        for (const victim of this.#victims) victim.machine.speed.syncMsMax = world.between(3, 500)
        await world.sleep(world.between(50, 2_000))
        for (const victim of this.#victims) {
          victim.machine.cutPower()
          victim.machine.speed.syncMsMax = 3
        }
        await world.sleep(world.between(1, 2_000))
        for (const victim of this.#victims) {
          await world.sleep(world.between(0, 500))
          victim.restart()
        }
        return
      }
      case 'pause': {
        machine.pause(lastsMs)
        return world.sleep(lastsMs)
      }
      case 'block': {
        if (world.random.chance(0.5)) network.block(machine.name, other.name)
        else network.block(other.name, machine.name)
        await world.sleep(lastsMs)
        return network.heal()
      }
      case 'partition': {
        for (const each of all)
          if (each === other || world.random.chance(0.5)) {
            network.block(machine.name, each.name)
            network.block(each.name, machine.name)
          }
        await world.sleep(lastsMs)
        return network.heal()
      }
      case 'slowLink': {
        network.slow(machine.name, other.name, world.between(20, 800))
        network.slow(other.name, machine.name, world.between(20, 800))
        await world.sleep(lastsMs)
        return network.heal()
      }
      case 'reset': {
        network.breakOne()
        return
      }
      case 'slowDisk': {
        machine.speed.syncMsMax = world.between(50, 1_500)
        await world.sleep(lastsMs)
        machine.speed.syncMsMax = 3
        return
      }
      case 'fullDisk':
      case 'brokenDisk': {
        const code = kind === 'fullDisk' ? 'ENOSPC' : 'EIO'
        const { disk } = machine
        disk.failure = (operation) =>
          operation.kind === 'write' || operation.kind === 'create' || (kind === 'brokenDisk' && operation.kind === 'sync')
            ? code
            : undefined
        await world.sleep(lastsMs)
        disk.failure = () => undefined
        machine.disk.failure = () => undefined
        // A server that cannot write gives up and has to be started again.
        machine.kill()
        return restart()
      }
      case 'clockStep': {
        machine.skewMs += world.between(-60_000, 60_000)
        return
      }
      case 'clockSpeed': {
        const { clockRate } = machine
        machine.clockRate = world.between(0.5, 2)
        await world.sleep(lastsMs)
        machine.clockRate = clockRate
        return
      }
      case 'lossyLink': {
        network.lose(machine.name, other.name, world.between(0.05, 0.5))
        if (world.random.chance(0.5)) network.lose(other.name, machine.name, world.between(0.05, 0.5))
        await world.sleep(lastsMs)
        return network.heal()
      }
      case 'zombie': {
        // The server's session expires, while all other machines reach it as before. It continues in a role that it has lost.
        const { coordination } = this.#plan
        if (!coordination || coordination === machine) return
        network.block(machine.name, coordination.name)
        if (world.random.chance(0.7)) network.block(coordination.name, machine.name)
        await world.sleep(world.between(5_000, 10_000))
        return network.heal()
      }
      case 'deposed':
        return this.#depose()
      case 'lateOrders':
        return this.#delayOrders()
      case 'swap': {
        // The machine fails while the files of a compacted segment replace the original ones.
        let left = 1 + world.random.below(16)
        let isStruck = false
        const { disk } = machine
        const struck = new Promise<void>((resolve) => {
          disk.failure = ({ path }) => {
            if (left > 0 && /\.(?:cleaned|swap)$/.test(path) && --left === 0) {
              isStruck = true
              world.schedule(0, resolve)
            }
            return undefined
          }
        })
        await Promise.race([struck, world.sleep(lastsMs)])
        disk.failure = () => undefined
        machine.disk.failure = () => undefined
        if (!isStruck || this.#stopped) return
        if (world.random.chance(0.7)) machine.cutPower()
        else machine.kill()
        await world.sleep(world.between(1, 500))
        return restart()
      }
      case 'stumble': {
        // Servers fail and restart one after the other, faster than the ensemble recovers, with slow disks.
        for (const victim of this.#victims) victim.machine.speed.syncMsMax = world.between(3, 300)
        for (let falls = 3 + world.random.below(6); falls > 0; falls--) {
          const victim = this.#victim()
          if (world.random.chance(0.3)) victim.machine.cutPower()
          else victim.machine.kill()
          await world.sleep(world.between(5, 600))
          victim.restart()
          await world.sleep(world.between(5, 900))
        }
        for (const victim of this.#victims) victim.machine.speed.syncMsMax = 3
        return
      }
      default:
        return this.#plan.own?.[kind]({ machine, restart, stop }, lastsMs)
    }
  }
  /** The leader's requests about a failed server are delayed until another server leads. */
  async #delayOrders(): Promise<void> {
    const world = this.#world
    const { coordination } = this.#plan
    const old = this.#leader
    if (!old || !coordination) return
    const others = this.#victims.filter(({ machine }) => machine !== old.machine && machine !== coordination)
    const falling = others[world.random.below(others.length)]
    for (const { machine } of others) this.#network.slow(old.machine.name, machine.name, 10_000)
    falling.machine.kill()
    await world.sleep(world.between(1, 500))
    falling.restart()
    await world.sleep(world.between(300, 1_000))
    this.#network.block(old.machine.name, coordination.name)
    this.#network.block(coordination.name, old.machine.name)
    for (let waitedMs = 0; waitedMs < 9_000 && !others.some(({ leads }) => leads?.()); waitedMs += 50) await world.sleep(50)
    await world.sleep(world.between(1_000, 4_000))
    this.#network.heal()
  }
  /**
   * Cuts the leader off from the other servers, while its clients continue to write. As soon as another one leads, servers fail and
   * restart.
   */
  async #depose(): Promise<void> {
    const world = this.#world
    const old = this.#leader
    if (!old) return
    for (const { machine } of this.#victims) {
      if (machine === old.machine) continue
      this.#network.block(machine.name, old.machine.name)
      this.#network.block(old.machine.name, machine.name)
    }
    const others = this.#victims.filter((victim) => victim !== old)
    for (let waitedMs = 0; waitedMs < 8_000 && !others.some(({ leads }) => leads?.()); waitedMs += 5) await world.sleep(5)
    await world.sleep(world.random.chance(0.7) ? world.between(0, 30) : world.between(0, 500))
    const falling = world.random.chance(0.5) ? this.#victims : others
    for (const { machine } of falling)
      if (world.random.chance(0.5)) machine.kill()
      else machine.cutPower()
    this.#network.heal()
    for (const { restart } of falling) {
      await world.sleep(world.between(0, 300))
      restart()
    }
  }
}
