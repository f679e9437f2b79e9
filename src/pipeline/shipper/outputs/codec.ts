import { readJson, writeJson } from '../../../text/json.ts'
import { formatString } from '../format-string.ts'
import type { EventEncoder, ShippedEvent, Writable } from '../event.ts'
import type { Section } from '../settings.ts'

/** Encodes events by `codec.json` (the default) or `codec.format.string`. */
export function codecOf(settings: Section, encoder: EventEncoder): (event: ShippedEvent) => string {
  const names = Object.keys(settings.tree('codec'))
  if (names.length > 1 || (names.length === 1 && names[0] !== 'json' && names[0] !== 'format'))
    settings.fail('codec', names.join(), 'json or format')
  if (names[0] === 'format') {
    const template = formatString(
      settings.text('codec.format.string') ?? settings.fail('codec.format.string', null, 'a text with %{[fields]}'),
    )
    return (event) => template(event) ?? ''
  }
  const isPretty = settings.boolean('codec.json.pretty', settings.boolean('pretty', false))
  const escapes = settings.boolean('codec.json.escape_html', false)
  return (event) => {
    const text = encoder.encode(event)
    if (!isPretty && !escapes) return text
    const spread = isPretty ? writeJson(readJson(text, { anyDepth: true }), 2) : text
    return escapes ? spread.replace(/[<>&]/g, (sign) => `\\u00${sign.charCodeAt(0).toString(16)}`) : spread
  }
}

/** For `Output.faultOf`. */
export function codecFaultOf(settings: Section): ((event: ShippedEvent) => string | undefined) | undefined {
  const text = settings.text('codec.format.string')
  const template = text === undefined ? undefined : formatString(text)
  const fault = `it lacks a field for codec.format.string. Give the field a default: %{[field]:-}`
  return template && ((event) => (template(event) === undefined ? fault : undefined))
}

/** The same as `codecOf`, into a buffer. Plain JSON needs no string of the whole event. */
export function writableOf(settings: Section, encoder: EventEncoder): (event: ShippedEvent) => Writable | string {
  const isPlain = settings.get('codec') === undefined && !settings.boolean('pretty', false)
  return isPlain ? (event) => encoder.writable(event) : codecOf(settings, encoder)
}
