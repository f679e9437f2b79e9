/** Rollover: creates a new index for the writes to a data stream or an alias. */
import { illegalArgument, parsingError } from '../body/errors.ts'
import type { IndexDefinition } from './indices.ts'
import type { Index } from './searchable-index.ts'
import type { SearchNode } from './node.ts'
import { bytesOf, millisecondsOf } from '../body/units.ts'

interface Rollover {
  readonly old: Index
  readonly newIndex: string
  perform(definition?: IndexDefinition): void
}

/** Describes the rollover of this name. `newName` replaces the next number, and is only allowed for an alias. */
export function rolloverOf(node: SearchNode, name: string, newName?: string): Rollover {
  const stream = node.dataStreams.byName.get(name)
  if (stream !== undefined) {
    if (newName !== undefined) throw illegalArgument('new index name may not be specified when rolling over a data stream')
    const newIndex = node.dataStreams.nextIndexName(stream)
    return { old: node.dataStreams.writeIndex(stream), newIndex, perform: () => void node.dataStreams.rollOver(stream) }
  }
  const old = writeIndexOf(node, name)
  const given = newName ?? nextIndexName(givenName(old))
  return {
    old,
    newIndex: node.indices.dated(given),
    perform: (definition) => {
      moveAlias(name, old, node.indices.create(given, definition))
      node.metadata.changed()
    },
  }
}

/** Each condition tests whether the index has reached a value. */
const conditions: Readonly<Record<string, (index: Index, value: unknown, nowMs: number) => boolean>> = {
  max_docs: ({ documents }, value) => documents.count >= Number(value),
  max_age: ({ createdMs }, value, nowMs) => nowMs - createdMs >= millisecondsOf(value, 'max_age'),
  max_size: ({ documents }, value) => documents.count > 0 && documents.sizeBytes >= bytesOf(value, 'max_size'),
  max_primary_shard_size: ({ documents }, value) => documents.count > 0 && documents.sizeBytes >= bytesOf(value, 'max_primary_shard_size'),
}

export function hasReached(index: Index, condition: string, value: unknown, nowMs: number): boolean {
  const check = conditions[condition]
  if (check === undefined) throw parsingError(`[conditions] unknown field [${condition}]`)
  return check(index, value, nowMs)
}

/** The name of an index with its date math, if it had any. */
function givenName(index: Index): string {
  const given = index.setting('provided_name')
  return given?.startsWith('<') ? given : index.name
}
const numbered = /-(\d+)(>?)$/
/** The successor of `logs-000009` is `logs-000010`, and that of `<logs-{now/d}-1>` is `<logs-{now/d}-000002>`. */
function nextIndexName(name: string): string {
  const number = numbered.exec(name)
  if (number === null) throw illegalArgument(`index name [${name}] does not match pattern '^.*-\\d+$'`)
  return `${name.slice(0, number.index)}-${String(Number(number[1]) + 1).padStart(6, '0')}${number[2]}`
}
/** The index that receives the writes since the rollover. */
export function successorOf(node: SearchNode, index: Index): Index | undefined {
  const stream = node.dataStreams.byName.get(index.dataStream ?? '')
  if (stream !== undefined) return node.index(stream.indices[stream.indices.indexOf(index.name) + 1] ?? '')
  if (!numbered.test(givenName(index))) return undefined
  const next = nextIndexName(givenName(index))
  return node.index(next) ?? [...node.indices.byName.values()].find((one) => givenName(one) === next && one.createdMs >= index.createdMs)
}

function writeIndexOf(node: SearchNode, alias: string): Index {
  const behind = node.indices.withAlias(alias)
  if (behind.length === 0)
    throw illegalArgument(
      node.index(alias) === undefined
        ? `rollover target [${alias}] does not exist`
        : 'rollover target is a [concrete index] but one of [alias,data_stream] was expected',
    )
  const isWriting = (index: Index) => index.aliases.get(alias)?.is_write_index
  const index = behind.length === 1 && isWriting(behind[0]) === undefined ? behind[0] : behind.find(isWriting)
  if (index === undefined) throw illegalArgument(`rollover target [${alias}] does not point to a write index`)
  return index
}

/** An alias with an explicit write index also keeps the old index, for searches. Any other alias moves to the new one. */
function moveAlias(alias: string, old: Index, next: Index): void {
  const settings = old.aliases.get(alias)!
  next.aliases.set(alias, settings)
  if (settings.is_write_index) old.aliases.set(alias, { ...settings, is_write_index: false })
  else old.aliases.delete(alias)
}
