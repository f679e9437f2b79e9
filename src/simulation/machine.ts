/** A simulated machine: a disk that survives, an inaccurate clock, and one process at a time on a virtual `Host`. */
import type { Host, LogFacts, Logger, Timer } from '../host/host.ts'
import type { LogLevel } from '../host/logger-levels.ts'
import { SimulatedDisk } from './disk.ts'
import { MachineDisk, type DiskSpeed } from './machine-disk.ts'
import type { SimulatedNetwork, Station } from './network.ts'
import { seededRandom } from './random.ts'
import type { Owner, World } from './world.ts'

/** One process, from its start to its end. */
class Life implements Owner {
  isAlive = true
  pausedUntil = 0
}
export interface LogLine {
  readonly machine: string
  readonly level: LogLevel
  readonly component: string
  readonly event: string
  readonly facts: LogFacts | undefined
}

/** The approximate wall-clock time at the beginning of virtual time. */
const epochMs = 1_700_000_000_000

export class Machine implements Station {
  readonly name: string
  readonly address: string
  disk: SimulatedDisk
  hasPower = true
  readonly speed: DiskSpeed = { syncMsMax: 3 }
  /** How far its wall clock is ahead, ms. */
  skewMs: number
  readonly #world: World
  readonly #network: SimulatedNetwork
  readonly #onLog: (line: LogLine) => void
  /**
   * The speed of its clocks relative to virtual time. The next two fields are the virtual time and the passed time when it was last set.
   */
  #rate: number
  #rateSince = 0
  #passedMs = 0
  readonly #bootMs: number
  #life: Life | undefined

  constructor(world: World, network: SimulatedNetwork, facts: { name: string; address: string; onLog: (line: LogLine) => void }) {
    this.#world = world
    this.#network = network
    this.#onLog = facts.onLog
    this.name = facts.name
    this.address = facts.address
    this.skewMs = world.between(-2_000, 2_000)
    this.#rate = 1 + world.between(-0.0005, 0.0005)
    this.#bootMs = world.between(1_000, 1_000_000)
    this.disk = this.#tended(new SimulatedDisk())
    network.add(this)
  }

  get isRunning(): boolean {
    return this.#life !== undefined
  }
  get monotonic(): number {
    return this.#bootMs + this.#passed
  }
  get wallClock(): number {
    return Math.floor(epochMs + this.skewMs + this.#passed)
  }
  get #passed(): number {
    return this.#passedMs + (this.#world.now - this.#rateSince) * this.#rate
  }
  get clockRate(): number {
    return this.#rate
  }
  /** Sets the speed of all clocks. Timers that are already set keep their time. */
  set clockRate(rate: number) {
    this.#passedMs = this.#passed
    this.#rateSince = this.#world.now
    this.#rate = rate
  }
  #tended(disk: SimulatedDisk): SimulatedDisk {
    disk.now = () => this.wallClock
    return disk
  }

  /** Switches the power on and starts a new process on a fresh host. */
  boot(): Host {
    if (this.#life) throw new Error(`a process runs on ${this.name} already`)
    this.hasPower = true
    const life = (this.#life = new Life())
    this.#network.retry()
    return this.#host(life)
  }
  /** `kill -9`: the kernel closes the connections, and the disk keeps all writes. */
  kill(): void {
    const life = this.#end()
    if (!life) return
    this.disk.dropLocks()
    this.#network.died(life, true)
  }
  /** Cuts the power: unsynced writes are lost, torn or kept at random, and no peer is notified. */
  cutPower(): void {
    const life = this.#end()
    this.hasPower = false
    if (life) this.#network.died(life, false)
    const keep = this.#world.random.chance(0.5) ? 'synced' : 'some'
    this.disk = this.#tended(this.disk.afterPowerCut({ seed: this.#world.random.below(0x7fff_ffff), keep }))
  }
  /** Suspends the process (SIGSTOP). Its events run later. */
  pause(ms: number): void {
    if (this.#life) this.#life.pausedUntil = Math.max(this.#life.pausedUntil, this.#world.now + ms)
  }
  #end(): Life | undefined {
    const life = this.#life
    this.#life = undefined
    if (life) life.isAlive = false
    return life
  }

  #host(life: Life): Host {
    const world = this.#world
    const random = seededRandom(world.random.below(0x7fff_ffff))
    const worldMs = (ms: number): number => Math.max(0, ms) / this.#rate + world.between(0.01, 0.5)
    return {
      clock: { now: () => this.wallClock, monotonic: () => this.monotonic },
      random,
      timers: {
        set: (ms, then) => world.schedule(worldMs(ms), then, life),
        every: (ms, then): Timer => {
          let current = world.schedule(worldMs(ms), fire, life)
          function fire(): void {
            current = world.schedule(worldMs(ms), fire, life)
            then()
          }
          return { cancel: () => current.cancel() }
        },
        endOfTurn: (then) => void world.schedule(0, then, life),
        // The world runs the next event only when all promises are settled, so an event at the same time comes after them.
        afterPromises: (then) => void world.schedule(0, then, life),
        sleep: (ms) => world.sleep(worldMs(ms), life),
      },
      disk: new MachineDisk(world, life, this.disk, this.speed),
      network: {
        listen: async ({ host, port }, accept) => this.#network.listen(this, life, port, host, accept),
        connect: (to) => this.#network.connect(this, life, to),
        resolve: async (host) => [this.#network.station(host)?.address ?? host],
        nameOf: async () => undefined,
        hostName: () => this.name,
      },
      http: { ask: noWeb, close: () => {} },
      httpListener: { listen: noWeb },
      logger: this.#logger('ottla'),
    }
  }
  #logger(component: string): Logger {
    const log = (level: LogLevel) => (event: string, facts?: LogFacts) => {
      this.#world.trace(`${this.name} ${level} ${event}`)
      this.#onLog({ machine: this.name, level, component, event, facts })
    }
    return { debug: log('debug'), info: log('info'), warn: log('warn'), error: log('error'), named: (name) => this.#logger(name) }
  }
}

const noWeb = (): Promise<never> => Promise.reject(new Error('simulated machines have no web services'))
