/**
 * Manages all pipelines of one program: starts them, replaces one whose configuration has changed, and stops them in the order of the event
 * flow.
 */
import type { Pipeline, Statement } from './language/ast.ts'
import { parsePipeline, type ConfigSource } from './language/parse.ts'
import { RunningPipeline, type PipelineOptions } from './pipeline.ts'
import type { PluginIo } from './plugin-io.ts'

/** The settings of one pipeline. */
export interface PipelineSpec extends Omit<PipelineOptions, 'queue'> {
  readonly id: string
  /** The current texts of its configuration. */
  readonly sources: readonly ConfigSource[]
  readonly escapes: boolean
  /** Without an input it reads standard input, and without an output it prints events. */
  readonly hasDefaults: boolean
  readonly isReloadable: boolean
}
interface PipelinesOptions {
  /** Called again for each reload. Throws if the settings are wrong. */
  readonly specs: () => readonly PipelineSpec[]
  readonly ioFor: (spec: PipelineSpec) => PluginIo
  /** Undefined if the events of the pipeline wait in memory. */
  readonly queueFor: (spec: PipelineSpec, io: PluginIo) => PipelineOptions['queue']
  readonly variable: (name: string) => string | undefined
  /** The interval at which configurations are checked for changes. Undefined if they are read once. */
  readonly reloadMs?: number
}
interface Reloads {
  successes: number
  failures: number
  lastError?: { message: string }
  lastSuccessMs?: number
  lastFailureMs?: number
}
export interface PipelineState {
  readonly spec: PipelineSpec
  readonly io: PluginIo
  readonly queue: PipelineOptions['queue']
  readonly tree: Pipeline
  readonly running: RunningPipeline
  readonly ended: Promise<void>
  readonly reloads: Reloads
}

export class Pipelines {
  readonly #options: PipelinesOptions
  readonly #states = new Map<string, PipelineState>()
  /** The texts of rejected configurations. They are tried again only after a change. */
  readonly #refused = new Map<string, string>()
  #isStopping = false
  #hasFailed = false
  #wake: () => void = () => {}

  constructor(options: PipelinesOptions) {
    this.#options = options
  }
  get states(): ReadonlyMap<string, PipelineState> {
    return this.#states
  }
  /** Throws at the first mistake in any configuration. */
  check(): void {
    for (const spec of this.#options.specs()) this.#made(spec, { isPart: true })
  }
  /** `isPart`: a file that is checked alone may have its inputs and outputs in another one. */
  #made(spec: PipelineSpec, { isPart = false } = {}): Pick<PipelineState, 'tree' | 'running' | 'io' | 'queue'> {
    const { ioFor, queueFor, variable } = this.#options
    const parsed = parsePipeline(spec.sources, { escapes: spec.escapes, variable })
    const tree = spec.hasDefaults ? withDefaults(parsed) : parsed
    if (Object.values(tree).every((section) => section.length === 0))
      throw new Error(`pipeline ${spec.id}: the configuration is empty; it needs an input and an output section`)
    for (const section of ['input', 'output'] as const)
      if (tree[section].length === 0 && !isPart)
        throw new Error(`pipeline ${spec.id}: the configuration has no ${section} section with a plugin in it`)
    const io = ioFor(spec)
    const queue = queueFor(spec, io)
    return { tree, io, queue, running: new RunningPipeline(tree, io, { ...spec, queue }) }
  }

  /** Resolves when every pipeline has ended. False if one of them failed. */
  async run(): Promise<boolean> {
    const { specs, reloadMs } = this.#options
    const first = specs()
    // A failure of the only pipeline ends the program.
    if (first.length === 1 && reloadMs === undefined) this.#start(first[0], { successes: 0, failures: 0 })
    else await this.#apply(first)
    while (!this.#isStopping && (this.#states.size > 0 || reloadMs !== undefined)) {
      const ended = [...this.#states.values()].map(({ ended: end }) => end)
      const woken = new Promise<void>((done) => (this.#wake = done))
      if (reloadMs === undefined) await Promise.race([woken, Promise.all(ended)])
      else {
        const timer = this.#timers().set(reloadMs, () => this.#wake())
        await woken
        timer.cancel()
        if (!this.#isStopping) await this.#reload()
      }
    }
    await this.#stopAll()
    return !this.#hasFailed
  }
  stop(): void {
    this.#isStopping = true
    this.#wake()
  }
  #timers(): PluginIo['host']['timers'] {
    return this.#options.ioFor(none).host.timers
  }

  #start(spec: PipelineSpec, reloads: Reloads): void {
    const made = this.#made(spec)
    const ended = made.running
      .run()
      .catch((error: Error) => {
        this.#hasFailed = true
        made.io.logger.error('a pipeline has ended because of an error', { pipeline: spec.id, because: error.message })
      })
      .finally(() => {
        if (this.#states.get(spec.id)?.running === made.running) this.#states.delete(spec.id)
      })
    this.#states.set(spec.id, { ...made, spec, ended, reloads })
  }
  async #reload(): Promise<void> {
    let specs: readonly PipelineSpec[]
    try {
      specs = this.#options.specs()
    } catch (error) {
      this.#refuse('settings', (error as Error).message, (error as Error).message)
      return
    }
    await this.#apply(specs)
  }
  async #apply(specs: readonly PipelineSpec[]): Promise<void> {
    for (const [id, state] of this.#states)
      if (!specs.some((spec) => spec.id === id)) {
        state.io.logger.info('stopping a pipeline that is no longer configured', { pipeline: id })
        await stopped(state)
      }
    for (const spec of specs) {
      const text = JSON.stringify(spec)
      const known = this.#states.get(spec.id)
      if ((known && JSON.stringify(known.spec) === text) || this.#refused.get(spec.id) === text) continue
      const reloads = known?.reloads ?? { successes: 0, failures: 0 }
      const { logger, nowMs } = this.#options.ioFor(spec)
      try {
        const { tree } = this.#made(spec)
        if (known && !spec.isReloadable) throw new Error('pipeline.reloadable is false')
        if (known && [known.tree, tree].some(({ input }) => input.some((one) => one.kind === 'plugin' && one.name === 'stdin')))
          throw new Error('a pipeline that reads standard input cannot be reloaded; restart the program')
        if (known) await stopped(known)
        this.#start(spec, reloads)
        this.#refused.delete(spec.id)
        if (!known) continue
        reloads.successes++
        reloads.lastSuccessMs = nowMs()
        logger.info('a pipeline was reloaded with its new configuration', { pipeline: spec.id })
      } catch (error) {
        const { message } = error as Error
        if (!known) this.#hasFailed = true
        reloads.failures++
        reloads.lastFailureMs = nowMs()
        reloads.lastError = { message }
        this.#refuse(spec.id, text, message, known !== undefined)
      }
    }
  }
  #refuse(id: string, text: string, because: string, goesOn = true): void {
    if (this.#refused.get(id) === text) return
    this.#refused.set(id, text)
    const { logger } = this.#options.ioFor(none)
    logger.error(
      goesOn
        ? 'a changed configuration is invalid; the pipeline continues with the old one'
        : 'a pipeline with an invalid configuration is not started',
      {
        pipeline: id,
        because,
      },
    )
  }

  /** A pipeline stops after those that send events to it, so that every event arrives. */
  async #stopAll(): Promise<void> {
    while (this.#states.size > 0) {
      const states = [...this.#states.values()]
      const sent = new Set(states.flatMap(({ tree }) => addressesIn(tree.output, 'send_to')))
      const first = states.filter(({ tree }) => !addressesIn(tree.input, 'address').some((address) => sent.has(address)))
      await Promise.all((first.length > 0 ? first : states).map(stopped))
    }
  }
}
async function stopped({ running, ended }: PipelineState): Promise<void> {
  running.stop()
  await ended
}
const none: PipelineSpec = { id: 'main', sources: [], escapes: false, hasDefaults: false, isReloadable: false }

function addressesIn(statements: readonly Statement[], setting: string): string[] {
  return statements.flatMap((statement) => {
    if (statement.kind === 'branch')
      return [...statement.cases.flatMap(({ body }) => addressesIn(body, setting)), ...addressesIn(statement.otherwise, setting)]
    const given = statement.name === 'pipeline' ? statement.settings.get(setting) : undefined
    return (given?.kind === 'list' ? given.items : given ? [given] : []).flatMap((item) => (item.kind === 'text' ? [item.text] : []))
  })
}
const plugin = (name: string): Statement => ({ kind: 'plugin', name, settings: new Map(), place: { file: '-e', line: 1, column: 1 } })
function withDefaults({ input, filter, output }: Pipeline): Pipeline {
  return { input: input.length > 0 ? input : [plugin('stdin')], filter, output: output.length > 0 ? output : [plugin('stdout')] }
}
