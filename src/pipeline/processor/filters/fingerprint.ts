import { createHash, createHmac } from 'node:crypto'
import { isInteger } from '../../../text/numbers.ts'
import { isFields, type Value } from '../event/event.ts'
import { textOf } from '../event/template.ts'
import { wantsEcs, type FilterFactory } from '../filter.ts'
import { murmur3, murmur3Wide } from '../../../wire/murmur3.ts'

const digests = { SHA1: 'sha1', SHA256: 'sha256', SHA384: 'sha384', SHA512: 'sha512', MD5: 'md5' } as const

/** Stores a checksum of fields, for document ids and to find duplicates. */
export const fingerprint: FilterFactory = (settings, context) => {
  const source = settings.list('source', ['message'])
  const target = settings.text('target', wantsEcs(settings, context) ? '[event][hash]' : 'fingerprint')
  const method = settings.choice(
    'method',
    ['SHA1', 'SHA256', 'SHA384', 'SHA512', 'MD5', 'MURMUR3', 'MURMUR3_128', 'IPV4_NETWORK', 'UUID', 'PUNCTUATION'],
    'SHA1',
  )
  const key = settings.text('key')
  const joins = settings.boolean('concatenate_sources', false)
  const joinsAll = settings.boolean('concatenate_all_fields', false)
  const encoding = settings.boolean('base64encode', false) ? 'base64' : 'hex'
  const prefixLength =
    method === 'IPV4_NETWORK'
      ? (settings.number('key') ?? settings.fail('method => IPV4_NETWORK needs a key: the length of the prefix'))
      : 0
  const sum = (value: Value): Value => {
    if (method === 'MURMUR3' || method === 'MURMUR3_128') {
      const bytes = isInteger(value) ? integerBytes(value, method === 'MURMUR3_128') : Buffer.from(asRuby(value))
      return method === 'MURMUR3' ? murmur3(bytes, 0) >>> 0 : murmur3Wide(bytes, 2).toString(encoding)
    }
    if (method === 'IPV4_NETWORK') return networkOf(textOf(value), prefixLength)
    const digest = digests[method as keyof typeof digests]
    const hash = key === undefined ? createHash(digest) : createHmac(digest, key)
    return hash.update(asRuby(value)).digest(encoding)
  }
  return (event) => {
    if (method === 'UUID') {
      event.set(target, uuidOf(context.random))
      return true
    }
    if (method === 'PUNCTUATION') {
      for (const field of source.toSorted())
        if (event.has(field)) event.set(target, textOf(event.get(field)!).replace(/[^\p{P}\p{S}]/gu, ''))
      return true
    }
    if (joins || joinsAll) {
      const names = joinsAll ? Object.keys(event.fields).sort() : source.toSorted()
      event.set(
        target,
        sum(`${names.map((name) => `|${name}|${asRuby((joinsAll ? event.fields[name] : event.get(name)) ?? null)}`).join('')}|`),
      )
      return true
    }
    for (const field of source) {
      const value = event.get(field)
      if (value !== undefined) event.set(target, Array.isArray(value) ? value.map(sum) : sum(value))
    }
    return true
  }
}

/** The bytes that the Ruby library hashes: little-endian, with `isWide` in 32 bits if the value fits, else in 64. */
function integerBytes(value: number | bigint, isWide: boolean): Buffer {
  const isShort = isWide && Math.abs(Number(value)) < 2 ** 31
  const bytes = Buffer.alloc(isShort ? 4 : 8)
  if (isShort) bytes.writeInt32LE(Number(value))
  else bytes.writeBigInt64LE(BigInt.asIntN(64, BigInt(value)))
  return bytes
}
function networkOf(address: string, prefixLength: number): string {
  const parts = address.split('.').map(Number)
  if (parts.length !== 4 || parts.some((part) => !Number.isInteger(part) || part < 0 || part > 255))
    throw new Error(`${address} is not an IPv4 address`)
  const mask = prefixLength === 0 ? 0 : (-1 << (32 - prefixLength)) >>> 0
  return parts.map((part, index) => part & ((mask >>> (24 - index * 8)) & 255)).join('.')
}

/** Formats values like Ruby's `to_s`, with the keys of hashes in order, so that equal fields have the same checksum as in Logstash. */
function asRuby(value: Value): string {
  if (isFields(value) || Array.isArray(value)) return inspected(value)
  return textOf(value)
}
function inspected(value: Value): string {
  if (value === null) return 'nil'
  if (typeof value === 'string') return JSON.stringify(value).replaceAll('#{', '\\#{')
  if (Array.isArray(value)) return `[${value.map(inspected).join(', ')}]`
  if (isFields(value))
    return `{${Object.keys(value)
      .sort()
      .map((name) => `${inspected(name)}=>${inspected(value[name])}`)
      .join(', ')}}`
  return textOf(value)
}

/** A UUID of version 4: all bits but six are random. */
function uuidOf(random: () => number): string {
  const digits = Array.from({ length: 32 }, () => Math.floor(random() * 16).toString(16))
  digits[12] = '4'
  digits[16] = '89ab'[Math.floor(random() * 4)]
  return digits.join('').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
/** Stores a random UUID in a field. */
export const uuid: FilterFactory = (settings, { random }) => {
  const target = settings.required('target')
  const overwrites = settings.boolean('overwrite', false)
  settings.accept('ecs_compatibility')
  return (event) => {
    if (!overwrites && event.has(target)) return false
    event.set(target, uuidOf(random))
    return true
  }
}
