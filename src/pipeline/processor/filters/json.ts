import { readJson, writeJson } from '../../../text/json.ts'
import { isFields, type Value } from '../event/event.ts'
import { Timestamp } from '../event/timestamp.ts'
import type { FilterFactory } from '../filter.ts'

/** Parses a field that contains JSON. */
export const json: FilterFactory = (settings, { nowMs, logger }) => {
  const source = settings.required('source')
  const target = settings.text('target') || undefined
  const skipsInvalid = settings.boolean('skip_on_invalid_json', false)
  const failureTags = settings.list('tag_on_failure', ['_jsonparsefailure'])
  settings.accept('ecs_compatibility')
  return (event) => {
    const text = event.get(source)
    if (text === undefined || text === null || text === false) return false
    const failed = (): false => {
      for (const tag of failureTags) event.tag(tag)
      return false
    }
    let found: Value | undefined
    try {
      if (typeof text === 'string') found = readJson(text) as Value
    } catch {
      if (skipsInvalid) return false
    }
    if (found === undefined) return failed()
    try {
      if (target !== undefined) event.set(target, found)
      else if (!isFields(found)) return failed()
      else {
        for (const [name, value] of Object.entries(found)) if (name !== '@timestamp') event.set(name, value)
        const time = Object.hasOwn(found, '@timestamp') ? found['@timestamp'] : null
        if (time === null || time === false) return true
        const timestamp = typeof time === 'string' ? Timestamp.parse(time) : undefined
        event.set('@timestamp', timestamp ?? new Timestamp(nowMs()))
        if (timestamp) return true
        event.set('_@timestamp', typeof time === 'string' ? time : writeJson(time))
        event.tag('_timestampparsefailure')
      }
      return true
    } catch (error) {
      logger.warn('the fields of a JSON text could not be set', { because: (error as Error).message })
      return failed()
    }
  }
}
