/** Reads the JSON of znodes. Unknown keys are ignored. Errors name the path and the invalid key. */
import { UnreadableError } from '../store-errors.ts'

/** The largest request that ZooKeeper accepts by default (jute.maxbuffer). It closes the connection after a larger one. */
export const requestSizeMax = 0xfffff

export class ZnodeError extends UnreadableError {
  readonly entryKind = 'znode'
  readonly path: string
  constructor(path: string, reason: string, options?: ErrorOptions) {
    super(`znode ${path} ${reason}`, options)
    this.name = 'ZnodeError'
    this.path = path
  }
}

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json }
type JsonObject = { [key: string]: Json | undefined }

export function parseZnode(path: string, data: Uint8Array | null): JsonObject {
  let json: Json
  try {
    json = JSON.parse(Buffer.from(data ?? []).toString('utf8')) as Json
  } catch (cause) {
    throw new ZnodeError(
      path,
      `does not contain JSON: ${JSON.stringify(
        Buffer.from(data ?? [])
          .toString('utf8')
          .slice(0, 80),
      )}`,
      { cause },
    )
  }
  return asObject(path, 'the document', json)
}
export const encodeZnode = (json: object): Buffer => Buffer.from(JSON.stringify(json))

export function asObject(path: string, what: string, value: Json | undefined): JsonObject {
  if (value === null || typeof value !== 'object' || Array.isArray(value))
    throw new ZnodeError(path, `has ${shown(value)} instead of an object as ${what}`)
  return value
}
/** Integers have 32 bits, as in the requests of the controller. It could not send any request with a larger one. */
export function asInteger(path: string, what: string, value: Json | undefined): number {
  if (typeof value !== 'number' || !Number.isInteger(value) || (value | 0) !== value)
    throw new ZnodeError(path, `has ${shown(value)} instead of a 32-bit integer as '${what}'`)
  return value
}
export function asList(path: string, what: string, value: Json | undefined): Json[] {
  if (!Array.isArray(value)) throw new ZnodeError(path, `has ${shown(value)} instead of a list as '${what}'`)
  return value
}
export function asIntegers(path: string, what: string, value: Json | undefined): number[] {
  return asList(path, what, value).map((each) => asInteger(path, what, each))
}
export function asText(path: string, what: string, value: Json | undefined): string {
  if (typeof value !== 'string') throw new ZnodeError(path, `has ${shown(value)} instead of a string as '${what}'`)
  return value
}
export function asUuid(path: string, what: string, value: Json | undefined): string {
  const text = asText(path, what, value)
  if (!/^[A-Za-z0-9_-]{22}$/.test(text)) throw new ZnodeError(path, `has ${shown(text)} instead of an id of 22 characters as '${what}'`)
  return text
}
const shown = (value: Json | undefined): string => (value === undefined ? 'nothing' : JSON.stringify(value).slice(0, 60))
