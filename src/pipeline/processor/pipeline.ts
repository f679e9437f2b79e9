/** Runs a pipeline: inputs → filters → outputs. A source learns that its events are delivered when every output has accepted them. */
import { Batches } from './batches.ts'
import { Event, type Fields } from './event/event.ts'
import { decorationOf, withinInput } from './filter.ts'
import { filterOf, idOf, pluginIn } from './filter-plugin.ts'
import { inputs } from './inputs/table.ts'
import type { Pipeline, PluginNode, Statement } from './language/ast.ts'
import { PipelineConfigError } from './language/config-error.ts'
import { outputs } from './outputs/table.ts'
import type { Deliver } from './deliver.ts'
import type { CountingIo, Input, Output, PluginIo } from './plugin-io.ts'
import { portionsOf } from './portions.ts'
import type { PersistedQueue } from './queue/persisted-queue.ts'
import { Section, type PluginCounts } from './section.ts'
import { Settings } from './settings.ts'

export interface PipelineOptions {
  /** The number of batches that may wait for the outputs. With one batch, events keep their order. */
  readonly workers?: number
  readonly batchSize?: number
  /** Stores the events of inputs that cannot read them again. */
  readonly queue?: PersistedQueue
}
interface PipelineStats {
  in: number
  filtered: number
  out: number
}
interface Sink {
  readonly output: Output
  readonly counts: PluginCounts
  taken: Event[]
}
const flushEveryMs = 5_000
/** The time that outputs have to accept pending events after a stop, if the source can read them again. */
const graceMs = 10_000

export class RunningPipeline {
  readonly stats: PipelineStats = { in: 0, filtered: 0, out: 0 }
  readonly startedMs: number
  readonly #io: PluginIo
  readonly #inputs: { readonly input: Input; readonly counts: PluginCounts }[] = []
  readonly #sinks: Sink[] = []
  /** Outputs to other pipelines come last: they must know whether another output uses the id of an event. */
  readonly #writeOrder: readonly Sink[]
  readonly #filters: Section
  readonly #routes: Section
  readonly #batches: Batches
  readonly #queue: PersistedQueue | undefined
  #isStopping = false

  /** Checks the whole configuration. Throws a `PipelineConfigError` with the place of the mistake. */
  constructor({ input, filter, output }: Pipeline, io: PluginIo, { workers = 1, batchSize = 1_000, queue }: PipelineOptions = {}) {
    this.#io = { ...io, shared: new Map() }
    this.#queue = queue
    this.startedMs = io.nowMs()
    this.#filters = new Section(filter, this.#io, (node, index) => filterOf(node, this.#io, index))
    this.#routes = new Section(output, this.#io, (node, index) => this.#output(node, index))
    for (const [index, sink] of this.#sinks.entries()) Object.assign(sink, { counts: this.#routes.plugins[index] })
    this.#writeOrder = this.#sinks.toSorted(
      (one, other) => Number(one.counts.name === 'pipeline') - Number(other.counts.name === 'pipeline'),
    )
    for (const [index, statement] of input.entries()) this.#input(statement, index)
    this.#batches = new Batches({ workers, batchSize, process: (events) => this.#process(events) })
  }
  get plugins(): { inputs: readonly PluginCounts[]; filters: readonly PluginCounts[]; outputs: readonly PluginCounts[] } {
    return { inputs: this.#inputs.map(({ counts }) => counts), filters: this.#filters.plugins, outputs: this.#routes.plugins }
  }

  /** The events that no output has stored, although the configuration wants them. */
  get losses(): { dropped: number; deadLetters: number } {
    const losses = { dropped: this.#filters.dropped + this.#routes.dropped, deadLetters: 0 }
    for (const { dropped, deadLetters } of Object.values(this.plugins).flat()) {
      losses.dropped += dropped
      losses.deadLetters += deadLetters
    }
    return losses
  }
  #ioOf({ plugin }: Settings, counts: () => PluginCounts): CountingIo {
    return {
      ...this.#io,
      dropped: (count) => void (counts().dropped += count),
      refused: async (refused) => {
        if (refused.length === 0) return
        counts()[(await this.#io.deadLetters.put(plugin, refused)) ? 'deadLetters' : 'dropped'] += refused.length
      },
    }
  }

  #input(statement: Statement, index: number): void {
    if (statement.kind === 'branch')
      throw new PipelineConfigError('conditions are not allowed in the input section; put them into the filter section')
    const settings = new Settings('input', statement)
    const factory = pluginIn(inputs, 'input', statement)
    const id = idOf(settings, statement, index)
    const type = settings.text('type')
    const tags = settings.list('tags')
    const decoration = decorationOf(settings, this.#io)
    const decorate = decoration && withinInput(decoration, this.#io.logger)
    const counts: PluginCounts = { id, name: statement.name, in: 0, out: 0, dropped: 0, deadLetters: 0, durationMs: 0 }
    const io = this.#ioOf(settings, () => counts)
    const input = factory(settings, io, (fields: Fields): Event => {
      const event = new Event(this.#io.references, fields, this.#io.nowMs())
      if (type !== undefined && !event.has('type')) event.set('type', type)
      decorate?.(event)
      for (const tag of tags) event.tag(tag)
      counts.out++
      return event
    })
    settings.finish()
    this.#inputs.push({ input, counts })
  }
  #output(node: PluginNode, index: number): { filter: (event: Event) => boolean; id: string } {
    const settings = new Settings('output', node)
    const factory = pluginIn(outputs, 'output', node)
    const id = idOf(settings, node, index)
    settings.accept('enable_metric', 'workers')
    const output = settings.placed(() =>
      factory(
        settings,
        this.#ioOf(settings, () => sink.counts),
      ),
    )
    settings.finish()
    const sink: Sink = { output, counts: undefined as unknown as PluginCounts, taken: [] }
    this.#sinks.push(sink)
    return { filter: (event) => sink.taken.push(event) > 0, id }
  }

  /** Resolves when every input has ended and all its events are delivered. */
  async run(): Promise<void> {
    const flushing = this.#io.host.timers.every(flushEveryMs, () => void this.#flush(false).catch(() => {}))
    const deliver: Deliver = (events) => this.#batches.add(events)
    await this.#queue?.open()
    this.#queue?.run(deliver)
    try {
      await Promise.all(
        this.#inputs.map(({ input }) => input.run(this.#queue && !input.keepsPosition ? (events) => this.#queue!.put(events) : deliver)),
      )
      await this.#queue?.drain(this.#isStopping)
    } finally {
      flushing.cancel()
      this.stop()
      await this.#queue?.close()
      await this.#flush(true).catch((error: Error) =>
        this.#io.logger.error('events that filters held back were not written', { because: error.message }),
      )
      this.#filters.close()
      for (const { output } of this.#sinks) await output.close()
      const { losses } = this
      if (losses.dropped + losses.deadLetters > 0)
        this.#io.logger.warn('some events did not reach their output; earlier log lines say why', { ...this.stats, ...losses })
    }
  }
  stop(): void {
    if (this.#isStopping) return
    this.#isStopping = true
    for (const { input } of this.#inputs) input.stop()
    const canAskAgain = this.#queue !== undefined || this.#inputs.every(({ input }) => input.keepsPosition)
    const giveUp = (): void => {
      if (!this.#batches.isBusy) return
      if (!canAskAgain) {
        this.#io.logger.warn(
          'the outputs have not accepted all events yet; waiting. A second Ctrl-C ends the program and loses these events',
        )
        return void this.#io.host.timers.set(graceMs, giveUp)
      }
      this.#io.logger.warn('the outputs do not accept the last events; the next start reads them again')
      for (const { output } of this.#sinks) output.giveUp?.()
    }
    this.#io.host.timers.set(graceMs, giveUp)
  }

  async #process(events: readonly Event[]): Promise<void> {
    this.stats.in += events.length
    // The latest event of a section is processed first.
    for (let index = events.length - 1; index >= 0; index--) this.#filters.add(events[index])
    await this.#work()
  }
  async #flush(isFinal: boolean): Promise<void> {
    const steps = this.#filters.flush(isFinal)
    while (!steps.next().done) await this.#work()
  }
  /** Synchronous up to the outputs, because a section holds the events of one batch at a time. */
  async #work(): Promise<void> {
    const done: Event[] = []
    this.#filters.finish(this.#io.watchdog, (event) => done.push(event))
    this.stats.filtered += done.length
    for (const portion of portionsOf(done)) {
      for (let index = portion.length - 1; index >= 0; index--) this.#routes.add(portion[index])
      this.#routes.finish(this.#io.watchdog, () => {})
      await Promise.all(this.#writeOrder.map((sink) => this.#write(sink)))
    }
  }
  async #write(sink: Sink): Promise<void> {
    const { taken, counts, output } = sink
    if (taken.length === 0) return
    sink.taken = []
    const begun = this.#io.monotonicMs()
    await output.write(taken)
    this.stats.out += taken.length
    counts.durationMs += this.#io.monotonicMs() - begun
  }
}
