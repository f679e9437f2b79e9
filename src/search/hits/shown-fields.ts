/** `fields`, `docvalue_fields` and `stored_fields` of a hit. */
import { illegalArgument, parsingError, SearchError } from '../body/errors.ts'
import { byName, isPattern, wildcard } from '../body/names.ts'
import type { Field } from '../mapping/field.ts'
import { fieldValue } from '../mapping/values.ts'
import { placeOf } from '../mapping/geo-point.ts'
import type { QueryContext } from '../query/context.ts'
import { valuesAt } from '../query/term-queries.ts'
import { columnField, columnValues, formatterOf, isFraction, seqNoField } from './field-values.ts'
import type { Segment } from '../engine/segment.ts'
import { Double, type Json } from '../body/json-text.ts'

export interface FieldRequest {
  readonly pattern: string
  readonly format: string | undefined
  readonly includeUnmapped: boolean
}
export function fieldRequests(given: unknown, name: string): FieldRequest[] {
  return [given ?? []].flat().map((one) => {
    if (typeof one === 'string') return { pattern: one, format: undefined, includeUnmapped: false }
    if (one === null || typeof one !== 'object') throw parsingError(`[${name}] expected a field name or an object`)
    const { field, format, include_unmapped } = one as Json
    if (field === undefined) throw parsingError('Required [field]')
    return {
      pattern: String(field),
      format: format === undefined ? undefined : String(format),
      includeUnmapped: String(include_unmapped) === 'true',
    }
  })
}
function expanded(context: QueryContext, pattern: string): string[] {
  if (!isPattern(pattern)) return [pattern]
  const expression = wildcard(pattern)
  return [...context.index.mapping.fields]
    .filter(({ path, params }) => params.isHidden !== true && expression.test(path))
    .map(({ path }) => path)
}

export function columnFields(context: QueryContext, requests: readonly FieldRequest[], segment: Segment, document: number): Json {
  const shown = byName()
  for (const { pattern, format } of requests)
    for (const path of expanded(context, pattern)) {
      const field = path === '_seq_no' ? seqNoField : isPattern(pattern) ? columnable(context, path) : columnField(context.index, path)
      if (!field) continue
      const values = columnValues(
        segment,
        field,
        document,
        formatterOf(context.index.tools.formats, field, format === 'use_field_mapping' ? undefined : format),
      )
      if (values.length > 0) shown[path] = [...((shown[path] as unknown[] | undefined) ?? []), ...values]
    }
  return shown
}
const columnable = (context: QueryContext, path: string): Field | undefined => {
  const field = context.field(path)
  return field?.isAggregatable ? field : undefined
}

/** Converts values of the source to the type of the field. */
export function sourceFields(
  context: QueryContext,
  requests: readonly FieldRequest[],
  source: unknown,
  facts: { id: string; routing?: string },
): Json {
  const shown = byName()
  for (const { pattern, format, includeUnmapped } of requests) {
    for (const path of expanded(context, pattern)) {
      if (path === '_id') shown._id = [facts.id]
      if (path === '_index') shown._index = [context.index.name]
      if (path === '_routing' && facts.routing !== undefined) shown._routing = [facts.routing]
      const field = context.field(path)
      if (!field || (field.type === 'alias' && isPattern(pattern))) continue
      if (field.nestedPath !== undefined) {
        showNested(context, field, format, source, shown)
        continue
      }
      const values = valuesOf(context, field, path, format, source)
      if (values.length > 0) shown[path] = values
    }
    if (includeUnmapped)
      for (const [path, values] of leavesOf(source, '')) if (!isInField(context, path) && wildcard(pattern).test(path)) shown[path] = values
  }
  return shown
}
/** `lat` and `lon` are parts of a mapped point, and no fields of their own. */
const isInField = (context: QueryContext, path: string): boolean =>
  context.field(path) !== undefined || (path.includes('.') && isInField(context, path.slice(0, path.lastIndexOf('.'))))
function valuesOf(context: QueryContext, field: Field, path: string, format: string | undefined, source: unknown): unknown[] {
  let from = path === field.path ? path : field.path
  let given = valuesAt(source, from)
  // Multi-fields have the value of their parent field.
  while (given.length === 0 && from.includes('.')) {
    from = from.slice(0, from.lastIndexOf('.'))
    if (!context.index.mapping.own(from)) break
    given = valuesAt(source, from)
  }
  if (given.length === 0 && field.params.null_value !== undefined && field.params.null_value !== null && hasNull(source, from))
    given = [field.params.null_value]
  const formatter = formatterOf(context.index.tools.formats, field, format)
  if (format !== undefined && field.storage !== 'numbers' && field.type !== 'geo_point')
    throw illegalArgument(`Field [${field.path}] of type [${field.type}] doesn't support formats.`)
  if (field.type === 'geo_point') {
    const isPoint = given.length === 2 && given.every((one) => typeof one === 'number')
    return (isPoint ? [given] : given).map((one) => {
      const { lat, lon } = placeOf(one)
      return format === 'wkt' ? `POINT (${lon} ${lat})` : { coordinates: [lon, lat], type: 'Point' }
    })
  }
  return given.flatMap((one) => {
    try {
      const value = fieldValue(field, one)
      if (value === undefined) return field.storage === 'none' ? [one] : []
      if (typeof value === 'string') return [field.storage === 'text' ? value : formatter.term(value)]
      const shown =
        typeof value === 'object' ? (field.storage === 'pairs' ? one : formatter.number(value.high, value.low)) : formatter.number(value)
      return [shown instanceof Double && !isFraction(field.type) ? shown.value : shown]
    } catch (error) {
      // Ignored malformed values are left out.
      if (error instanceof SearchError) return []
      throw error
    }
  })
}
function hasNull(source: unknown, path: string): boolean {
  let at = source
  for (const part of path.split('.')) at = at !== null && typeof at === 'object' ? (at as Json)[part] : undefined
  return at === null
}
/** Fields of nested objects are grouped by object. */
function showNested(context: QueryContext, field: Field, format: string | undefined, source: unknown, shown: Json): void {
  const path = field.nestedPath!
  const objects = objectsAt(source, path)
  const groups = (shown[path] ??= objects.map(() => byName())) as Json[]
  for (const [index, object] of objects.entries()) {
    const inside = { ...context.index, mapping: context.index.mapping }
    void inside
    const own = field.path.slice(path.length + 1)
    const values = valuesAt(object, own)
    if (values.length === 0) continue
    const wrapped = field.path.split('.').reduceRight<unknown>((value, part) => ({ [part]: value }), values)
    groups[index][own] = valuesOf(context, field, field.path, format, wrapped)
  }
  const kept = groups.filter((group) => Object.keys(group).length > 0)
  if (kept.length === 0) delete shown[path]
}
function objectsAt(source: unknown, path: string): unknown[] {
  return valuesAt(source, path)
}
function leavesOf(value: unknown, path: string): [string, unknown[]][] {
  if (value === null || value === undefined) return []
  if (Array.isArray(value)) {
    const merged = new Map<string, unknown[]>()
    for (const item of value) for (const [at, values] of leavesOf(item, path)) merged.set(at, [...(merged.get(at) ?? []), ...values])
    return [...merged]
  }
  if (typeof value === 'object')
    return Object.entries(value).flatMap(([key, member]) => leavesOf(member, path === '' ? key : `${path}.${key}`))
  return [[path, [value]]]
}
/** Only fields with `store: true` have them. */
export function storedFields(context: QueryContext, names: readonly string[], source: unknown): Json {
  const shown = byName()
  for (const name of names)
    for (const path of expanded(context, name)) {
      const field = context.field(path)
      if (field?.params.store !== true) continue
      const values = valuesOf(context, field, path, undefined, source)
      if (values.length > 0) shown[path] = values
    }
  return shown
}
