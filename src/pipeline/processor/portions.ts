/**
 * Divides a batch for the outputs, which encode all their events at once. After `split`, thousands of events share the text of one long
 * line: they need little memory, but gigabytes as JSON.
 */
import { isFields, type Event, type Value } from './event/event.ts'

/** In characters, roughly. */
const portionSizeMax = 16 * 1024 * 1024

export function portionsOf(events: readonly Event[]): Event[][] {
  const portions: Event[][] = []
  let size = Infinity
  for (const event of events) {
    if (size > portionSizeMax) {
      portions.push([])
      size = 0
    }
    portions[portions.length - 1].push(event)
    size += sizeOf(event.fields)
  }
  return portions
}
function sizeOf(value: Value): number {
  if (typeof value === 'string') return value.length
  let size = 8
  if (Array.isArray(value)) for (const item of value) size += sizeOf(item)
  else if (isFields(value)) for (const name in value) size += name.length + sizeOf(value[name])
  return size
}
