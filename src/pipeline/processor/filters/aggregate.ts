import { Event, isFields, type Fields } from '../event/event.ts'
import { Template } from '../event/template.ts'
import { Timestamp } from '../event/timestamp.ts'
import { expressionLimitMs, type Filter, type FilterFactory, type PipelineContext } from '../filter.ts'
import { compileRuby, type Scope } from '../ruby/compile.ts'
import { numberOf, plainOf, RubyObject, textFrom } from '../ruby/methods.ts'
import type { Settings } from '../settings.ts'

const timeoutSecondsDefault = 1_800

/** The state of one task: the map that the code fills, and the times of its first and last event. */
interface Task {
  readonly id: string
  readonly map: Fields
  readonly createdMs: number
  lastMs: number
  /** The difference between the event's time and now, for maps that expire by event time. */
  lagMs: number
  /** Set by the code. */
  timeout?: number
  inactivityTimeout?: number
}
/** The tasks of one `task_id`. All filters with the same `task_id` share them, and one of the filters has the timeout settings. */
interface Tasks {
  readonly all: Map<string, Task>
  keeper: object | undefined
}

/** Collects facts from several events that belong together, with code in Ruby. */
export const aggregate: FilterFactory = (settings, context) => {
  const pattern = settings.required('task_id')
  const taskId = new Template(pattern, context.zones)
  if (taskId.isPlain) settings.fail(`task_id => ${pattern}: it must contain a field, such as %{user_id}`)
  const action = settings.choice('map_action', ['create', 'update', 'create_or_update'], 'create_or_update')
  const endsTask = settings.boolean('end_of_task', false)
  const code = compiled(settings, context, 'code', settings.required('code'))
  const timeoutText = settings.text('timeout_code')
  const timeoutCode = timeoutText === undefined ? undefined : compiled(settings, context, 'timeout_code', timeoutText)
  const pushesOnTimeout = settings.boolean('push_map_as_event_on_timeout', false)
  const pushesPrevious = settings.boolean('push_previous_map_as_event', false)
  const timeout = settings.number('timeout', timeoutSecondsDefault)
  const inactivityTimeout = settings.number('inactivity_timeout', timeout)
  if (inactivityTimeout > timeout)
    settings.fail(`inactivity_timeout => ${inactivityTimeout} must not be longer than the timeout of ${timeout} seconds`)
  const timestampField = settings.text('timeout_timestamp_field')
  const taskIdField = settings.text('timeout_task_id_field')
  const timeoutTags = settings.list('timeout_tags').map((tag) => new Template(tag, context.zones))
  const countMax = settings.number('map_count_warning_threshold', 5_000)
  const mapsPath = settings.text('aggregate_maps_path')
  if (mapsPath !== undefined)
    settings.fail(
      'aggregate_maps_path is not supported; maps are lost when the program ends, unless push_map_as_event_on_timeout emits them',
    )

  const key = `aggregate ${pattern}`
  const tasks = (context.shared.get(key) as Tasks | undefined) ?? { all: new Map<string, Task>(), keeper: undefined }
  context.shared.set(key, tasks)
  const self = {}
  const isKeeper = [
    'timeout',
    'inactivity_timeout',
    'timeout_code',
    'push_map_as_event_on_timeout',
    'push_previous_map_as_event',
    'timeout_timestamp_field',
    'timeout_task_id_field',
    'timeout_tags',
  ].some((name) => settings.has(name))
  if (isKeeper && tasks.keeper !== undefined)
    settings.fail(`another aggregate filter with task_id => ${pattern} has timeout settings already; keep them in one place`)
  if (isKeeper) tasks.keeper = self

  const ended = ({ id, map }: Task, isFinal = false): Event => {
    const event = new Event(context.references, plainOf(map) as Fields, context.nowMs())
    if (taskIdField !== undefined) event.set(taskIdField, id)
    for (const tag of timeoutTags) event.tag(tag.of(event))
    if (timeoutCode) run(timeoutCode, event, context, new Map([['event', objectOf(event)]]))
    if (isFinal) event.tag('_aggregatefinalflush')
    return event
  }
  const hasExpired = (task: Task, nowMs: number): boolean =>
    nowMs - task.createdMs > (task.timeout ?? timeout) * 1000 ||
    nowMs - task.lastMs - task.lagMs > (task.inactivityTimeout ?? inactivityTimeout) * 1000
  const timeOf = (event: Event): number => {
    const value = timestampField === undefined ? undefined : event.get(timestampField)
    return value instanceof Timestamp ? value.ms : context.nowMs()
  }
  let hasWarned = false

  const filter: Filter = (event, emit) => {
    const id = taskId.of(event)
    if (id === pattern) return false
    const nowMs = timeOf(event)
    let task = tasks.all.get(id)
    if (task && timestampField !== undefined && hasExpired({ ...task, lagMs: 0 }, nowMs)) {
      tasks.all.delete(id)
      if (pushesOnTimeout) emit(ended(task))
      task = undefined
    }
    if (task ? action === 'create' : action === 'update') return false
    if (!task) {
      if (pushesPrevious)
        for (const [previous, one] of tasks.all) {
          tasks.all.delete(previous)
          emit(ended(one))
          break
        }
      task = { id, map: {}, createdMs: nowMs, lastMs: nowMs, lagMs: 0 }
      tasks.all.set(id, task)
      if (tasks.all.size > countMax && !hasWarned) {
        hasWarned = true
        context.logger.warn('many aggregate maps are open; end tasks with end_of_task, or set a shorter timeout', {
          task_id: pattern,
          maps: tasks.all.size,
        })
      }
    }
    task.lastMs = nowMs
    task.lagMs = context.nowMs() - nowMs
    const isDone = run(
      code,
      event,
      context,
      new Map<string, unknown>([
        ['event', objectOf(event)],
        ['map', task.map],
        ['map_meta', metaOf(task)],
        ['new_event_block', new RubyObject({ call: (made: unknown) => emit(eventOf(made)) })],
      ]),
    )
    if (endsTask) tasks.all.delete(id)
    if (task.timeout === 0 || task.inactivityTimeout === 0) {
      tasks.all.delete(id)
      if (pushesOnTimeout) emit(ended(task))
    }
    return isDone
  }
  return Object.assign(filter, {
    limitMs: expressionLimitMs,
    flush: (emit: (event: Event) => void, isFinal: boolean) => {
      tasks.keeper ??= self
      if (tasks.keeper !== self) return
      const nowMs = context.nowMs()
      for (const [id, task] of tasks.all) {
        if (!hasExpired(task, nowMs) && !(isFinal && pushesPrevious)) continue
        tasks.all.delete(id)
        if (pushesOnTimeout || pushesPrevious) emit(ended(task, isFinal))
      }
    },
  })
}

const eventKey = Symbol('event')
function objectOf(event: Event): RubyObject {
  const methods = {
    'get': (name: unknown) => event.get(textFrom(name)) ?? null,
    'set': (name: unknown, value: unknown) => event.set(textFrom(name), plainOf(value)),
    'include?': (name: unknown) => event.has(textFrom(name)),
    'remove': (name: unknown) => event.remove(textFrom(name)) ?? null,
    'tag': (name: unknown) => event.tag(textFrom(name)),
    'cancel': () => {
      event.isCancelled = true
    },
    'timestamp': () => event.timestamp ?? null,
    'to_hash': () => event.fields,
  }
  return Object.assign(new RubyObject(methods), { [eventKey]: event })
}
function eventOf(made: unknown): Event {
  const event = made instanceof RubyObject ? (made as unknown as Record<symbol, Event | undefined>)[eventKey] : undefined
  if (!event) throw new Error('new_event_block.call takes an event: LogStash::Event.new(…)')
  return event
}
function metaOf(task: Task): RubyObject {
  const seconds = (value: unknown): number | undefined => (value === null ? undefined : numberOf(value))
  return new RubyObject({
    'task_id': () => task.id,
    'creation_timestamp': () => new Timestamp(task.createdMs),
    'lastevent_timestamp': () => new Timestamp(task.lastMs),
    'timeout': () => task.timeout ?? null,
    'timeout=': (value: unknown) => (task.timeout = seconds(value)),
    'inactivity_timeout': () => task.inactivityTimeout ?? null,
    'inactivity_timeout=': (value: unknown) => (task.inactivityTimeout = seconds(value)),
  })
}
function compiled(settings: Settings, context: PipelineContext, name: string, text: string): (scope: Scope) => unknown {
  try {
    return compileRuby(text, {
      variables: name === 'code' ? ['event', 'map', 'map_meta', 'new_event_block'] : ['event'],
      methods: [
        'get',
        'set',
        'remove',
        'tag',
        'cancel',
        'timestamp',
        'to_hash',
        'call',
        'task_id',
        'creation_timestamp',
        'lastevent_timestamp',
        'timeout',
        'inactivity_timeout',
      ],
      constants: {
        'Time.now': () => new Timestamp(context.nowMs()),
        'LogStash::Event.new': (fields = {}) => {
          const plain = plainOf(fields)
          return objectOf(new Event(context.references, isFields(plain) ? plain : {}, context.nowMs()))
        },
      },
    })
  } catch (error) {
    return settings.fail(`${name}: ${(error as Error).message}. Only a part of Ruby runs here: expressions, if, and blocks`, error)
  }
}
function run(code: (scope: Scope) => unknown, event: Event, { logger }: PipelineContext, scope: Scope): boolean {
  try {
    code(scope)
    return true
  } catch (error) {
    logger.error('the code of an aggregate filter failed', { because: (error as Error).message })
    event.tag('_aggregateexception')
    return false
  }
}
