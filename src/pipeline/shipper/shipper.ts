/** Ships lines of files to outputs, at least once: a position is saved only when every output has accepted everything before it. */
import { join } from 'node:path'
import type { Host, Lock, Timer } from '../../host/host.ts'
import { meanwhile } from '../tailing/meanwhile.ts'
import { Backlog } from './backlog.ts'
import { Counts, type EventCounts } from './counts.ts'
import { mergeInto, type Fields } from './event.ts'
import { FileInput } from './inputs/file-input.ts'
import type { Activity, Input, InputContext, Ship } from './inputs/input.ts'
import { StdinInput } from './inputs/stdin-input.ts'
import { moduleInputs } from './modules.ts'
import type { Output, OutputContext } from './outputs/output.ts'
import { outputsOf } from './outputs/table.ts'
import type { ProcessorContext } from './processors/processor.ts'
import { processorsOf } from './processors/table.ts'
import { Registry } from './registry.ts'
import { Section, ShipperConfigError, type SettingTree } from './settings.ts'

interface ShipperOptions extends Omit<OutputContext, 'counts'>, Omit<ProcessorContext, 'warn'> {
  readonly host: Host
  readonly settings: SettingTree
  readonly stdin: AsyncIterable<Uint8Array>
  /** The folder that relative paths begin at. */
  readonly workingDir: string
}
interface Parts {
  readonly host: Host
  readonly data: { readonly lock: Lock; readonly registry: Registry } | undefined
  readonly inputs: readonly Input[]
  readonly outputs: ReadonlyMap<string, Output>
  readonly counts: Counts
  /** The interval of the log line with the counts. Undefined for none. */
  readonly countsMs: number | undefined
}
const saveEveryMs = 1_000
const idleMs = 50
const scanMsMin = 100
/** The size of a read, enough for thousands of lines. */
const chunkSize = 512 * 1024
/** The time that outputs have to accept pending events after a stop. The rest is sent again after the next start. */
const stopMs = 5_000
const fileTypes = ['filestream', 'log', 'container', 'docker']

export class Shipper {
  readonly outputs: ReadonlyMap<string, Output>
  readonly #host: Host
  readonly #data: Parts['data']
  readonly #inputs: readonly Input[]
  readonly #counts: Counts
  readonly #countsMs: number | undefined
  readonly #backlog: Backlog
  #isStopped = false
  #onStop: () => void = () => {}

  private constructor({ host, data, inputs, outputs, counts, countsMs }: Parts) {
    this.#host = host
    this.#data = data
    this.#inputs = inputs
    this.outputs = outputs
    this.#counts = counts
    this.#countsMs = countsMs
    this.#backlog = new Backlog([...outputs.values()], counts)
  }
  /** Since the start. */
  get counts(): EventCounts & { waiting: number; lostBytes: number } {
    return { ...this.#counts.facts, lostBytes: this.#inputs.reduce((sum, { lostSize = 0 }) => sum + lostSize, 0) }
  }
  get hasDropped(): boolean {
    return this.counts.dropped + this.counts.lostBytes > 0
  }
  /**
   * Checks all settings, and rejects with a `ShipperConfigError` that names a wrong one. With `isTrial` it does not touch the data folder,
   * which another shipper may be using.
   */
  static async open(given: ShipperOptions, { isTrial = false } = {}): Promise<Shipper> {
    const { host, settings, dataDir } = given
    const options = { ...given, counts: new Counts(host.logger) }
    const root = new Section('', settings)
    refuseMissing(root)
    const outputs = outputsOf(root.section('output'), options)
    const countsMs = root.boolean('logging.metrics.enabled', true) ? root.duration('logging.metrics.period', 30_000) : undefined
    const parts = { host, outputs, counts: options.counts, countsMs }
    if (isTrial) return new Shipper({ ...parts, data: undefined, inputs: inputsOf(root, options, new Registry(host, ''), []) })
    await host.disk.makeDirectory(dataDir)
    const lock = await host.disk.lock(join(dataDir, 'filebeat.lock'))
    try {
      const registry = await Registry.open(host, join(dataDir, 'registry.json'))
      for (const output of outputs.values()) await output.open?.()
      const unfinished = [...outputs.values()].flatMap((output) => output.unfinished ?? [])
      return new Shipper({ ...parts, data: { lock, registry }, inputs: inputsOf(root, options, registry, unfinished) })
    } catch (error) {
      for (const output of outputs.values()) await output.close()
      await lock.release()
      throw error
    }
  }

  /** Runs until `stop`; with `once`, until every existing line has been sent. */
  async run({ once = false } = {}): Promise<void> {
    const { clock, logger, timers } = this.#host
    const outputs = [...this.outputs.values()]
    const backlog = this.#backlog
    const counting = this.#logCounts()
    const room = { chunk: Buffer.allocUnsafeSlow(chunkSize) }
    let [scanAt, savedAt] = [0, clock.monotonic()]
    const scanIfDue = async (): Promise<void> => {
      const now = clock.monotonic()
      if (now < scanAt) return
      for (const input of this.#inputs) await input.scan()
      // Spans from here on are remembered under the current file names.
      if (this.#data?.registry.hasNew) await this.#save(outputs, false)
      // Frequent scans find files that rotation soon takes away. They may need a twentieth of the time.
      const end = clock.monotonic()
      scanAt = end + Math.min(Math.max(20 * (end - now), scanMsMin), ...this.#inputs.map(({ scanMs }) => scanMs))
    }
    const saveIfDue = async (): Promise<void> => {
      if (clock.monotonic() - savedAt < saveEveryMs) return
      await this.#save(outputs, false)
      savedAt = clock.monotonic()
    }
    const ship: Ship = (...shipment) => meanwhile(backlog.ship(...shipment), timers, scanMsMin, () => scanIfDue().then(saveIfDue))
    try {
      while (!this.#isStopped) {
        await scanIfDue()
        const found = new Set<Activity>()
        for (const input of this.#inputs) found.add(await input.read(ship, room))
        await saveIfDue()
        if (found.has('busy')) continue
        if (once && !found.has('soon')) break
        await timers.sleep(idleMs)
      }
      if (!(await this.#drained(backlog)))
        logger.warn('the outputs did not accept all events before the stop; the rest is sent after the next start')
    } finally {
      counting?.cancel()
      await this.#save(outputs, true)
      await this.close()
      if (this.hasDropped) logger.error('events were dropped; earlier log lines name each', { ...this.counts })
      else if (counting) logger.info('events since the start', { ...this.counts })
    }
  }
  #logCounts(): Timer | undefined {
    if (!this.#countsMs) return undefined
    let last = JSON.stringify(this.counts)
    return this.#host.timers.every(this.#countsMs, () => {
      const now = JSON.stringify(this.counts)
      if (now !== last) this.#host.logger.info('events since the start', { ...this.counts })
      last = now
    })
  }
  /** Pending events may take any time, until `stop`. */
  async #drained(backlog: Backlog): Promise<boolean> {
    const late = new Promise<boolean>((done) => {
      this.#onStop = () => this.#host.timers.set(stopMs, () => done(false))
    })
    if (this.#isStopped) this.#onStop()
    return Promise.race([backlog.drained().then(() => true), late])
  }
  async #save(outputs: readonly Output[], isLast: boolean): Promise<void> {
    if (!((await this.#data?.registry.save()) ?? true)) return
    for (const output of outputs) output.saved?.(isLast)
  }
  stop(): void {
    this.#isStopped = true
    this.#backlog.stop()
    this.#onStop()
  }
  async close(): Promise<void> {
    for (const input of this.#inputs) await input.close()
    for (const output of this.outputs.values()) await output.close()
    await this.#data?.lock.release()
  }
}

/** These settings are refused, because without them nothing would be shipped, or to a wrong place. */
function refuseMissing(root: Section): void {
  if (root.get('filebeat.autodiscover') !== undefined)
    throw new ShipperConfigError(
      'filebeat.autodiscover is not supported; read the files of all containers with an input of type container and paths such as /var/lib/docker/containers/*/*.log',
    )
  if (root.text('cloud.id', '') !== '')
    throw new ShipperConfigError('cloud.id is not supported; name the servers in output.elasticsearch.hosts')
  if (root.boolean('management.enabled', false)) throw new ShipperConfigError('management.enabled: central management is not supported')
}

function inputsOf(
  root: Section,
  options: ShipperOptions & OutputContext,
  registry: Registry,
  unfinished: InputContext['unfinished'],
): Input[] {
  const { host, hostName, agent } = options
  const name = root.text('name', hostName)
  const given = root.tree('fields') as Fields
  const fields: Fields = {}
  mergeInto(fields, root.boolean('fields_under_root', false) || Object.keys(given).length === 0 ? given : { fields: given })
  const warn: ProcessorContext['warn'] = (event, facts) => host.logger.warn(event, facts)
  const general = {
    counts: options.counts,
    tags: root.list('tags'),
    fields,
    builtin: { ecs: { version: '8.0.0' }, host: { name }, agent: { ...agent, name } },
    processors: processorsOf(root.get('processors'), 'processors', { ...options, warn }),
  }
  const context: InputContext = { ...options, registry, unfinished, general, warn }
  const own = root.section('filebeat')
  const modules = new Section('filebeat', { inputs: moduleInputs(own) })
  const sections = [...own.sections('inputs'), ...own.sections('prospectors'), ...modules.sections('inputs')].filter((section) =>
    section.boolean('enabled', true),
  )
  const inputs = sections.map((section) => {
    const type = section.text('type', section.text('input_type', 'log'))
    if (type === 'stdin') return new StdinInput(section, context)
    if (!fileTypes.includes(type))
      throw new ShipperConfigError(
        `${section.name}.type: the input ${type} is not supported; supported are ${[...fileTypes, 'stdin'].join(', ')}`,
      )
    return new FileInput(section, context, type)
  })
  if (inputs.length === 0)
    throw new ShipperConfigError('No input is enabled. Add one to filebeat.inputs: - {type: filestream, id: logs, paths: [/var/log/*.log]}')
  return inputs
}
