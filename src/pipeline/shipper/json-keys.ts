/** Copies the fields of a JSON object into an event. */
import { depthMax } from '../../text/json.ts'
import { define, fieldAt, isFields, mergeInto, removeAt, type Fields, type ShippedEvent, type Value } from './event.ts'

interface JsonKeysOptions {
  /** Expands `a.b` to `a: {b}`. */
  readonly expands: boolean
  /** Its fields replace those of the event, including `@timestamp` and `@metadata`. */
  readonly overwrites: boolean
  readonly addsError: boolean
}
export const jsonError = (message: string): Fields => ({ message, type: 'json' })

export function takeJsonKeys(event: ShippedEvent, json: Fields, { expands, overwrites, addsError }: JsonKeysOptions): void {
  const complain = (message: string): void => {
    if (addsError) event.fields['error'] = jsonError(message)
  }
  if (expands) {
    const mistake = expand(json)
    if (mistake !== undefined) return complain(mistake)
  }
  const { '@timestamp': time, '@metadata': metadata, type } = json
  delete json['@timestamp']
  delete json['@metadata']
  if (!overwrites) return mergeInto(event.fields, json, { overwrites: false })
  if (time !== undefined) {
    const ms =
      typeof time === 'string' && /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)$/.test(time)
        ? Date.parse(time.replace(',', '.'))
        : NaN
    if (typeof time !== 'string') complain('@timestamp not overwritten (not string)')
    else if (Number.isNaN(ms)) complain(`@timestamp not overwritten (parse error on ${time})`)
    else event.timestamp = ms
  }
  if (isFields(metadata)) mergeInto((event.metadata ??= {}), metadata)
  else if (metadata !== undefined) complain('failed to update @metadata')
  if (type !== undefined && (typeof type !== 'string' || type === '' || type.startsWith('_'))) {
    delete json['type']
    complain(typeof type === 'string' ? `type not overwritten (invalid value [${type}])` : 'type not overwritten (not string)')
  }
  mergeInto(event.fields, json)
}
/** Removes this field from the JSON object and uses it as the id of the document. */
export function takeDocumentId(event: ShippedEvent, json: Fields, field: string): void {
  const id = fieldAt(json, field)
  if (typeof id !== 'string') return
  removeAt(json, field)
  ;(event.metadata ??= {})['_id'] = id
}

/** Returns an error message if two names refer to the same field, or a name has too many parts. */
function expand(fields: Fields, depth = 0): string | undefined {
  for (const [name, value] of Object.entries(fields)) {
    const parts = name.split('.')
    if (depth + parts.length > depthMax) return `cannot expand "${name.slice(0, 100)}": more than ${depthMax} levels`
    if (isFields(value)) {
      const mistake = expand(value, depth + parts.length)
      if (mistake !== undefined) return mistake
    }
    if (parts.length === 1) continue
    delete fields[name]
    const last = parts.pop()!
    let at = fields
    for (const part of parts) {
      const inner: Value | undefined = Object.hasOwn(at, part) ? at[part] : undefined
      if (inner !== undefined && !isFields(inner)) return `cannot expand "${name}": found conflicting key`
      at = inner ?? define(at, part, {})
    }
    const present = Object.hasOwn(at, last) ? at[last] : undefined
    if (present === undefined) define(at, last, value)
    else if (isFields(present) && isFields(value)) mergeInto(present, value)
    else return `cannot expand "${name}": found conflicting key`
  }
  return undefined
}
