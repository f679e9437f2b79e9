/** Checks that the members of a body are objects, lists or single values where its handler expects those. */
import { parsingError } from './errors.ts'

/** Throws if the value has another shape. `path` names it in the error. */
export type Shape = (value: unknown, path: string) => void

function kindOf(value: unknown): string {
  if (value === null || value === undefined) return 'null'
  if (Array.isArray(value)) return 'a list'
  if (typeof value === 'object') return 'an object'
  return typeof value === 'string' ? 'a string' : `[${String(value)}]`
}
function need(isRight: boolean, expected: string, value: unknown, path: string): void {
  if (!isRight) throw parsingError(`[${path}] must be ${expected}, but is ${kindOf(value)}`)
}

export const text: Shape = (value, path) => need(typeof value === 'string', 'a string', value, path)
export const single: Shape = (value, path) => need(typeof value !== 'object', 'a single value', value, path)
export const numeric: Shape = (value, path) => need(typeof value !== 'object' && !Number.isNaN(Number(value)), 'a number', value, path)
export const notNull: Shape = (value, path) => need(value !== null, 'a value or absent', value, path)
export const orNull =
  (shape: Shape): Shape =>
  (value, path) =>
    void (value === null || shape(value, path))

export const list =
  (item: Shape): Shape =>
  (value, path) => {
    need(Array.isArray(value), 'a list', value, path)
    for (const [index, one] of (value as unknown[]).entries()) item(one, `${path}.${index}`)
  }
export const oneOrMore =
  (item: Shape): Shape =>
  (value, path) =>
    (Array.isArray(value) ? list(item) : item)(value, path)
/** Every member may be absent. `others` is the shape of those that are not named. */
export const object =
  (members: Readonly<Record<string, Shape>> = {}, others?: Shape): Shape =>
  (value, path) => {
    need(kindOf(value) === 'an object', 'an object', value, path)
    for (const [name, member] of Object.entries(value as object))
      if (member !== undefined) (Object.hasOwn(members, name) ? members[name] : others)?.(member, path === '' ? name : `${path}.${name}`)
  }
/** An object whose names the user chooses. */
export const named = (member: Shape): Shape => object({}, member)
/** The same with exactly one name. */
export const oneNamed =
  (member: Shape): Shape =>
  (value, path) => {
    named(member)(value, path)
    const count = Object.keys(value as object).length
    if (count !== 1) throw parsingError(`[${path}] must have one member, but has ${count}`)
  }
