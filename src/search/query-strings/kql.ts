/** Converts KQL to the query that Kibana sends to `_search`. */
import { Glob } from '../../text/glob.ts'
import { isDate } from './field-queries.ts'
import { type KqlNode, type Literal, readKql } from './kql-grammar.ts'
import type { QueryDsl } from './query-dsl.ts'
import { ClauseCount } from '../body/clause-count.ts'

export { KqlSyntaxError } from './kql-grammar.ts'

export interface KqlField {
  readonly name: string
  /** The type in the mapping. `date` fields get a range query instead of a match, because only that has a time zone. */
  readonly type: string
}

interface KqlOptions {
  /** The fields of the index. Without them, a wildcard in a field name is not expanded. */
  readonly fields?: readonly KqlField[] | undefined
  readonly timeZone?: string | undefined
}

/** Elasticsearch rejects `bool` queries that are nested deeper than 20, so long chains become one flat list. */
const nestedChainMax = 16

export function parseKql(text: string, options: KqlOptions = {}): QueryDsl {
  const node = readKql(text)
  return node === undefined ? { match_all: {} } : new Writer(options).query(node, '')
}

class Writer {
  readonly #fields: readonly KqlField[]
  readonly #byName: ReadonlyMap<string, KqlField>
  readonly #clauses = new ClauseCount()
  readonly #timeZone: { time_zone?: string }

  constructor({ fields = [], timeZone }: KqlOptions) {
    this.#fields = fields
    this.#byName = new Map(fields.map((field) => [field.name, field]))
    this.#timeZone = timeZone === undefined ? {} : { time_zone: timeZone }
  }

  /** `prefix` is the path of the enclosing nested group, with a dot at the end. */
  query(node: KqlNode, prefix: string): QueryDsl {
    switch (node.kind) {
      case 'or':
      case 'and':
        return chain(
          node.kind,
          node.operands.map((operand) => this.query(operand, prefix)),
        )
      case 'not':
        return { bool: { must_not: this.query(node.operand, prefix) } }
      case 'nested': {
        const path = `${prefix}${shown(node.path)}`
        return { nested: { path, query: this.query(node.query, `${path}.`), score_mode: 'none' } }
      }
      case 'range':
        return anyOf(
          this.#named(node.field, prefix).map(({ name, type }) => ({
            range: { [name]: { [node.operator]: shown(node.value), ...(isDate(type) && this.#timeZone) } },
          })),
        )
      case 'is':
        return this.#is(node, prefix)
      default:
        return node satisfies never
    }
  }

  #is({ field, value, phrase }: KqlNode & { kind: 'is' }, prefix: string): QueryDsl {
    if (field.kind === 'value' && field.value === null) {
      if (value.kind === 'wildcard') return { query_string: { query: escaped(value.parts) } }
      return { multi_match: { type: phrase ? 'phrase' : 'best_fields', query: value.value, lenient: true } }
    }
    const fields = this.#named(field, prefix)
    const exists = value.kind === 'wildcard' && shown(value) === '*'
    const all = (field.kind === 'wildcard' && shown(field) === '*') || (this.#fields.length > 0 && fields.length === this.#fields.length)
    if (exists && all && prefix === '') return { match_all: {} }
    return anyOf(
      fields.map(({ name, type }) => {
        if (exists) return { exists: { field: name } }
        if (value.kind === 'wildcard') return { query_string: { fields: [name], query: escaped(value.parts) } }
        if (isDate(type)) return { range: { [name]: { gte: value.value, lte: value.value, ...this.#timeZone } } }
        return { [phrase ? 'match_phrase' : 'match']: { [name]: value.value } }
      }),
    )
  }

  /** An unknown name is kept, because another index may have the field. */
  #named(field: Literal, prefix: string): readonly KqlField[] {
    const name = `${prefix}${shown(field)}`
    const unknown = [{ name, type: '' }]
    if (field.kind === 'value') return [this.#byName.get(name) ?? unknown[0]]
    const parts = [prefix + field.parts[0], ...field.parts.slice(1)]
    const glob = new Glob(parts)
    const matching = this.#fields.filter((known) => glob.test(known.name))
    this.#clauses.add(matching.length)
    return matching.length > 0 ? matching : unknown
  }
}

function chain(kind: 'or' | 'and', queries: QueryDsl[]): QueryDsl {
  const joined = (operands: QueryDsl[]): QueryDsl => (kind === 'or' ? anyOf(operands) : { bool: { filter: operands } })
  if (queries.length > nestedChainMax) return joined(queries)
  return queries.reduceRight((right, left) => joined([left, right]))
}

function anyOf(should: QueryDsl[]): QueryDsl {
  return { bool: { should, minimum_should_match: 1 } }
}

function shown(literal: Literal): string | number | boolean | null {
  return literal.kind === 'wildcard' ? literal.parts.join('*') : literal.value
}

/** Escapes text for `query_string`. Kibana also escapes digits, which has no effect there. */
function escaped(parts: readonly string[]): string {
  return parts.map((part) => part.replace(/[+-=&|><!(){}[\]^"~*?:\\/]/g, '\\$&')).join('*')
}
