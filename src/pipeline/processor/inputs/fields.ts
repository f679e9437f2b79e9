import { isFields, putField, type Fields, type Value } from '../event/event.ts'

/** Sets a missing field. If a part of the path is a single value, the event stays unchanged. */
export function putMissing(fields: Fields, path: readonly string[], value: Value): void {
  let holder = fields
  for (const name of path.slice(0, -1)) {
    if (!Object.hasOwn(holder, name) || holder[name] === null) putField(holder, name, {})
    const inner = holder[name]
    if (!isFields(inner)) return
    holder = inner
  }
  const name = path[path.length - 1]
  if (!Object.hasOwn(holder, name) || holder[name] === null) putField(holder, name, value)
}
/** Converts `[a][b]` to a path. */
export const pathOf = (reference: string): string[] => reference.replace(/^\[|\]$/g, '').split('][')
