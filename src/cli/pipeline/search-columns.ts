/** Selects the fields that `ottla search` prints of a hit. */
import { Float } from '../../text/numbers.ts'
import { writeJson } from '../../text/json.ts'
import type { Hit } from './search-request.ts'

/** The requested fields. By default the name of the file and the message, or the whole document if it has no message. */
export function columnsOf({ source, highlight }: Hit, names: readonly string[] | undefined): string[] {
  if (names !== undefined) return names.map((name) => highlight[name]?.[0] ?? textOf(valueAt(source, name)))
  const message =
    highlight['message']?.[0] ?? highlight['event.original']?.[0] ?? valueAt(source, 'message') ?? valueAt(source, 'event.original')
  const file = valueAt(source, 'file') ?? valueAt(source, 'log.file.path')
  const name = typeof file === 'string' ? [file.slice(file.lastIndexOf('/') + 1)] : []
  return [...name, typeof message === 'string' ? message : writeJson(source)]
}
function textOf(value: unknown): string {
  return value === undefined || value === null ? '-' : typeof value === 'string' ? value : writeJson(value)
}
/** A document may have `a.b` as a name with a dot, or as nested objects. */
function valueAt(source: unknown, path: string): unknown {
  if (source === null || typeof source !== 'object' || source instanceof Float) return undefined
  const fields = source as Readonly<Record<string, unknown>>
  if (Object.hasOwn(fields, path)) return fields[path]
  for (let dot = path.indexOf('.'); dot !== -1; dot = path.indexOf('.', dot + 1)) {
    const value = Object.hasOwn(fields, path.slice(0, dot)) ? valueAt(fields[path.slice(0, dot)], path.slice(dot + 1)) : undefined
    if (value !== undefined) return value
  }
  return undefined
}
