/** A writer, logrotate and a program that follows `/logs/app.log`, on a simulated machine with virtual time. */
import { gzipSync } from 'node:zlib'
import type { FileFacts, Host } from '../../../src/host/host.ts'
import { Event } from '../../../src/pipeline/processor/event/event.ts'
import { file as fileInput } from '../../../src/pipeline/processor/inputs/file/file.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import type { CountingIo } from '../../../src/pipeline/processor/plugin-io.ts'
import { Settings } from '../../../src/pipeline/processor/settings.ts'
import { filesAt } from '../../../src/pipeline/shipper/paths.ts'
import { SimulatedDisk, type SimulatedFile } from '../../../src/simulation/disk.ts'
import { Machine, type LogLine } from '../../../src/simulation/machine.ts'
import { SimulatedNetwork } from '../../../src/simulation/network.ts'
import { World } from '../../../src/simulation/world.ts'
import { contextWith } from '../processor/bench.ts'
import { shipperOn } from '../shipper/bench.ts'

export const programs = ['filestream', 'log', 'logstash'] as const
export type Program = (typeof programs)[number]
export const log = '/logs/app.log'

/** Gives each new file the lowest inode that no name and no open file has, as ext4 does. */
class ReusingDisk extends SimulatedDisk {
  readonly #inodes = new Map<string, number>()
  #opened: { id: string; file: SimulatedFile; owner: string }[] = []
  firstInode = 100n
  /** The writer or logrotate is opening a file. */
  isOutsider = false

  override openSync(path: string, mode: 'read' | 'write' | 'create'): SimulatedFile {
    const file = super.openSync(path, mode)
    const { id } = super.factsSync(path)!
    if (!this.#inodes.has(id)) {
      const used = new Set([...this.files().map((one) => super.factsSync(one)!.id), ...this.#opened.map((one) => one.id)])
      for (const known of this.#inodes.keys()) if (!used.has(known)) this.#inodes.delete(known)
      const taken = new Set(this.#inodes.values())
      let inode = 0
      while (taken.has(inode)) inode++
      this.#inodes.set(id, inode)
    }
    this.#opened.push({ id, file, owner: this.isOutsider ? 'outsider' : 'program' })
    const close = file.closeSync.bind(file)
    file.closeSync = () => {
      this.#opened = this.#opened.filter((one) => one.file !== file)
      close()
    }
    return file
  }
  override factsSync(path: string): FileFacts | undefined {
    const facts = super.factsSync(path)
    return facts?.kind === 'file' ? { ...facts, id: `2049:${this.firstInode + BigInt(this.#inodes.get(facts.id)!)}` } : facts
  }
  override dropLocks(): void {
    super.dropLocks()
    this.#opened = this.#opened.filter(({ owner }) => owner !== 'program')
  }
  /** The log files that the program has open. */
  get openCount(): number {
    return this.#opened.filter(({ owner, file }) => owner === 'program' && file.path.startsWith('/logs/')).length
  }
}

export class Scene {
  readonly world: World
  readonly disk = new ReusingDisk()
  readonly warnings: LogLine[] = []
  /** What the output has accepted. `id` is the place of the line, which makes a line that is sent again replace its document. */
  readonly accepted: { id: string; text: string }[] = []
  /** The number of lines that the writer has written. */
  count = 0
  isBlocked = false
  /** The beginning of each new file. */
  banner = ''
  lineSize = 40
  readonly #program: Program
  readonly #machine: Machine
  #writing: SimulatedFile | undefined
  #running: { stop(): void; ended: Promise<unknown> } | undefined

  constructor(program: Program, seed = 1) {
    this.#program = program
    this.world = new World({ seed })
    const onLog = (line: LogLine): void => void (['warn', 'error'].includes(line.level) && this.warnings.push(line))
    this.#machine = new Machine(this.world, new SimulatedNetwork(this.world), { name: 'web', address: '10.0.0.1', onLog })
    this.#machine.disk = this.disk
    this.disk.now = () => this.#machine.wallClock
  }
  async play(script: () => Promise<void>): Promise<void> {
    await this.disk.makeDirectory('/logs')
    await this.world.runUntil(script(), 100 * 86_400_000)
  }
  pass(ms: number): Promise<void> {
    return this.world.sleep(ms)
  }
  /** The numbers of the accepted lines, sorted. */
  get numbers(): number[] {
    return this.accepted
      .flatMap(({ text }) => /^line (\d+) x*$/.exec(text)?.[1] ?? [])
      .map(Number)
      .sort((one, other) => one - other)
  }
  get written(): number[] {
    return Array.from({ length: this.count }, (_, index) => index)
  }

  async start(pattern: string, settings = ''): Promise<void> {
    const host = this.#machine.boot()
    this.#running = await (this.#program === 'logstash' ? this.#logstash(host, pattern, settings) : this.#filebeat(host, pattern, settings))
    await this.pass(50)
  }
  async stop(): Promise<void> {
    this.#running?.stop()
    await this.#running?.ended
    this.kill()
  }
  kill(): void {
    this.#machine.kill()
    this.#running = undefined
  }
  async #take(host: Host, events: readonly { id: string; text: string }[]): Promise<void> {
    do await host.timers.sleep(this.isBlocked ? 100 : 1)
    while (this.isBlocked)
    for (const event of events) this.accepted.push(event)
  }
  async #filebeat(host: Host, pattern: string, settings: string) {
    const input = `filebeat.inputs: [{type: ${this.#program}, id: app, paths: ['${pattern}'], ${settings}}]\n`
    const shipper = await shipperOn(host, input, () => {})
    shipper.outputs.get('console')!.write = (events, { file, since }) =>
      this.#take(
        host,
        events.map((event) => ({ id: `${file} ${since} ${event.offset}`, text: event.fields['message'] as string })),
      )
    return { stop: () => shipper.stop(), ended: shipper.run() }
  }
  #logstash(host: Host, pattern: string, settings: string) {
    const text = `input { file { path => "${pattern}" ${settings.includes('start_position') ? '' : 'start_position => beginning'} ${settings} } }`
    const [node] = parsePipeline([{ file: 'test.conf', text }]).input
    const context = contextWith({ logger: host.logger })
    const io = { ...context, host, dataDir: '/data', glob: (one: string) => filesAt(host.disk, one) } as unknown as CountingIo
    const input = fileInput(new Settings('input', node as never), io, (fields) => new Event(context.references, fields, 0))
    const ended = input.run((events) =>
      this.#take(
        host,
        events.map((event) => ({ id: event.id!, text: event.get('message') as string })),
      ),
    )
    return { stop: () => input.stop(), ended }
  }

  #open(path: string): SimulatedFile {
    this.disk.isOutsider = true
    try {
      return this.disk.openSync(path, 'create')
    } finally {
      this.disk.isOutsider = false
    }
  }
  /** Appends to a file, which is created if it is missing. */
  append(path: string, bytes: string | Uint8Array): void {
    const file = this.#open(path)
    file.writeSync([Buffer.from(bytes)], file.sizeSync())
    file.closeSync()
  }
  /** The next numbered lines. */
  lines(count: number): string {
    return Array.from({ length: count }, () => `line ${this.count++} ${'x'.repeat(this.lineSize)}\n`).join('')
  }
  /** The writer appends to its descriptor, whatever has happened to the file. */
  write(count: number): void {
    this.#writing ??= this.#open(log)
    const size = this.#writing.sizeSync()
    this.#writing.writeSync([Buffer.from((size === 0 ? this.banner : '') + this.lines(count))], size)
  }
  reopen(): void {
    this.#writing?.closeSync()
    this.#writing = this.#open(log)
  }
  /** `app.log.1` becomes `app.log.2`, and so on. */
  async shift(): Promise<void> {
    const numbered = this.disk.files().flatMap((path) => {
      const [, number, ending = ''] = /^\/logs\/app\.log\.(\d+)(\.gz)?$/.exec(path) ?? []
      return number === undefined ? [] : [{ path, number: Number(number), ending }]
    })
    for (const { path, number, ending } of numbered.sort((one, other) => other.number - one.number)) {
      this.disk.renameSync(path, `${log}.${number + 1}${ending}`)
      await this.pass(0.1)
    }
  }
  /** The writer keeps the old file until `reopen`. */
  async rename(): Promise<void> {
    await this.shift()
    this.disk.renameSync(log, `${log}.1`)
    this.append(log, '')
  }
  /** Copies in steps, as far as the file has grown meanwhile. Truncates it at once after the last one, or after `gap`. */
  async copyTruncate(stepMs = 0, gap?: () => Promise<void>): Promise<void> {
    await this.shift()
    this.append(`${log}.1`, '')
    const stepSize = Math.ceil(this.disk.peek(log).length / 3)
    for (let step = 0, at = 0; step < 4; step++) {
      await this.pass(stepMs)
      const piece = this.disk.peek(log).subarray(at, step === 3 ? undefined : at + stepSize)
      this.append(`${log}.1`, piece)
      at += piece.length
    }
    if (gap) await gap()
    this.truncate()
  }
  truncate(): void {
    const file = this.#open(log)
    file.truncateSync(0)
    file.closeSync()
  }
  /** As gzip does: writes the compressed file, gives it the time of the original, and removes that. */
  async compress(path: string, stepMs = 0): Promise<void> {
    const bytes = gzipSync(this.disk.peek(path))
    for (const piece of [bytes.subarray(0, 0), bytes.subarray(0, bytes.length >> 1), bytes.subarray(bytes.length >> 1)]) {
      this.append(`${path}.gz`, piece)
      await this.pass(stepMs)
    }
    await this.disk.setModified(`${path}.gz`, this.disk.factsSync(path)!.modifiedMs)
    await this.disk.remove(path)
  }
}
