/** Lets Node's sockets read into buffers of their owner, which saves an allocation and a copy. */
import { Socket } from 'node:net'

/** The owner's handler and buffers for reads without a copy. */
export interface DirectReads {
  handler: ((chunk: Buffer) => void) | undefined
  room: () => Uint8Array
  /** Copies of what arrived without a handler. TLS delivers what came together with the end of the handshake, also to a paused socket. */
  early?: Buffer[]
}
/** Node's `onread` option. Node's types declare it only for `connect`. */
export function readingInto(reads: DirectReads): object {
  const callback = (size: number, bytes: Uint8Array): boolean => {
    const chunk = Buffer.from(bytes.buffer, bytes.byteOffset, size)
    if (reads.handler) reads.handler(chunk)
    else (reads.early ??= []).push(Buffer.from(chunk))
    return true
  }
  return { onread: { buffer: () => reads.room(), callback } }
}
/**
 * Sockets that a server accepted cannot have `onread`, so a new socket takes over the handle. Returns undefined if this version of Node has
 * no such handle: the connection then receives ordinary chunks.
 */
export function takenOver(socket: Socket, reads: DirectReads): Socket | undefined {
  const accepted = socket as unknown as { _handle: { useUserBuffer?: unknown } | null }
  const handle = accepted._handle
  if (typeof handle?.useUserBuffer !== 'function') return undefined
  accepted._handle = null
  socket.destroy()
  return new Socket({ handle, ...readingInto(reads) } as ConstructorParameters<typeof Socket>[0])
}
/**
 * The same for a connection with TLS, whose handle cannot change its owner. The socket receives what `onread` sets in another one. Returns
 * undefined if this version of Node works differently, or if data has already arrived.
 */
export function readingDirectly(socket: Socket, reads: DirectReads): DirectReads | undefined {
  const model = new Socket(readingInto(reads) as ConstructorParameters<typeof Socket>[0])
  const keys = Object.getOwnPropertySymbols(model).filter(({ description }) => /^kBuffer(Cb|Gen)?$/.test(description ?? ''))
  const accepted = socket as unknown as { _handle: { useUserBuffer?: (buffer: Uint8Array) => void } | null }
  if (keys.length !== 3 || typeof accepted._handle?.useUserBuffer !== 'function' || socket.readableLength > 0) return undefined
  const first = reads.room()
  for (const key of keys) Object.assign(socket, { [key]: key.description === 'kBuffer' ? first : (model as never)[key] })
  accepted._handle.useUserBuffer(first)
  return reads
}
/** The buffer for a read before the owner has said where it belongs. */
export const firstRoom = (): Buffer => Buffer.allocUnsafeSlow(1024)
