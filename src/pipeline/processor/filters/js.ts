import { inspect } from 'node:util'
import { JsonDepthError, depthMax, plainFloats, readJson, writeJson } from '../../../text/json.ts'
import { compareNumbers, Float, floatOf, isNumeric } from '../../../text/numbers.ts'
import { msMax } from '../../../text/calendar.ts'
import { Event, fieldOf, isFields, putField, type Value } from '../event/event.ts'
import { Timestamp } from '../event/timestamp.ts'
import { expressionLimitMs, type Emit, type Filter, type FilterFactory } from '../filter.ts'

/**
 * The variable `event` in the code. Times are ISO 8601 texts, and integers above 2^53 are bigints. For `@timestamp`, `set` accepts such a
 * text or milliseconds.
 */
interface JsEvent {
  get(field: string): unknown
  set(field: string, value: unknown): void
  /** JavaScript cannot tell 5.0 from 5. */
  setFloat(field: string, value: unknown): void
  has(field: string): boolean
  remove(field: string): unknown
  tag(name: string): void
  cancel(): void
}
type Code = (event: JsEvent, state: Record<string, unknown>, emit: (fields: object) => void) => unknown

/** An endless loop that emits events would exhaust the memory before its time is over. */
const emittedMax = 1_000_000

/** Runs JavaScript for each event. It replaces Logstash's filter for Ruby code. */
export const js: FilterFactory = (settings, context) => {
  const path = settings.text('path')
  const text = settings.text('code')
  if ((path === undefined) === (text === undefined)) settings.fail('needs code, or a path of a file with the code')
  const failureTags = settings.list('tag_on_exception', ['_jsexception'])
  const params = Object.fromEntries(settings.texts('params'))
  const limitMs = settings.number('timeout_millis', expressionLimitMs)
  if (limitMs <= 0) settings.fail(`timeout_millis => ${limitMs}: expected a time above 0`)
  const log = (message: string, error: unknown): void =>
    context.logger.error(message, { because: error instanceof Error ? error.message : typeof error === 'string' ? error : inspect(error) })
  const userCode = context.userCode?.(limitMs, (error) => log('a promise or timer of a js filter failed; the pipeline continues', error))
  const globals = userCode?.globals ?? {}
  const compiled = (source: string): Code => {
    try {
      // Like Ruby code in Logstash, the configuration is a program of the user.
      const code = new Function('event', 'state', 'emit', `'use strict';${source}\n`)
      return new Function(...Object.keys(globals), `return ${String(code)}`)(...Object.values(globals)) as Code
    } catch (error) {
      return settings.fail(`code: ${(error as Error).message}`, error)
    }
  }
  const code = compiled(text ?? context.readText(path!))
  const state: Record<string, unknown> = { params }
  /** The events that timers and promises emit after the code has returned. */
  const late: Event[] = []
  const flush = (emit: Emit): void => {
    if (late.length > 0) for (const event of late.splice(0)) emit(event)
  }
  const run = (source: Code, event: Event, emit: Emit): void => {
    let [count, isOver] = [0, false]
    const emitFields = (fields: object): void => {
      const value = valueOf(fields)
      if (!isFields(value)) throw new TypeError('emit takes an object with the fields of an event')
      if ((isOver ? late.length : count++) >= emittedMax) throw new RangeError(`the code emits more than ${emittedMax} events at once`)
      const made = new Event(context.references, value, context.nowMs())
      if (isOver) late.push(made)
      else emit(made)
    }
    const work = (): void => void source(objectOf(event), state, emitFields)
    try {
      if (userCode) userCode.run(work)
      else work()
    } finally {
      isOver = true
    }
  }
  const init = settings.text('init')
  if (init !== undefined) run(compiled(init), new Event(context.references, {}, context.nowMs()), () => {})
  const filter: Filter = (event, emit) => {
    try {
      run(code, event, emit)
      return true
    } catch (error) {
      log('the code of a js filter failed', error)
      for (const tag of failureTags) event.tag(tag)
      return false
    }
  }
  return Object.assign(filter, { limitMs, flush, close: () => userCode?.close() })
}

function objectOf(event: Event): JsEvent {
  return {
    get: (field) => plainOf(event.get(field)),
    set: (field, value) => {
      if (field !== '@timestamp') return event.set(field, withFloatsOf(event.get(field), valueOf(value)))
      const isTime = typeof value === 'number' && Math.abs(value) <= msMax
      const time = isTime ? new Timestamp(Math.floor(value)) : Timestamp.parse(value instanceof Date ? value.toISOString() : String(value))
      if (!time) throw new TypeError(`@timestamp takes a time such as 2026-12-31T12:00:00Z, not ${String(value)}`)
      event.set(field, time)
    },
    setFloat: (field, value) => {
      if (!Number.isFinite(Number(value))) throw new TypeError(`setFloat takes a number, not ${String(value)}`)
      event.set(field, floatOf(Number(value)))
    },
    has: (field) => event.has(field),
    remove: (field) => plainOf(event.remove(field)),
    tag: (name) => event.tag(String(name)),
    cancel: () => {
      event.isCancelled = true
    },
  }
}
/** A copy that the code may change. */
function plainOf(value: Value | undefined): unknown {
  return typeof value === 'object' && value !== null ? readJson(writeJson(value), { anyDepth: true, unusual: plainFloats }) : value
}
/** Keeps only what an event can contain, as JSON does. */
function valueOf(value: unknown): Value {
  if (typeof value === 'string' || typeof value === 'boolean' || Number.isSafeInteger(value)) return value as Value
  if (typeof value === 'function' || typeof value === 'symbol') throw new TypeError(`a ${typeof value} cannot be a field`)
  try {
    return readJson(writeJson(value)) as Value
  } catch (cause) {
    if (!(cause instanceof RangeError || cause instanceof JsonDepthError)) throw cause
    throw new TypeError(`the value contains itself, has more than ${depthMax} levels, or is too large for a field`, { cause })
  }
}
/** A float that the code writes back unchanged stays a float. */
function withFloatsOf(old: Value | undefined, value: Value): Value {
  if (old instanceof Float) return isNumeric(value) && compareNumbers(old, value) === 0 ? old : value
  if (Array.isArray(old) && Array.isArray(value)) return value.map((item, index) => withFloatsOf(old[index], item))
  if (isFields(old) && isFields(value))
    for (const name of Object.keys(value)) putField(value, name, withFloatsOf(fieldOf(old, name), value[name]))
  return value
}
