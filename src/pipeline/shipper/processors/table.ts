/** All processors by their names in `processors:`, and the execution of a list of them. */
import { createHash } from 'node:crypto'
import { isNumeric } from '../../../text/numbers.ts'
import { nearest } from '../../../text/near.ts'
import { testOf, whenOf } from '../conditions.ts'
import { mergeInto, putAt, textOf, type Fields, type ShippedEvent } from '../event.ts'
import { parseSyslog } from '../parsers/syslog.ts'
import { isTree, Section, ShipperConfigError, type Setting, type SettingTree } from '../settings.ts'
import { convert } from './convert.ts'
import { decodeBase64Field, decodeCsvFields, decodeJsonFields, urlDecode } from './decode.ts'
import { dissect } from './dissect.ts'
import {
  addFields,
  addLabels,
  addTags,
  appendProcessor,
  copyFields,
  dropFields,
  extractArray,
  includeFields,
  lowercase,
  rename,
  replace,
  truncateFields,
  uppercase,
} from './fields.ts'
import { always, type Outcome, type Processor, type ProcessorContext, type ProcessorFactory } from './processor.ts'
import { timestamp } from './timestamp.ts'

const addHostMetadata: ProcessorFactory = (settings, { hostFacts }) => {
  const added = { host: { ...(hostFacts as Record<string, Fields>) } } as Fields
  if (!settings.boolean('netinfo.enabled', true)) for (const name of ['ip', 'mac']) delete (added['host'] as Fields)[name]
  const name = settings.text('geo.name')
  if (name !== undefined) mergeInto(added, { host: { geo: settings.tree('geo') as Fields } })
  const replaces = settings.boolean('replace_fields', true)
  settings.text('cache.ttl')
  return always((event) => {
    if (replaces || event.fields['host'] === undefined) mergeInto(event.fields, added)
  })
}
const fingerprint: ProcessorFactory = (settings) => {
  const fields = [...new Set(settings.list('fields'))].sort()
  const target = settings.text('target_field', 'fingerprint')
  const method = settings.text('method', 'sha256')
  if (!['md5', 'sha1', 'sha256', 'sha384', 'sha512'].includes(method))
    settings.fail('method', method, 'md5, sha1, sha256, sha384 or sha512')
  const encoding = settings.text('encoding', 'hex')
  if (encoding !== 'hex' && encoding !== 'base64') settings.fail('encoding', encoding, 'hex or base64')
  const ignoresMissing = settings.boolean('ignore_missing', false)
  const put = (event: ShippedEvent, value: string): void => {
    if (target === '@metadata._id') (event.metadata ??= {})['_id'] = value
    else putAt(event.fields, target, value)
  }
  return (event) => {
    const hash = createHash(method)
    for (const field of fields) {
      const value = event.get(field)
      if (value === undefined && ignoresMissing) continue
      if (value === undefined || (typeof value === 'object' && !isNumeric(value))) return 'failed'
      hash.update(`|${field}|${textOf(value)}`)
    }
    put(event, hash.update('|').digest(encoding as 'hex'))
    return 'kept'
  }
}
const syslog: ProcessorFactory = (settings, context) => {
  const field = settings.text('field', 'message')
  const parse = parseSyslog(settings, context)
  const [overwrites, ignoresMissing, ignoresFailure] = [
    settings.boolean('overwrite_keys', true),
    settings.boolean('ignore_missing', false),
    settings.boolean('ignore_failure', false),
  ]
  settings.text('tag')
  return (event) => {
    const text = event.get(field)
    if (typeof text !== 'string') return text === undefined && ignoresMissing ? 'kept' : 'failed'
    const found = parse(text)
    if ('mistake' in found) {
      if (ignoresFailure) return 'kept'
      putAt(event.fields, 'error.message', found.mistake)
      return 'failed'
    }
    mergeInto(event.fields, found.fields, { overwrites })
    if (found.text !== '') putAt(event.fields, field, found.text)
    if (found.timestamp !== undefined) event.timestamp = found.timestamp
    return 'kept'
  }
}
/**
 * These processors ask a service of a cloud or of containers. This program does not, and on an ordinary machine they add nothing either.
 */
const asks =
  (service: string): ProcessorFactory =>
  (settings, { warn }) => {
    settings.accept(...settings.names)
    warn(`ignoring a processor that needs ${service}`, { processor: settings.name })
    return () => 'kept'
  }

const factories: Readonly<Record<string, ProcessorFactory>> = {
  add_cloud_metadata: asks('the cloud'),
  add_docker_metadata: asks('Docker'),
  add_fields: addFields,
  add_host_metadata: addHostMetadata,
  add_kubernetes_metadata: asks('Kubernetes'),
  add_labels: addLabels,
  add_tags: addTags,
  append: appendProcessor,
  append_processor: appendProcessor,
  convert,
  copy_fields: copyFields,
  decode_base64_field: decodeBase64Field,
  decode_csv_fields: decodeCsvFields,
  decode_json_fields: decodeJsonFields,
  dissect,
  drop_event: () => () => 'dropped',
  drop_fields: dropFields,
  extract_array: extractArray,
  fingerprint,
  include_fields: includeFields,
  lowercase,
  rename,
  replace,
  syslog,
  timestamp,
  truncate_fields: truncateFields,
  uppercase,
  urldecode: urlDecode,
}

/** Runs the processors in order. With `endsAtFailure`, which applies to the branches of a condition, a failure skips the rest. */
export function processorsOf(
  value: Setting | undefined,
  where: string,
  context: ProcessorContext,
  endsAtFailure = false,
): Processor | undefined {
  if (value === undefined || value === null) return undefined
  const items = Array.isArray(value) ? value : isTree(value) ? [value] : undefined
  if (!items) throw new ShipperConfigError(`${where}: a list of processors is needed (lines that begin with -)`)
  const steps = items.map((item: Setting, index) =>
    isTree(item)
      ? one(item, `${where}.${index}`, context)
      : new Section(where, {}).fail(String(index), item, 'a processor with its settings'),
  )
  if (steps.length === 0) return undefined
  return (event) => {
    let outcome: Outcome = 'kept'
    for (const step of steps) {
      outcome = step(event)
      if (outcome === 'dropped' || (outcome === 'failed' && endsAtFailure)) return outcome
    }
    return endsAtFailure ? outcome : 'kept'
  }
}
function one(tree: SettingTree, where: string, context: ProcessorContext): Processor {
  if (tree['if'] !== undefined) {
    const test = testOf(tree['if'], `${where}.if`)
    const then = processorsOf(tree['then'], `${where}.then`, context, true)
    const otherwise = processorsOf(tree['else'], `${where}.else`, context, true)
    if (!then) throw new ShipperConfigError(`${where}.then: a list of processors is needed`)
    return (event) => (test(event) ? then(event) : (otherwise?.(event) ?? 'kept'))
  }
  const names = Object.keys(tree)
  const [name] = names
  if (names.length !== 1)
    throw new ShipperConfigError(
      `${where}: one processor is needed, found ${names.join(', ') || 'nothing'}; its settings are indented further than its name`,
    )
  if (!Object.hasOwn(factories, name)) {
    const near = nearest(name, Object.keys(factories))
    throw new ShipperConfigError(
      `${where}: unknown processor ${name}${near === undefined ? '' : `; did you mean ${near}?`}; supported are ${Object.keys(factories).join(', ')}`,
    )
  }
  const settings = new Section(`${where}.${name}`, isTree(tree[name]) ? tree[name] : {})
  const test = whenOf(settings)
  const run = guarded(factories[name](settings, context), settings.name, context)
  for (const unknown of settings.unread()) context.warn('ignoring an unknown setting of a processor', { setting: unknown })
  return settings.get('when') === undefined ? run : (event) => (test(event) ? run(event) : 'kept')
}
/** An error must not end the program, because every start would read the same line again. */
function guarded(run: Processor, name: string, { warn }: ProcessorContext): Processor {
  return (event) => {
    try {
      return run(event)
    } catch (error) {
      const because = (error as Error).message
      warn('a processor failed; the event continues with error.message', { processor: name, because })
      putAt(event.fields, 'error.message', `${name} failed: ${because}`)
      return 'failed'
    }
  }
}
