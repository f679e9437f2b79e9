/** Processors that decode the value of a field. */
import { putMember } from '../../../text/json.ts'
import { isFields, putAt, type Fields, type Value } from '../event.ts'
import { decodeJson } from '../json.ts'
import { takeDocumentId, takeJsonKeys } from '../json-keys.ts'
import type { Section } from '../settings.ts'
import { Mishap, missing, together, type Processor, type ProcessorFactory } from './processor.ts'

export const decodeJsonFields: ProcessorFactory = (settings) => {
  const fields = settings.list('fields')
  const target = settings.get('target') === null ? '' : settings.text('target')
  const depthMax = settings.number('max_depth', 1)
  const readsArrays = settings.boolean('process_array', false)
  const documentId = settings.text('document_id')
  const options = {
    expands: settings.boolean('expand_keys', false),
    overwrites: settings.boolean('overwrite_keys', false),
    addsError: settings.boolean('add_error_key', false),
  }
  return (event) => {
    let isComplete = true
    for (const field of fields) {
      const text = event.get(field)
      if (typeof text !== 'string') continue
      const found = deepJson(text, depthMax, readsArrays)
      if (typeof found === 'string') {
        isComplete = false
        if (options.addsError) event.fields['error'] = { message: `parsing input as JSON: ${found}`, data: text, field }
        continue
      }
      const { value } = found
      if (documentId !== undefined && isFields(value)) takeDocumentId(event, value, documentId)
      if (target !== '') isComplete = putAt(event.fields, target ?? field, value) && isComplete
      else if (isFields(value)) takeJsonKeys(event, value, options)
      else isComplete = false
    }
    return isComplete ? 'kept' : 'failed'
  }
}
/** Also parses strings inside the value that contain JSON, down to the depth. Returns an error message if something is wrong. */
function deepJson(text: string, depth: number, readsArrays: boolean): { value: Value } | string {
  const found = decodeJson(text)
  if ('mistake' in found) return found.mistake
  if (text.slice(found.end).trim() !== '') return 'multiple json elements found'
  const { value } = found
  if (depth <= 1) return { value }
  if (Array.isArray(value) && !readsArrays) return 'processing skipped'
  if (!Array.isArray(value) && !isFields(value)) return { value }
  const members = value as Record<string, Value>
  for (const [name, inner] of Object.entries(members)) {
    if (typeof inner !== 'string' || !/^\s*(?:\{[^]*\}|\[[^]*\])\s*$/.test(inner)) continue
    const deeper = deepJson(inner, depth - 1, readsArrays)
    if (typeof deeper !== 'string') putMember(members, name, deeper.value)
  }
  return { value }
}

export const decodeBase64Field: ProcessorFactory = (settings) =>
  decoding(settings, 'failed to decode base64 fields in processor: ', (text) => {
    const [, digits, padding] = /^([A-Za-z\d+/]*)(={0,2})$/.exec(text) ?? []
    if (digits === undefined || digits.length % 4 === 1 || (digits.length % 4 === 0 && padding !== ''))
      throw new Mishap('could not decode the value: it is no base64')
    return Buffer.from(text, 'base64').toString()
  })
export const urlDecode: ProcessorFactory = (settings) =>
  decoding(settings, 'failed to decode fields in urldecode processor: ', (text) => {
    try {
      return decodeURIComponent(text.replaceAll('+', ' '))
    } catch {
      throw new Mishap(`error trying to URL-decode ${text}`)
    }
  })
/** Reads `field: {from, to}`, or several of them in `fields`. */
function decoding(settings: Section, prefix: string, decode: (text: string) => string): Processor {
  const several = settings.sections('fields')
  const moves = (several.length > 0 ? several : [settings.section('field')]).map((one) => {
    const from = one.text('from') ?? one.fail('from', null, 'the name of a field')
    return [from, one.text('to', from)] as const
  })
  const ignoresMissing = settings.boolean('ignore_missing', false)
  return together(settings, prefix, (event, carryOn) => {
    for (const [from, to] of moves)
      carryOn(() => {
        const value = event.get(from)
        if (value === undefined && ignoresMissing) return
        if (value === undefined) throw missing(from)
        if (typeof value !== 'string') throw new Mishap(`invalid type for \`from\`, expecting a string received ${typeof value}`)
        putAt(event.fields, to, decode(value))
      })
  })
}

export const decodeCsvFields: ProcessorFactory = (settings) => {
  const moves = Object.entries(settings.tree('fields') as Fields).map(([from, to]) => [from, String(to)] as const)
  const separator = settings.text('separator', ',')
  if ([...separator].length !== 1) settings.fail('separator', separator, 'one character')
  const trims = settings.boolean('trim_leading_space', false)
  const overwrites = settings.boolean('overwrite_keys', false)
  const ignoresMissing = settings.boolean('ignore_missing', false)
  return together(settings, '', (event, carryOn) => {
    for (const [from, to] of moves)
      carryOn(() => {
        const value = event.get(from)
        if (value === undefined && ignoresMissing) return
        if (typeof value !== 'string') throw missing(from)
        if (from !== to && !overwrites && event.get(to) !== undefined)
          throw new Mishap(`target field ${to} already has a value. Set the overwrite_keys flag or drop/rename the field first`)
        putAt(event.fields, to, separated(value, separator, trims))
      })
  })
}
function separated(text: string, separator: string, trims: boolean): string[] {
  const values: string[] = []
  for (let at = 0; at <= text.length;) {
    if (trims) while (text[at] === ' ' || text[at] === '\t') at++
    if (text[at] === '"') {
      let end = text.indexOf('"', at + 1)
      while (end >= 0 && text[end + 1] === '"') end = text.indexOf('"', end + 2)
      if (end < 0 || (text[end + 1] ?? separator) !== separator) throw new Mishap(`record on line 1: a quoted value does not end`)
      values.push(text.slice(at + 1, end).replaceAll('""', '"'))
      at = end + 2
    } else {
      const end = text.indexOf(separator, at)
      values.push(text.slice(at, end < 0 ? text.length : end))
      at = end < 0 ? text.length + 1 : end + 1
    }
  }
  return values
}
