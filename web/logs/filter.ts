/** The filters beside the query: their texts and their queries. */
import { Float } from '../../src/text/numbers.ts'
import type { QueryDsl } from '../../src/search/query-strings/query-dsl.ts'

export type Value = string | number | boolean
export type Condition =
  | { readonly kind: 'is'; readonly field: string; readonly value: Value }
  | { readonly kind: 'one of'; readonly field: string; readonly values: readonly Value[] }
  /** Both bounds are included. Either may be missing. */
  | { readonly kind: 'between'; readonly field: string; readonly from: string; readonly to: string }
  | { readonly kind: 'exists'; readonly field: string }
export interface Filter {
  readonly condition: Condition
  readonly isNegated?: boolean
  readonly isDisabled?: boolean
  /** Whether the filter stays active for surrounding lines and in other data views. */
  readonly isPinned?: boolean
}

/** A value of a document in a filter. Servers accept a large integer as a text, which keeps its digits in the address. */
export const filterValue = (value: unknown): unknown =>
  Array.isArray(value) ? value.map(filterValue) : typeof value === 'bigint' ? String(value) : value instanceof Float ? value.value : value

export function filterText({ condition, isNegated }: Filter): string {
  const not = isNegated ? 'not ' : ''
  const { field } = condition
  switch (condition.kind) {
    case 'is':
      return `${not}${field}: ${condition.value}`
    case 'one of':
      return `${not}${field}: ${condition.values.join(', ')}`
    case 'between':
      if (condition.from === '' || condition.to === '')
        return `${not}${field} ${condition.from === '' ? `≤ ${condition.to}` : `≥ ${condition.from}`}`
      return `${not}${field}: ${condition.from} to ${condition.to}`
    case 'exists':
      return `${field} ${isNegated ? 'is missing' : 'exists'}`
    default:
      return condition satisfies never
  }
}
/** Matches analyzed text as a phrase, and any other value exactly. */
const isValue = (field: string, value: Value): QueryDsl => ({ match_phrase: { [field]: value } })

function conditionQuery(condition: Condition): QueryDsl {
  const { field } = condition
  switch (condition.kind) {
    case 'is':
      return isValue(field, condition.value)
    case 'one of':
      return { bool: { should: condition.values.map((value) => isValue(field, value)), minimum_should_match: 1 } }
    case 'between':
      return {
        range: { [field]: { ...(condition.from !== '' && { gte: condition.from }), ...(condition.to !== '' && { lte: condition.to }) } },
      }
    case 'exists':
      return { exists: { field } }
    default:
      return condition satisfies never
  }
}
export const filterQuery = ({ condition, isNegated }: Filter): QueryDsl =>
  isNegated ? { bool: { must_not: [conditionQuery(condition)] } } : conditionQuery(condition)

/** A new filter replaces one with the same condition. */
export function withFilter(filters: readonly Filter[], added: Filter): readonly Filter[] {
  const key = JSON.stringify(added.condition)
  return [...filters.filter(({ condition }) => JSON.stringify(condition) !== key), added]
}

/** The form in the address: the letters of its flags, then the condition. */
export const filterToAddress = ({ condition, isNegated, isDisabled, isPinned }: Filter): string =>
  `${isNegated ? '!' : ''}${isDisabled ? '~' : ''}${isPinned ? '^' : ''}${JSON.stringify(Object.values(condition))}`
export function filterFromAddress(text: string): Filter | undefined {
  const [, marks, rest] = /^([!~^]*)(\[.*)$/s.exec(text) ?? []
  try {
    const condition = conditionOf(JSON.parse(rest ?? '') as unknown[])
    return condition && { condition, isNegated: marks.includes('!'), isDisabled: marks.includes('~'), isPinned: marks.includes('^') }
  } catch {
    return undefined
  }
}
const isScalar = (value: unknown): value is Value => ['string', 'number', 'boolean'].includes(typeof value)
function conditionOf([kind, field, first, second]: readonly unknown[]): Condition | undefined {
  if (typeof field !== 'string') return undefined
  if (kind === 'exists') return { kind, field }
  if (kind === 'is' && isScalar(first)) return { kind, field, value: first }
  if (kind === 'one of' && Array.isArray(first) && first.every(isScalar)) return { kind, field, values: first }
  if (kind === 'between' && typeof first === 'string' && typeof second === 'string') return { kind, field, from: first, to: second }
  return undefined
}
