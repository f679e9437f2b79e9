/**
 * The filter or output section of a pipeline as a list of steps. A condition sends an event to another step. A plugin may cancel an event
 * or add events, which continue behind it. Pending events are not on the call stack, so after stopped work (such as a regular expression
 * that takes too long) the section continues with the next step.
 */
import type { Watchdog } from '../../host/host.ts'
import { ConditionError, testOf, type Test } from './conditions.ts'
import type { Event } from './event/event.ts'
import { textOf } from './event/template.ts'
import { expressionLimitMs, type Emit, type Filter, type PipelineContext } from './filter.ts'
import type { BranchNode, Condition, PluginNode, Statement } from './language/ast.ts'
import { PipelineConfigError } from './language/config-error.ts'

/** Statistics of a plugin, for the monitoring API. */
export interface PluginCounts {
  readonly id: string
  readonly name: string
  in: number
  out: number
  /** Lost, although the configuration wants them. */
  dropped: number
  deadLetters: number
  durationMs: number
}
interface PluginStep {
  readonly kind: 'plugin'
  readonly filter: Filter
  readonly counts: PluginCounts
}
type Step =
  | PluginStep
  /** Undefined if no branch can be chosen for the event. */
  | { readonly kind: 'branch'; readonly tests: readonly Test[]; readonly targets: number[]; end: number }
  | { readonly kind: 'jump'; to: number }

/** Only one call in this number is timed, because reading the clock costs more than a simple filter. */
const timedEvery = 16
const secondTryMs = 1_000

export class Section {
  readonly plugins: PluginCounts[] = []
  /** The number of events that a condition could not compare. */
  dropped = 0
  /** The shortest time limit of a step. Undefined if no step can exceed any. */
  readonly #limitMs: number | undefined
  readonly #steps: Step[] = []
  readonly #context: PipelineContext
  /** The pending events, the next one at the end, and the current step of each. */
  readonly #events: Event[] = []
  readonly #places: number[] = []
  /** The current event and its step. */
  #current: Event | undefined
  #at = 0
  #made: Event[] = []
  readonly #emit: Emit = (event) => void this.#made.push(event)

  constructor(
    statements: readonly Statement[],
    context: PipelineContext,
    plugin: (node: PluginNode, index: number) => { filter: Filter; id: string },
  ) {
    this.#context = context
    const limits: number[] = []
    const add = (statement: Statement): void => {
      if (statement.kind === 'branch') return this.#branch(statement, add, limits)
      const { filter, id } = plugin(statement, this.plugins.length)
      const counts: PluginCounts = { id, name: statement.name, in: 0, out: 0, dropped: 0, deadLetters: 0, durationMs: 0 }
      this.plugins.push(counts)
      this.#steps.push({ kind: 'plugin', filter, counts })
      if (filter.limitMs !== undefined) limits.push(filter.limitMs)
    }
    for (const statement of statements) add(statement)
    this.#limitMs = limits.length === 0 ? undefined : Math.min(...limits)
  }
  #branch({ cases, otherwise }: BranchNode, add: (statement: Statement) => void, limits: number[]): void {
    const tests = cases.map(({ condition }) => compiled(condition))
    if (cases.some(({ condition }) => hasExpression(condition))) limits.push(expressionLimitMs)
    const branch = { kind: 'branch' as const, tests, targets: [] as number[], end: 0 }
    this.#steps.push(branch)
    const jumps: { kind: 'jump'; to: number }[] = []
    for (const body of [...cases.map((one) => one.body), otherwise]) {
      branch.targets.push(this.#steps.length)
      for (const statement of body) add(statement)
      const jump = { kind: 'jump' as const, to: 0 }
      jumps.push(jump)
      this.#steps.push(jump)
    }
    branch.end = this.#steps.length
    for (const jump of jumps) jump.to = branch.end
  }

  /** Adds an event. `work` processes the latest one first. */
  add(event: Event): void {
    this.#events.push(event)
    this.#places.push(0)
  }
  /** Processes every event to the end of the section, within the time limits of its steps. */
  finish(watchdog: Watchdog, out: Emit): void {
    const limitMs = this.#limitMs
    if (limitMs === undefined) return this.work(out)
    while (this.#events.length > 0) {
      // The work pauses between two events early enough, so that only a single slow event reaches the limit.
      const untilMs = this.#context.monotonicMs() + limitMs / 8
      if (!watchdog(() => this.work(out, untilMs), limitMs)) this.#recover(watchdog, limitMs)
    }
  }
  /** The same without time limits, or up to the first event that ends after `untilMs`. */
  work(out: Emit, untilMs?: number): void {
    while (this.#events.length > 0) {
      const event = (this.#current = this.#events.pop()!)
      this.#at = this.#places.pop()!
      while (this.#at < this.#steps.length && !event.isCancelled) this.#step(event)
      if (!event.isCancelled) out(event)
      this.#current = undefined
      if (untilMs !== undefined && this.#context.monotonicMs() > untilMs) return
    }
  }
  #step(event: Event): void {
    const step = this.#steps[this.#at]
    if (step.kind === 'jump') this.#at = step.to
    else if (step.kind === 'branch') this.#at = this.#choose(event, step)
    else {
      this.#run(event, step)
      this.#at++
      if (this.#made.length > 0) this.#goOn(this.#made, this.#at)
    }
  }
  #goOn(made: Event[], at: number): void {
    for (let index = made.length - 1; index >= 0; index--) {
      this.#events.push(made[index])
      this.#places.push(at)
    }
    this.#made = []
  }
  #run(event: Event, { filter, counts }: PluginStep): void {
    const isTimed = counts.in++ % timedEvery === 0
    const begun = isTimed ? this.#context.monotonicMs() : 0
    try {
      filter(event, this.#emit)
    } catch (error) {
      // Data can cause impossible operations, such as setting a field within a text.
      event.tag(filter.failureTag ?? `_${counts.name}exception`)
      this.#context.logger.warn('a filter failed; the event continues with a tag', {
        filter: counts.name,
        id: counts.id,
        because: (error as Error).message,
      })
    }
    counts.out += this.#made.length + (event.isCancelled ? 0 : 1)
    if (isTimed) counts.durationMs += (this.#context.monotonicMs() - begun) * timedEvery
  }
  #choose(event: Event, { tests, targets, end }: Extract<Step, { kind: 'branch' }>): number {
    try {
      for (let index = 0; index < tests.length; index++) if (tests[index](event)) return targets[index]
    } catch (error) {
      if (!(error instanceof ConditionError)) {
        event.tag('_conditionexception')
        this.#context.logger.warn('a condition failed; the event skips all its branches and continues with a tag', {
          because: (error as Error).message,
        })
        return end
      }
      this.#context.logger.warn(
        'dropping an event, because a condition cannot compare its fields; test the field first: if [field] and …',
        {
          because: error.message,
          ...(event.id !== undefined && { id: event.id }),
          message: String(event.get('message')).slice(0, 200),
        },
      )
      this.dropped++
      event.isCancelled = true
    }
    return targets[tests.length]
  }

  /**
   * The work was stopped after `usedMs`. The step gets a second try, because its own limit may be longer, or the whole process was paused.
   * If it is stopped again, the event skips the step.
   */
  #recover(watchdog: Watchdog, usedMs: number): void {
    const event = this.#current
    if (!event) return
    this.#current = undefined
    this.#made = []
    const at = this.#at
    const step = this.#steps[at] as Step | undefined
    const ownMs = (step?.kind === 'plugin' ? step.filter.limitMs : undefined) ?? expressionLimitMs
    if (step && !watchdog(() => this.#step(event), ownMs > usedMs ? ownMs : Math.min(ownMs, secondTryMs))) {
      const name = step.kind === 'plugin' ? step.counts.name : 'condition'
      this.#context.logger.warn('a filter took too long for an event and was stopped; the event continues with a tag', {
        filter: name,
        message: textOf(event.get('message') ?? null).slice(0, 200),
      })
      if (step.kind === 'plugin' && step.filter.timedOut) step.filter.timedOut(event)
      else event.tag(`_${name}timeout`)
      this.#at = step.kind === 'branch' ? step.end : at + 1
      this.#goOn(this.#made, this.#at)
    }
    this.#goOn([event], this.#at)
  }

  /** Lets each plugin emit the events that it holds back, and calls `work` after each one. */
  *flush(isFinal: boolean): Generator<void> {
    for (const [at, step] of this.#steps.entries()) {
      if (step.kind !== 'plugin' || !step.filter.flush) continue
      try {
        step.filter.flush(this.#emit, isFinal)
      } catch (error) {
        this.#context.logger.error('a filter failed to emit an event that it held back', {
          filter: step.counts.name,
          id: step.counts.id,
          because: (error as Error).message,
        })
      }
      if (this.#made.length === 0) continue
      step.counts.out += this.#made.length
      this.#goOn(this.#made, at + 1)
      yield
    }
  }
  close(): void {
    for (const step of this.#steps) if (step.kind === 'plugin') step.filter.close?.()
  }
}

function hasExpression(condition: Condition): boolean {
  switch (condition.kind) {
    case 'match':
      return true
    case 'not':
      return hasExpression(condition.of)
    case 'and':
    case 'or':
    case 'xor':
    case 'nand':
      return hasExpression(condition.left) || hasExpression(condition.right)
    default:
      return false
  }
}
function compiled(condition: Condition): Test {
  try {
    return testOf(condition)
  } catch (error) {
    throw new PipelineConfigError((error as Error).message, undefined, { cause: error })
  }
}
