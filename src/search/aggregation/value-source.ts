/** Reads the values for an aggregation from a field, with a replacement for missing ones. */
import { illegalArgument, SearchError } from '../body/errors.ts'
import { parseDateMath } from '../dates/date-math.ts'
import { dateValue } from '../mapping/values.ts'
import type { NumbersPart } from '../engine/parts.ts'
import { fieldTypes } from '../mapping/field-types.ts'
import { Field } from '../mapping/field.ts'
import type { Json } from '../body/json-text.ts'
import { columnField, formatterOf, lowOf, type Formatter } from '../hits/field-values.ts'
import { needField, type Aggregation, type Group, type Run } from './aggregation.ts'

export interface Source {
  readonly path: string
  /** The field of the first index that has it. */
  readonly field: Field | undefined
  readonly format: Formatter
  readonly hasFormat: boolean
  /** The missing value as a number. */
  readonly missing: number | undefined
  readonly missingLow: number
}

/** The field of the first index that has it. Buckets cannot have both texts and numbers as keys. */
export function fieldFor(run: Run, path: string): Field | undefined {
  if (path === '_index') return undefined
  const [first, ...others] = run.contexts.flatMap(({ index }) => columnField(index, path) ?? [])
  const other = others.find((field) => (field.storage === 'numbers') !== (first.storage === 'numbers'))
  if (!other) return first
  const reason = `the field [${path}] has the types [${first.type}] and [${other.type}] in different indices. Search indices of one type`
  throw new SearchError(500, 'search_phase_execution_exception', '', {}, new SearchError(500, 'aggregation_execution_exception', reason))
}
const valueTypes: Readonly<Record<string, string>> = {
  boolean: 'boolean',
  date: 'date',
  long: 'long',
  integer: 'long',
  double: 'double',
  float: 'double',
  ip: 'ip',
  string: 'keyword',
}
/** A field that no index has can still have a type, for the replacement of missing values. */
function unmappedField(path: string, { value_type }: Json, run: Run): Field | undefined {
  const type = valueTypes[String(value_type)]
  if (type === undefined || path === '_index') return undefined
  const { storage, defaults } = fieldTypes[type]
  const field = new Field({ name: path, path, type, storage, params: defaults, slot: -1 })
  if (type === 'date') field.dateFormat = run.node.indices.tools.formats.get(String(defaults.format))
  return field
}
export function sourceOf(aggregation: Pick<Aggregation, 'kind' | 'body'>, run: Run, path = needField(aggregation as Aggregation)): Source {
  const field = fieldFor(run, path) ?? unmappedField(path, aggregation.body, run)
  const formats = run.node.indices.tools.formats
  const { format, time_zone, missing } = aggregation.body as Json
  const zone = time_zone === undefined ? undefined : String(time_zone)
  return {
    path,
    field,
    format: formatterOf(formats, field, format === undefined ? undefined : String(format), zone),
    hasFormat: format !== undefined,
    missing:
      missing === undefined
        ? undefined
        : field?.type === 'date'
          ? typeof missing === 'number'
            ? missing
            : (dateValue(field, missing) as number)
          : field?.type === 'boolean'
            ? Number(String(missing) === 'true')
            : Number(missing),
    missingLow: field?.type.endsWith('long') ? lowOf(missing) : 0,
  }
}
/** The path of the values in the segments of a group. The request may name an alias of the field. */
export const pathIn = ({ context }: Pick<Group, 'context'>, { path }: Pick<Source, 'path'>): string => context.field(path)?.path ?? path
/** The date in a text, with date math. */
export function dateOf(run: Run, field: Field | undefined, value: unknown, format: unknown, zone: unknown, isUp = false): number {
  if (typeof value === 'number' && format === undefined) return field?.dateFormat?.parse(String(value))?.ms ?? value
  const { formats } = run.node.indices.tools
  const parser =
    format === undefined
      ? (field?.dateFormat ?? formats.get('strict_date_optional_time||epoch_millis'))
      : formats.get(`${String(format)}||epoch_millis`)
  return parseDateMath(formats, parser, String(value), {
    now: run.node.clock.now(),
    zone: zone === undefined ? undefined : String(zone),
    isUp,
  }).ms
}

/** Calls `take` with both ends of each range of each document. `place`: the index of the document in its group. */
export function eachRange(
  groups: readonly Group[],
  source: Source,
  take: (from: number, to: number, place: number, group: number) => void,
): void {
  for (const [index, group] of groups.entries()) {
    const { view, documents } = group
    const part = view.segment.numbers(pathIn(group, source))
    if (!part) continue
    const { values, starts, lows } = part
    for (const [place, document] of documents.entries()) {
      const begin = starts ? starts[document] : document
      const end = starts ? starts[document + 1] : document + 1
      for (let at = begin; at < end; at++) if (values[at] === values[at]) take(values[at], lows?.[at] ?? Infinity, place, index)
    }
  }
}

export type TakeNumber = (value: number, place: number, group: number, low: number) => void

/**
 * Calls `take` with each number of each document. `place`: the index of the document in its group. `low`: the digits of a long that a
 * double cannot represent.
 */
export function eachNumber(groups: readonly Group[], source: Source, take: TakeNumber): void {
  for (const [index, group] of groups.entries()) eachNumberOf(group, index, source, take)
}
export function eachNumberOf(group: Group, index: number, source: Source, take: TakeNumber): void {
  const { missing, missingLow } = source
  const { documents } = group
  const part = numbersOf(group, source)
  if (!part) {
    if (missing !== undefined) for (let place = 0; place < documents.length; place++) take(missing, place, index, missingLow)
    return
  }
  const { values, starts, lows } = part
  for (let place = 0; place < documents.length; place++) {
    const document = documents[place]
    if (!starts) {
      const value = values[document]
      if (value === value) take(value, place, index, lows ? lows[document] : 0)
      else if (missing !== undefined) take(missing, place, index, missingLow)
      continue
    }
    if (starts[document] === starts[document + 1] && missing !== undefined) take(missing, place, index, missingLow)
    for (let at = starts[document]; at < starts[document + 1]; at++) take(values[at], place, index, lows ? lows[at] : 0)
  }
}
/**
 * The number column of a field, if missing values have no replacement. A loop over it is several times as fast as a call for each value.
 */
export const columnOf = ({ view, context }: Group, source: Source): Float64Array | undefined =>
  source.missing === undefined ? view.segment.numberColumn(context.field(source.path)?.path ?? source.path) : undefined
function numbersOf({ view, context }: Group, source: Source): NumbersPart | undefined {
  const part = view.segment.part(context.field(source.path)?.path ?? source.path)
  if (part?.kind === 'terms')
    throw illegalArgument(`Field [${source.path}] of type [${source.field?.type}] is not supported for aggregation`)
  return part?.kind === 'numbers' ? part : undefined
}
