/** Filters of a few lines each. */
import { TextDecoder } from 'node:util'
import { isFields, type Event, type Value } from '../event/event.ts'
import { Template, textOf } from '../event/template.ts'
import { expressionLimitMs, wantsEcs, type Filter, type FilterFactory } from '../filter.ts'
import { rubyRegExp } from '../ruby-regexp.ts'
import { rubyPattern } from '../ruby-pattern.ts'

/** Drops the event, or a percentage of all events. */
export const drop: FilterFactory = (settings, { random }) => {
  const percentage = settings.number('percentage', 100)
  return (event) => {
    event.isCancelled = percentage >= 100 || random() * 100 < percentage
    return event.isCancelled
  }
}

/** Creates a copy for each name, which becomes its tag (ECS) or type. */
export const clone: FilterFactory = (settings, context) => {
  if (!settings.has('clones')) settings.fail('needs the setting clones: a name for each copy')
  const names = settings.list('clones')
  const isTag = wantsEcs(settings, context)
  const filter: Filter = (event, emit) => {
    for (const name of names) {
      const copy = event.clone()
      if (isTag) {
        const tags = copy.get('tags')
        copy.set('tags', [...(Array.isArray(tags) ? tags : tags === undefined || tags === null ? [] : [tags]), name])
      } else copy.set('type', name)
      emit(copy)
    }
    return false
  }
  return Object.assign(filter, { decoratesCopies: true })
}

/** Creates an event for each part of a text or item of a list. */
export const split: FilterFactory = (settings, { logger }) => {
  const field = settings.text('field', 'message')
  const terminator = settings.text('terminator', '\n')
  const target = settings.text('target')
  settings.accept('ecs_compatibility')
  const filter: Filter = (event, emit) => {
    const value = event.get(field)
    const parts = value === '' ? [] : typeof value === 'string' ? value.split(terminator) : value
    if (!Array.isArray(parts)) {
      logger.warn('only texts and lists can be split', { field })
      event.tag('_split_type_failure')
      return false
    }
    if (parts.length === 1 && typeof value === 'string') return false
    event.isCancelled = true
    // The copies do not need the whole list.
    if (target === undefined && Array.isArray(value)) event.remove(field)
    for (const part of parts) {
      if (part === '' || part === null) continue
      const copy = event.clone()
      copy.set(target ?? field, part)
      emit(copy)
    }
    return false
  }
  return Object.assign(filter, { decoratesCopies: true })
}

/** Truncates texts to a number of bytes without splitting a character. */
export const truncate: FilterFactory = (settings) => {
  const bytesMax = settings.number('length_bytes') ?? settings.fail('needs the setting length_bytes')
  const fields = settings.list('fields')
  let isCut = false
  const cut = (text: string): string => {
    // A UTF-16 unit has at most three bytes in UTF-8.
    if (text.length * 3 <= bytesMax) return text
    const bytes = Buffer.from(text)
    if (bytes.length <= bytesMax) return text
    isCut = true
    let end = bytesMax
    while (end > 0 && (bytes[end] & 0xc0) === 0x80) end--
    return bytes.toString('utf8', 0, end)
  }
  const cutAll = (value: Value): Value => {
    if (typeof value === 'string') return cut(value)
    if (Array.isArray(value)) return value.map((item) => (typeof item === 'string' ? cut(item) : item))
    if (isFields(value)) for (const name of Object.keys(value)) value[name] = cutAll(value[name])
    return value
  }
  return (event) => {
    isCut = false
    if (fields.length === 0) cutAll(event.fields)
    else
      for (const field of fields) {
        const value = event.get(field)
        if (value !== undefined && value !== null) event.set(field, cutAll(value))
      }
    return isCut
  }
}

/** Decodes sequences such as `%20`. Invalid ones stay unchanged. */
export const urldecode: FilterFactory = (settings) => {
  const field = settings.text('field', 'message')
  const isAll = settings.boolean('all_fields', false)
  const failureTags = settings.list('tag_on_failure', ['_urldecodefailure'])
  const charset = settings.text('charset', 'UTF-8')
  let decoder: TextDecoder
  try {
    decoder = new TextDecoder(charset)
  } catch (error) {
    return settings.fail(`charset => ${charset}: unknown character set`, error)
  }
  const isUtf8 = decoder.encoding === 'utf-8'
  const decode = (value: Value): Value => {
    if (typeof value === 'string')
      return value.replace(/(?:%[0-9A-Fa-f]{2})+/g, (escaped) => {
        const bytes = Buffer.from(escaped.replaceAll('%', ''), 'hex')
        return isUtf8 ? withEscapedBytes(bytes) : decoder.decode(bytes)
      })
    if (Array.isArray(value)) return value.map(decode)
    return isFields(value) ? Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, decode(inner)])) : value
  }
  return (event) => {
    try {
      if (isAll) for (const name of Object.keys(event.fields)) event.set(name, decode(event.fields[name]))
      else event.set(field, decode(event.get(field) ?? null))
    } catch {
      for (const tag of failureTags) event.tag(tag)
    }
    return true
  }
}

const isUtf8Text = (bytes: Buffer): boolean => Buffer.from(bytes.toString()).equals(bytes)
/** Decodes UTF-8, and writes invalid bytes as `\xE9`. */
function withEscapedBytes(bytes: Buffer): string {
  const text = bytes.toString()
  if (!text.includes('\ufffd')) return text
  let [escaped, at] = ['', 0]
  while (at < bytes.length) {
    const size = [1, 2, 3, 4].find((length) => isUtf8Text(bytes.subarray(at, at + length)))
    escaped += size === undefined ? `\\x${bytes.toString('hex', at, at + 1).toUpperCase()}` : bytes.toString('utf8', at, at + size)
    at += size ?? 1
  }
  return escaped
}

/** Keeps or removes top-level fields by regular expressions for names and values. */
export const prune: FilterFactory = (settings, { zones }) => {
  const interpolates = settings.boolean('interpolate', false)
  type Matches = (event: Event, text: string) => boolean
  const matcher = (text: string): Matches => {
    const template = new Template(text, zones)
    if (interpolates && !template.isPlain) return (event, value) => rubyRegExp(template.of(event)).test(value)
    const pattern = rubyPattern(text)
    return (_, value) => pattern.test(value)
  }
  const names = (setting: string, otherwise: readonly string[]): Matches[] => settings.list(setting, otherwise).map(matcher)
  const values = (setting: string): (readonly [Template, Matches])[] =>
    settings.texts(setting).map(([name, text]) => [new Template(name, zones), matcher(text)] as const)
  const kept = names('whitelist_names', [])
  const removed = names('blacklist_names', ['%\\{[^}]+\\}'])
  const [keptValues, removedValues] = [values('whitelist_values'), values('blacklist_values')]
  /** In a list, only the matching items are removed. */
  const sift = (event: Event, rules: readonly (readonly [Template, Matches])[], isWanted: boolean): void => {
    for (const [template, matches] of rules) {
      const name = interpolates ? template.of(event) : template.text
      const value = event.get(name)
      if (value === undefined || value === null || value === false) continue
      const stays = (item: Value): boolean => matches(event, textOf(item)) === isWanted
      const left = Array.isArray(value) ? value.filter(stays) : stays(value) ? value : []
      if (Array.isArray(left) && left.length === 0) event.remove(name)
      else if (Array.isArray(left) && left.length < (value as Value[]).length) event.set(name, left)
    }
  }
  const filter: Filter = (event) => {
    for (const name of Object.keys(event.fields)) {
      if ((kept.length > 0 && !kept.some((test) => test(event, name))) || removed.some((test) => test(event, name)))
        event.remove(`[${name}]`)
    }
    sift(event, keptValues, true)
    sift(event, removedValues, false)
    return true
  }
  return Object.assign(filter, { limitMs: expressionLimitMs })
}

/** Refused, because Ruby code cannot run here. */
export const ruby: FilterFactory = (settings) =>
  settings.fail('Ruby code cannot run here. Write it in JavaScript with the filter js, or as mutate, date or kv')
