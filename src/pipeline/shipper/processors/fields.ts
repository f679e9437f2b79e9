/** Processors that add, rename and remove fields. */
import {
  addWords,
  copyOf,
  define,
  fieldAt,
  flag,
  isFields,
  mergeInto,
  putAt,
  removeAt,
  textOf,
  type Fields,
  type ShippedEvent,
  type Value,
} from '../event.ts'
import { goRegExp, goReplace } from '../go-regexp.ts'
import type { Section } from '../settings.ts'
import { always, Mishap, missing, together, type Processor, type ProcessorFactory } from './processor.ts'

/** These fields cannot be removed. */
const mandatory = (field: string): boolean => /^(?:@timestamp|type)(?:\.|$)/.test(field)

export const addFields: ProcessorFactory = (settings) => {
  const target = settings.text('target', 'fields')
  const fields = settings.tree('fields') as Fields
  const added: Fields = {}
  if (target === '') mergeInto(added, fields)
  else putAt(added, target, fields)
  return always((event) => mergeInto(event.fields, added))
}
export const addLabels: ProcessorFactory = (settings) => {
  const labels: Fields = {}
  for (const [name, value] of leaves(settings.tree('labels') as Fields)) labels[name] = value
  return always((event) => mergeInto(event.fields, { labels }))
}
export const addTags: ProcessorFactory = (settings) => {
  const tags = settings.list('tags')
  const target = settings.text('target', 'tags')
  return always((event) => addWords(event.fields, target, tags))
}
export const dropFields: ProcessorFactory = (settings) => {
  const fields = settings.list('fields').filter((field) => !mandatory(field))
  const isPattern = (field: string): boolean => /^\/.+\/$/.test(field)
  const names = fields.filter((field) => !isPattern(field))
  const patterns = fields.filter(isPattern).map((field) => goRegExp(field.slice(1, -1), `${settings.name}.fields`))
  const ignoresMissing = settings.boolean('ignore_missing', false)
  settings.boolean('cleanup', false)
  return (event) => {
    let isComplete = true
    for (const name of names)
      if (name.startsWith('@metadata.')) delete event.metadata?.[name.slice(10)]
      else if (removeAt(event.fields, name) === undefined) isComplete = ignoresMissing
    if (patterns.length > 0)
      for (const [name] of leaves(event.fields)) if (patterns.some((pattern) => pattern.test(name))) removeAt(event.fields, name)
    return isComplete ? 'kept' : 'failed'
  }
}
export const includeFields: ProcessorFactory = (settings) => {
  const fields = [...settings.list('fields'), 'type']
  return always((event) => {
    const old = event.fields
    event.fields = {}
    for (const field of fields) {
      const value = fieldAt(old, field)
      if (value !== undefined) putAt(event.fields, field, value)
    }
  })
}

export const rename: ProcessorFactory = (settings) => moving(settings, 'failed to rename fields in processor: ', true)
export const copyFields: ProcessorFactory = (settings) => moving(settings, 'Failed to copy fields in copy_fields processor: ', false)
function moving(settings: Section, prefix: string, removes: boolean): Processor {
  const moves = settings.sections('fields').map((one) => [one.text('from', ''), one.text('to', '')] as const)
  const ignoresMissing = settings.boolean('ignore_missing', false)
  return together(settings, prefix, (event, carryOn) => {
    for (const [from, to] of moves)
      carryOn(() => {
        if (event.get(to) !== undefined) throw new Mishap(`target field ${to} already exists, drop or rename this field first`)
        const value = event.get(from)
        if (value === undefined) {
          if (ignoresMissing) return
          throw missing(from)
        }
        if (removes) remove(event, from)
        if (!put(event, to, copyOf(value)))
          throw new Mishap(`could not put value: ${to}: ${textOf(value)}, expected map but type is string`)
      })
  })
}
function remove(event: ShippedEvent, path: string): void {
  if (path.startsWith('@metadata.')) removeAt((event.metadata ??= {}), path.slice(10))
  else removeAt(event.fields, path)
}
function put(event: ShippedEvent, path: string, value: Value): boolean {
  return path.startsWith('@metadata.') ? putAt((event.metadata ??= {}), path.slice(10), value) : putAt(event.fields, path, value)
}

export const replace: ProcessorFactory = (settings) => {
  const changes = settings.sections('fields').map((one) => ({
    field: one.text('field', ''),
    pattern: goRegExp(one.text('pattern', ''), `${one.name}.pattern`, { hasGroups: true }),
    by: one.text('replacement', ''),
  }))
  const ignoresMissing = settings.boolean('ignore_missing', false)
  return together(settings, 'Failed to replace fields in processor: ', (event, carryOn) => {
    for (const { field, pattern, by } of changes)
      carryOn(() => {
        const value = event.get(field)
        if (value === undefined) {
          if (ignoresMissing) return
          throw missing(field)
        }
        if (typeof value !== 'string') throw new Mishap(`key '${field}' expected type string, but got ${typeof value}`)
        put(event, field, goReplace(pattern, value, by))
      })
  })
}
export const appendProcessor: ProcessorFactory = (settings) => {
  const target = settings.text('target_field') ?? settings.fail('target_field', null, 'the name of a field')
  const fields = settings.list('fields')
  const values = settings.get('values')
  const more = (Array.isArray(values) ? values : values === undefined || values === null ? [] : [values]) as Value[]
  const [ignoresMissing, ignoresEmpty] = [settings.boolean('ignore_missing', false), settings.boolean('ignore_empty_values', false)]
  settings.boolean('allow_duplicate', true)
  return together(settings, 'failed to append fields in append_processor processor: ', (event) => {
    const present = event.get(target)
    const gathered: Value[] = present === undefined ? [] : Array.isArray(present) ? [...present] : [present]
    for (const field of fields) {
      const value = event.get(field)
      if (value === undefined && !ignoresMissing) throw missing(field)
      if (value !== undefined) for (const item of Array.isArray(value) ? value : [value]) gathered.push(copyOf(item))
    }
    gathered.push(...more)
    remove(event, target)
    put(event, target, ignoresEmpty ? gathered.filter((value) => value !== '' && value !== null) : gathered)
  })
}
export const truncateFields: ProcessorFactory = (settings) => {
  const fields = settings.list('fields')
  const [characters, bytes] = [settings.number('max_characters', 0), settings.number('max_bytes', 0)]
  if (characters > 0 === bytes > 0) settings.fail('max_bytes', bytes, 'either max_bytes or max_characters')
  const ignoresMissing = settings.boolean('ignore_missing', false)
  settings.boolean('fail_on_error', true)
  const cut = (text: string): string => {
    if (bytes === 0) return text.length <= characters ? text : [...text].slice(0, characters).join('')
    return text.length * 3 <= bytes ? text : Buffer.from(text).subarray(0, bytes).toString('utf8')
  }
  return (event) => {
    for (const field of fields) {
      const value = event.get(field)
      if (typeof value !== 'string') {
        if (value === undefined && ignoresMissing) continue
        return 'failed'
      }
      const short = cut(value)
      if (short === value) continue
      put(event, field, short)
      flag(event.fields, 'truncated')
    }
    return 'kept'
  }
}

export const lowercase: ProcessorFactory = (settings) => casing(settings, (text) => text.toLowerCase())
export const uppercase: ProcessorFactory = (settings) => casing(settings, (text) => text.toUpperCase())
/** `fields` changes the names of fields, which are found in any letter case. `values` changes their values. */
function casing(settings: Section, change: (text: string) => string): Processor {
  const names = settings.list('fields').filter((field) => !mandatory(field.toLowerCase()))
  const values = settings.list('values')
  const changesWhole = settings.boolean('alter_full_field', true)
  const ignoresMissing = settings.boolean('ignore_missing', false)
  return together(settings, '', (event, carryOn) => {
    for (const name of names)
      carryOn(() => {
        let at = event.fields
        const parts = name.split('.')
        for (const [index, part] of parts.entries()) {
          const own = Object.keys(at).find((each) => each.toLowerCase() === part.toLowerCase())
          if (own === undefined) {
            if (ignoresMissing) return
            throw new Mishap(`could not fetch value for key: ${name}, Error: key not found`)
          }
          const value = at[own]
          if (changesWhole || index === parts.length - 1) {
            delete at[own]
            define(at, change(own), value)
          }
          if (isFields(value)) at = value
          else if (index < parts.length - 1) throw new Mishap(`could not fetch value for key: ${name}, Error: key not found`)
        }
      })
    for (const name of values)
      carryOn(() => {
        const value = event.get(name)
        if (value === undefined) {
          if (ignoresMissing) return
          throw missing(name)
        }
        if (typeof value !== 'string') throw new Mishap(`value of key "${name}" is not a string`)
        put(event, name, change(value))
      })
  })
}
export const extractArray: ProcessorFactory = (settings) => {
  const field = settings.text('field') ?? settings.fail('field', null, 'the name of a field')
  const mappings = leaves(settings.tree('mappings') as Fields).map(([to, index]) => [to, Number(index)] as const)
  const [ignoresMissing, overwrites, omitsEmpty] = [
    settings.boolean('ignore_missing', false),
    settings.boolean('overwrite_keys', false),
    settings.boolean('omit_empty', false),
  ]
  settings.boolean('fail_on_error', true)
  return (event) => {
    const list = event.get(field)
    if (!Array.isArray(list)) return list === undefined && ignoresMissing ? 'kept' : 'failed'
    if (mappings.some(([to, index]) => index >= list.length || (!overwrites && event.get(to) !== undefined))) return 'failed'
    for (const [to, index] of mappings) if (!omitsEmpty || (list[index] !== '' && list[index] !== null)) put(event, to, copyOf(list[index]))
    return 'kept'
  }
}

/** The dotted names of all fields with a value. */
function leaves(fields: Fields, prefix = ''): [string, Value][] {
  return Object.entries(fields).flatMap(([name, value]): [string, Value][] =>
    isFields(value) ? leaves(value, `${prefix}${name}.`) : [[prefix + name, value]],
  )
}
