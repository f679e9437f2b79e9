import { define, fieldAt, isFields, ShippedEvent, type Fields } from '../event.ts'
import { decodeJson } from '../json.ts'
import { jsonError, takeDocumentId, takeJsonKeys } from '../json-keys.ts'
import type { Parser } from '../parser.ts'
import type { Section } from '../settings.ts'

/** Parses lines that contain one JSON object each. */
export function ndjson(settings: Section): Parser {
  const target = settings.text('target', '')
  const messageKey = settings.text('message_key', '')
  const documentId = settings.text('document_id', '')
  const options = {
    expands: settings.boolean('expand_keys', false),
    overwrites: settings.boolean('overwrite_keys', false),
    addsError: settings.boolean('add_error_key', false),
  }
  settings.accept('keys_under_root', 'ignore_decoding_error')
  return {
    take(message, emit) {
      const found = decodeJson(message.text)
      let json: Fields
      if ('mistake' in found || !isFields(found.value)) {
        if (!options.addsError) return emit(message)
        const mistake = 'mistake' in found ? found.mistake : wrongKind(found.value)
        json = { error: jsonError(`Error decoding JSON: ${mistake}`) }
      } else {
        json = found.value
        const text = messageKey === '' ? undefined : fieldAt(json, messageKey)
        message.text = typeof text === 'string' ? text : ''
        if (messageKey !== '' && typeof text !== 'string' && options.addsError)
          json['error'] = jsonError(text === undefined ? `Key '${messageKey}' not found` : `Value of key '${messageKey}' is not a string`)
      }
      if (Object.keys(json).length === 0) return emit(message)
      if (Object.keys(json).join() === 'error') message.fields['message'] = message.text
      const event = new ShippedEvent(message.timestamp ?? NaN, message.fields)
      event.metadata = message.metadata
      if (documentId !== '') takeDocumentId(event, json, documentId)
      if (target === '') takeJsonKeys(event, json, options)
      else define(event.fields, target, json)
      message.timestamp = Number.isNaN(event.timestamp) ? undefined : event.timestamp
      message.metadata = event.metadata
      emit(message)
    },
    expire: () => undefined,
  }
}
/** The error message of Go's decoder. */
function wrongKind(value: unknown): string {
  if (value === null) return '<nil>'
  const kind = Array.isArray(value) ? 'array' : typeof value === 'boolean' ? 'bool' : typeof value === 'string' ? 'string' : 'number'
  return `json: cannot unmarshal ${kind} into Go value of type map[string]interface {}`
}
