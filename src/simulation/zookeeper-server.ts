/** A real ZooKeeper server on a virtual machine. It is started again after each failure. */
import { parseZooCfg, zooKeeperConfig, type ZooKeeperConfig } from '../zookeeper/server/config.ts'
import { ZooKeeperServer } from '../zookeeper/server/server.ts'
import { Violation } from './checkers/violation.ts'
import type { Machine } from './machine.ts'
import type { World } from './world.ts'

export const zooKeeperPort = 2181

export class SimulatedZooKeeper {
  readonly machine: Machine
  /** The number of starts. */
  starts = 0
  startedAt = 0
  server: ZooKeeperServer | undefined
  readonly #world: World
  readonly #settings: Readonly<Record<string, string | number | boolean>>
  readonly #members: readonly string[]
  readonly #isReconfigurable: boolean
  readonly #number: number
  readonly #onStarted: (server: ZooKeeperServer) => void
  #failed = false

  /**
   * `members`: the names of all machines of the ensemble in the order of their numbers, or none for a standalone server.
   * `isReconfigurable`: the members may change. `zoo.cfg` is then a file, and a machine that is no member starts as a server that is to be
   * added.
   */
  constructor(
    world: World,
    machine: Machine,
    facts: {
      settings: Readonly<Record<string, string | number | boolean>>
      members?: readonly string[]
      number?: number
      isReconfigurable?: boolean
      onStarted?: (server: ZooKeeperServer) => void
    },
  ) {
    this.#world = world
    this.machine = machine
    this.#members = facts.members ?? []
    this.#number = facts.number ?? this.#members.indexOf(machine.name) + 1
    if (this.#members.length > 0) machine.disk.plant('/data/myid', Buffer.from(`${this.#number}\n`))
    this.#settings = facts.settings
    this.#isReconfigurable = facts.isReconfigurable === true
    if (this.#isReconfigurable) this.#enlist(this.#members.map((name, index) => `server.${index + 1}=${name}:2888:3888;${zooKeeperPort}`))
    this.#onStarted = facts.onStarted ?? (() => {})
  }

  start(): void {
    if (this.machine.isRunning) return
    const host = this.machine.boot()
    const config = this.#config()
    const life = ++this.starts
    this.startedAt = this.#world.now
    this.#failed = false
    this.server = undefined
    ZooKeeperServer.start(host, config, { onFailure: () => this.#gaveUp(life) }).then(
      (server) => {
        if (life !== this.starts) return
        this.server = server
        this.#onStarted(server)
      },
      (error: unknown) => {
        // Only a failing disk may prevent a start.
        if (life !== this.starts) return
        if (this.machine.disk.failure({ kind: 'write', path: '/' }) !== undefined) this.#gaveUp(life)
        else if (this.#isReconfigurable && /there is no line server/.test((error as Error).message)) {
          this.#enlist(
            /^dynamicConfigFile=(.*)$/m.exec(this.#read('/zoo.cfg'))
              ? this.#read((/^dynamicConfigFile=(.*)$/m.exec(this.#read('/zoo.cfg')) as RegExpExecArray)[1]).split('\n')
              : [],
          )
          this.#gaveUp(life)
        } else
          this.#world.fail(
            new Violation('a server starts with its own files', `start ${life} of ${this.machine.name}: ${(error as Error).message}`),
          )
      },
    )
  }
  #config(): ZooKeeperConfig {
    if (this.#isReconfigurable) return parseZooCfg(this.#read('/zoo.cfg'), '/zoo.cfg', (path) => this.#read(path)).config
    const settings = this.#lines
    if (this.#members.length === 0) return zooKeeperConfig(settings)
    const lines = [...Object.entries(settings), ...this.#members.map((name, index) => [`server.${index + 1}`, `${name}:2888:3888`])]
    return parseZooCfg(lines.map(([key, value]) => `${key}=${value}`).join('\n'), 'zoo.cfg').config
  }
  get #lines(): Record<string, string | number | boolean> & { readonly dataDir: string } {
    return {
      'dataDir': '/data',
      'clientPort': zooKeeperPort,
      'clientPortAddress': '',
      'admin.enableServer': false,
      'preAllocSize': 16,
      ...this.#settings,
    }
  }
  #read(path: string): string {
    return this.machine.disk.peek(path).toString()
  }
  /**
   * Writes `zoo.cfg` as an operator would for a new server: the current members, and the server itself as an observer. Only a committed
   * configuration may have two servers at one address.
   */
  #enlist(current: readonly string[]): void {
    const members = current.filter((line) => /^server\.(\d+)=\D*\1:/.test(line))
    const own = `server.${this.#number}=${this.machine.name}:2888:3888:observer;${zooKeeperPort}`
    const lines = members.some((line) => line.startsWith(`server.${this.#number}=`)) ? members : [...members, own]
    this.machine.disk.plant(
      '/zoo.cfg',
      Buffer.from([...Object.entries(this.#lines).map(([key, value]) => `${key}=${value}`), ...lines].join('\n')),
    )
  }
  async stop(): Promise<void> {
    await this.server?.stop()
  }
  /** The server has failed and is started again a second later. */
  #gaveUp(life: number): void {
    if (life !== this.starts || this.#failed) return
    this.#failed = true
    this.#world.schedule(1_000, () => {
      if (life !== this.starts) return
      this.machine.kill()
      this.start()
    })
  }
}
