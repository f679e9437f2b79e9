/** References to fields: `[a][b]` is a field within a field, `a` or `[a]` a top-level one. */
import { depthMax } from '../../../text/json.ts'

export class FieldReferenceError extends Error {}

/** Limits the cache, because references can come from data, such as the keys of `kv`. */
const cachedMax = 10_000

export class FieldReferences {
  readonly #known = new Map<string, readonly string[]>()

  pathOf(reference: string): readonly string[] {
    const known = this.#known.get(reference)
    if (known) return known
    const path = parse(reference)
    if (this.#known.size >= cachedMax) this.#known.clear()
    this.#known.set(reference, path)
    return path
  }
}

function parse(reference: string): readonly string[] {
  if (!reference.includes('[') && !reference.includes(']')) return [reference]
  if (!/^(?:\[[^\][]+\])+$/.test(reference))
    throw new FieldReferenceError(`${reference.slice(0, 200)} is not a reference to a field; write [outer][inner]`)
  const path = reference.slice(1, -1).split('][')
  if (path.length > depthMax) throw new FieldReferenceError(`${reference.slice(0, 100)}… has more than ${depthMax} levels`)
  return path
}
