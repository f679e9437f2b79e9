/**
 * An application that writes numbered lines to a log file, and the rotation of that file. Both use the disk directly and flush every write,
 * so that the laws are about the pipeline alone.
 */
import type { LineLaws } from './checkers/lines.ts'
import type { SimulatedDisk } from './disk.ts'
import type { Machine } from './machine.ts'
import type { World } from './world.ts'

export const logFolder = '/var/log'
export const logFile = `${logFolder}/app.log`
/** `rename` keeps writing to the old file for a while, as nginx does until it gets its signal. */
export type Rotation = 'rename' | 'copytruncate' | 'delete'
/** The sizes of lines that the shipper or the topic does not accept. */
const tooLargeSizes = [9_000, 30_000]
const pauseMs: readonly [number, number] = [5, 400]

export class LogWriter {
  rotations = 0
  readonly #world: World
  readonly #machine: Machine
  readonly #laws: LineLaws
  readonly #hasLargeLines: boolean
  /** The name that the application's open file has now. */
  #path = logFile
  /** The number of the first line in the file `logFile`. */
  #first = 0
  #isPaused = false
  #isStopped = false

  constructor(world: World, machine: Machine, laws: LineLaws, { hasLargeLines }: { hasLargeLines: boolean }) {
    this.#world = world
    this.#machine = machine
    this.#laws = laws
    this.#hasLargeLines = hasLargeLines
    machine.disk.plant(logFile, Buffer.alloc(0))
  }
  get #disk(): SimulatedDisk {
    return this.#machine.disk
  }
  /** The number of a line in the current file, if it has one. */
  get firstLine(): number | undefined {
    return this.#first < this.#laws.written ? this.#first : undefined
  }
  async run(): Promise<void> {
    const world = this.#world
    while (!this.#isStopped) {
      if (!this.#isPaused) await this.write(1 + world.random.below(world.random.chance(0.05) ? 60 : 5))
      await world.sleep(world.between(...pauseMs))
    }
  }
  set isPaused(isPaused: boolean) {
    this.#isPaused = isPaused
  }
  stop(): void {
    this.#isStopped = true
  }
  async write(count: number): Promise<void> {
    const { random } = this.#world
    const lines = Array.from({ length: count }, () => {
      const kind = random.chance(0.99) ? 'usual' : this.#hasLargeLines && random.chance(0.5) ? 'tooLarge' : 'unmappable'
      const size = kind === 'tooLarge' ? tooLargeSizes[random.below(tooLargeSizes.length)] : 1 + random.below(200)
      // Quotes make the JSON of a line longer than the line.
      return `line ${this.#laws.write(kind)} ${kind === 'unmappable' ? 'slow' : random.below(900)} ${(random.chance(0.2) ? '"' : 'x').repeat(size)}\n`
    })
    await this.#append(this.#path, Buffer.from(lines.join('')))
  }
  async #append(path: string, bytes: Uint8Array): Promise<void> {
    const file = this.#disk.openSync(path, 'create')
    file.writeSync([bytes], file.sizeSync())
    await Promise.all([file.sync(), this.#disk.syncDirectory(logFolder)])
  }

  async rotate(kind: Rotation): Promise<void> {
    const world = this.#world
    const old = `${logFile}.1`
    world.trace(`rotation ${kind}`)
    this.rotations++
    const generations = this.#disk.files().filter((path) => path.startsWith(`${logFile}.`)).length
    if (kind !== 'delete')
      for (let number = generations; number > 0; number--) this.#disk.renameSync(`${logFile}.${number}`, `${logFile}.${number + 1}`)
    if (kind === 'copytruncate') {
      // The copy grows in steps. Its last step and the truncation are one, because the rotation itself would lose lines between them.
      const copied = (): number => this.#disk.factsSync(old)?.size ?? 0
      for (let steps = world.random.below(3); steps > 0; steps--) {
        await this.#append(old, this.#disk.peek(logFile).subarray(copied(), copied() + world.random.below(4_000)))
        await world.sleep(world.between(1, 300))
      }
      const rest = this.#append(old, this.#disk.peek(logFile).subarray(copied()))
      const file = this.#disk.openSync(logFile, 'write')
      file.truncateSync(0)
      await Promise.all([rest, file.sync()])
    } else {
      const gone = kind === 'delete' ? this.#disk.remove(logFile) : this.#disk.rename(logFile, (this.#path = old))
      await Promise.all([gone, this.#append(logFile, Buffer.alloc(0))])
      if (kind === 'rename') await world.sleep(world.random.chance(0.5) ? world.between(0, 100) : world.between(0, 5_000))
      this.#path = logFile
    }
    this.#first = this.#laws.written
  }
}
