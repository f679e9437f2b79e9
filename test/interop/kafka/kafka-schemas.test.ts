/** Ottla's schemas against the message definitions in Apache's `kafka-clients` jar. */
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { apis } from '../../../src/kafka/protocol/apis.ts'
import { defaultOf, type AnyField, type Fields } from '../../../src/wire/schema.ts'
import { innerOf } from '../../kafka/protocol/inner-fields.ts'
import { succeed } from '../process.ts'
import { describeWith, where } from '../programs.ts'

interface Definition {
  apiKey?: number
  type: string
  name: string
  validVersions: string
  flexibleVersions: string
  fields: DefinedField[]
  commonStructs?: { name: string; fields: DefinedField[] }[]
}
interface DefinedField {
  name: string
  type: string
  versions: string
  nullableVersions?: string
  taggedVersions?: string
  tag?: number
  default?: string | number | boolean
  fields?: DefinedField[]
}
type Range = readonly [number, number]
const none: Range = [1, 0]

function rangeOf(text: string | undefined): Range {
  if (text === undefined || text === 'none') return none
  const found = /^(\d+)(?:(\+)|-(\d+))?$/.exec(text)
  if (!found) throw new Error(`versions '${text}'`)
  return [Number(found[1]), found[2] ? Infinity : Number(found[3] ?? found[1])]
}
const has = ([first, last]: Range, version: number) => version >= first && version <= last
const camel = (name: string) => name[0].toLowerCase() + name.slice(1)

/** int64 fields that hold more than offsets and ids: declared as bigint64. */
const wholeInt64 =
  /Timestamp|TimestampMs|BrokerEpoch|ReplicaEpoch|RetentionTimeMs|LogAppendTimeMs|StartTimeMs|LifetimeMs|PeriodMs|DurationFilter|TimePeriodMs/
const numberAllTheSame = /SessionLifetimeMs/

/** The facts about a field in one version, in the same form for a definition and a schema. */
interface Facts {
  type: string
  nullable: boolean
  tag: number | undefined
  fallback: unknown
  fields?: Record<string, Facts>
}

function defined(definition: Definition, fields: DefinedField[], version: number): Record<string, Facts> {
  const facts: Record<string, Facts> = {}
  for (const field of fields) {
    if (!has(rangeOf(field.versions), version)) continue
    const array = field.type.startsWith('[]')
    const element = array ? field.type.slice(2) : field.type
    const inner = field.fields ?? definition.commonStructs?.find(({ name }) => name === element)?.fields
    const whole = element === 'int64' && wholeInt64.test(field.name) && !numberAllTheSame.test(field.name)
    const type = inner ? 'struct' : whole ? 'bigint64' : element
    facts[camel(field.name)] = {
      type: array ? `[]${type}` : type,
      nullable: has(rangeOf(field.nullableVersions), version),
      tag: has(rangeOf(field.taggedVersions), version) ? field.tag : undefined,
      fallback: definedDefault(field, array, type),
      ...(inner ? { fields: defined(definition, inner, version) } : {}),
    }
  }
  return facts
}
function definedDefault(field: DefinedField, array: boolean, type: string): unknown {
  const { default: value } = field
  if (value === 'null') return null
  if (array) return '[]'
  switch (type) {
    case 'struct':
      return '{}'
    case 'string':
      return value ?? ''
    case 'bool':
      return String(value) === 'true'
    case 'bytes':
    case 'records':
      return 'empty'
    case 'uuid':
      return 'AAAAAAAAAAAAAAAAAAAAAA'
    case 'bigint64':
      return BigInt((value as number) ?? 0)
    default:
      return Number(value ?? 0)
  }
}

function declared(fields: Fields, version: number, flexible: boolean): Record<string, Facts> {
  const facts: Record<string, Facts> = {}
  for (const [name, field] of Object.entries(fields)) {
    const { rules } = field
    if (version < rules.since || version > rules.until) continue
    const inner = innerOf(field)
    facts[name] = {
      type: typeOf(field),
      nullable: version >= rules.nullSince && version <= rules.nullUntil,
      tag: rules.tag >= 0 && flexible && version >= rules.tagSince ? rules.tag : undefined,
      fallback: declaredDefault(field),
      ...(inner ? { fields: declared(inner, version, flexible) } : {}),
    }
  }
  return facts
}
function typeOf({ wire }: AnyField): string {
  return wire.kind === 'array' ? `[]${typeOf(wire.element)}` : wire.kind
}
function declaredDefault(field: AnyField): unknown {
  const value = defaultOf(field)
  if (Array.isArray(value)) return '[]'
  if (Buffer.isBuffer(value)) return 'empty'
  return value !== null && typeof value === 'object' ? '{}' : value
}

async function definitionOf(name: string): Promise<Definition> {
  const jars = dirname(where('apache'))
  const jar = readdirSync(jars).find((file) => file.startsWith('kafka-clients-'))!
  const { stdout } = await succeed(where('unzip'), ['-p', join(jars, jar), `common/message/${name}.json`])
  return JSON.parse(stdout.replace(/^\s*\/\/.*$/gm, '')) as Definition
}

describeWith(['apache', 'unzip'], 'every schema equals that of Kafka 3.9, field by field and version by version', () => {
  for (const api of apis)
    for (const type of ['request', 'response'] as const) {
      const side = api[type]
      test(side.name, async () => {
        const definition = await definitionOf(side.name)
        const flexible = rangeOf(definition.flexibleVersions)
        expect(definition).toMatchObject({ name: side.name, apiKey: api.key, type })
        expect(api.versions).toEqual(rangeOf(definition.validVersions))
        expect(api.flexible).toBe(flexible === none ? Infinity : flexible[0])
        for (let version = api.versions[0]; version <= api.versions[1]; version++) {
          const wanted = defined(definition, definition.fields, version)
          const found = declared(side.fields, version, has(flexible, version))
          expect(found, `version ${version}`).toEqual(wanted)
          // Tagged or not, fields are read in the order of their declaration.
          expect(orderOf(found), `order in version ${version}`).toEqual(orderOf(wanted))
        }
      })
    }
})
function orderOf(facts: Record<string, Facts>): unknown[] {
  return Object.entries(facts).map(([name, { fields }]) => (fields ? [name, orderOf(fields)] : name))
}
