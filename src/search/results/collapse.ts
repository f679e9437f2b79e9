/** `collapse`: returns only the best hit for each value of a field. */
import { writeJson } from '../../text/json.ts'
import { illegalArgument } from '../body/errors.ts'
import type { Json } from '../body/json-text.ts'
import { columnField, columnValues, formatterOf } from '../hits/field-values.ts'
import type { Hit } from '../hits/top-hits.ts'

export interface Collapsed {
  readonly first: Hit
  readonly value: unknown
  /** All hits with this value, the best first. */
  readonly hits: readonly Hit[]
}

export function collapsed(hits: readonly Hit[], options: Json): Collapsed[] {
  const path = String(options.field)
  const valueOf = (hit: Hit): unknown => {
    const field = columnField(hit.context.index, path)
    if (!field) throw illegalArgument(`no mapping found for \`${path}\` in order to collapse on`)
    if (field.storage !== 'numbers' && field.type !== 'keyword')
      throw illegalArgument(`collapse is not supported for the field [${path}] of the type [${field.type}]`)
    const values = columnValues(hit.view.segment, field, hit.document, formatterOf(hit.context.index.tools.formats, field))
    return values[0] ?? null
  }
  const groups = new Map<unknown, Hit[]>()
  for (const hit of hits) {
    const value = valueOf(hit)
    const key = value === null || typeof value !== 'object' ? value : writeJson(value)
    const group = groups.get(key)
    if (group) group.push(hit)
    else groups.set(key, [hit])
  }
  return [...groups.values()].map((group) => ({ first: group[0], value: valueOf(group[0]), hits: group }))
}
