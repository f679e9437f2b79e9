/**
 * The first message on a connection to an election port, as in Apache's `QuorumCnxManager.InitialMessage`:
 *
 *   initial := protocolVersion:int64 serverId:int64 length:int32 addresses      (-65536: one address, -65535: several, joined by |)
 *           |  serverId:int64                                                    (servers before 3.5; the id is not negative)
 *
 * Then both sides send notifications: length:int32 (1..524288) notification.
 */
import { MalformedError, Reader } from '../../wire/reader.ts'
import { Writer } from '../../wire/writer.ts'
import { hostPort } from '../../text/host-port.ts'
import type { ServerId } from './vote.ts'

export interface HostAndPort {
  readonly host: string
  readonly port: number
}
export interface Initial {
  readonly serverId: ServerId
  /** The addresses at which the sender listens. Empty if the message has none. */
  readonly addresses: readonly HostAndPort[]
  /** The size of the message in bytes. */
  readonly size: number
}
const oneAddress = -65_536n
const severalAddresses = -65_535n
const addressSizeMax = 2048
export const frameSizeMax = 524_288
/** The id of all observers without an id of their own. On the wire it is Java's Long.MAX_VALUE. */
export const anonymousObserver = Number.MAX_SAFE_INTEGER

export function encodeInitial(serverId: ServerId, addresses: readonly HostAndPort[], multiAddress: boolean): Buffer {
  const out = new Writer(128)
  out.bigint64(multiAddress ? severalAddresses : oneAddress)
  out.bigint64(BigInt(serverId))
  const text = Buffer.from((multiAddress ? addresses : addresses.slice(0, 1)).map(({ host, port }) => hostPort(host, port)).join('|'))
  out.int32(text.length)
  out.raw(text)
  return out.toBuffer()
}

/** Returns undefined if more bytes are needed. Throws MalformedError if the sender is not a ZooKeeper server. */
export function readInitial(bytes: Buffer): Initial | undefined {
  if (bytes.length < 8) return undefined
  const reader = new Reader(bytes)
  const version = reader.bigint64()
  if (version >= 0n) return { serverId: idOf(version), addresses: [], size: 8 }
  if (version !== oneAddress && version !== severalAddresses)
    throw new MalformedError(`protocol version ${version} on an election port; ${oneAddress} and ${severalAddresses} are known`, 0)
  if (bytes.length < 20) return undefined
  const serverId = idOf(reader.bigint64())
  const size = reader.int32()
  if (size < 1 || size > addressSizeMax)
    throw new MalformedError(`an election address of ${size} bytes; 1 to ${addressSizeMax} are allowed`, 16)
  if (reader.remaining < size) return undefined
  return { serverId, addresses: reader.utf8(size).split('|').map(parseAddress), size: reader.offset }
}
function idOf(value: bigint): ServerId {
  if (value === 2n ** 63n - 1n) return anonymousObserver
  if (value < 0n || value >= BigInt(anonymousObserver)) throw new MalformedError(`${value} is not a server id`, 8)
  return Number(value)
}
function parseAddress(text: string): HostAndPort {
  const [, host, port] = /^\[?(.+?)\]?:(\d{1,5})$/.exec(text) ?? []
  if (host === undefined || Number(port) > 65_535) throw new MalformedError(`${JSON.stringify(text)} is not an election address`, 20)
  return { host, port: Number(port) }
}
/** Whether this address means all addresses of a machine. Such an address is only for listening. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || /^[0:]+$/.test(host)
}

export function frameOf(message: Uint8Array): Uint8Array[] {
  const head = Buffer.allocUnsafe(4)
  head.writeInt32BE(message.length)
  return [head, message]
}
/** Splits a stream into notifications. It buffers at most one notification and one chunk. */
export class NotificationFrames {
  #rest: Buffer = Buffer.alloc(0)

  /** Throws MalformedError for an invalid length. The connection must be closed then. */
  push(chunk: Buffer, take: (message: Buffer) => void): void {
    let bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    while (bytes.length >= 4) {
      const size = bytes.readInt32BE(0)
      if (size < 1 || size > frameSizeMax) throw new MalformedError(`a notification of ${size} bytes; 1 to ${frameSizeMax} are allowed`, 0)
      if (bytes.length < 4 + size) break
      take(bytes.subarray(4, 4 + size))
      bytes = bytes.subarray(4 + size)
    }
    this.#rest = bytes.length === 0 ? bytes : Buffer.from(bytes)
  }
}
