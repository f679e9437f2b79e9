/** An open file on Node. */
import * as fs from 'node:fs'
import type { DiskFile } from './host.ts'
import { systemCalls } from './system-calls.ts'

export class NodeFile implements DiskFile {
  readonly path: string
  #fd: number
  #isOnExt4: boolean | undefined
  constructor(path: string, fd: number) {
    this.path = path
    this.#fd = fd
  }
  #open(): number {
    if (this.#fd < 0) throw new Error(`${this.path} is closed`)
    return this.#fd
  }
  read(into: Uint8Array, position: number): Promise<number> {
    return new Promise((done, failed) => {
      let read = 0
      const more = (): void => {
        fs.read(this.#open(), into, read, into.length - read, position + read, (error, size) => {
          if (error) return failed(error)
          read += size
          if (size === 0 || read === into.length) return done(read)
          more()
        })
      }
      if (into.length === 0) done(0)
      else more()
    })
  }
  readSync(into: Uint8Array, position: number): number {
    let read = 0
    while (read < into.length) {
      const size = fs.readSync(this.#open(), into, read, into.length - read, position + read)
      if (size === 0) break
      read += size
    }
    return read
  }
  isCached(position: number, size: number): boolean {
    return systemCalls()?.isCached(this.#open(), position, size) ?? false
  }
  /** Passes bytes to the socket with this descriptor. Returns how many it has taken; 0 if it is full, and after an error. */
  sendTo(socket: number, position: number, size: number): number {
    return systemCalls()?.sendFile(socket, this.#open(), position, size) ?? 0
  }
  write(pieces: readonly Uint8Array[], position: number): Promise<void> {
    return new Promise((done, failed) => {
      const step = (rest: readonly Uint8Array[], at: number): void => {
        if (rest.length === 0) return done()
        // writev accepts at most 1,024 pieces and may write fewer bytes than requested.
        fs.writev(this.#open(), rest.slice(0, 1024), at, (error, size) => {
          if (error) return failed(error)
          step(withoutFirst(rest, size), at + size)
        })
      }
      step(
        pieces.filter((piece) => piece.length > 0),
        position,
      )
    })
  }
  writeSync(pieces: readonly Uint8Array[], position: number): void {
    let rest: readonly Uint8Array[] = pieces.length === 1 ? pieces : pieces.filter((piece) => piece.length > 0)
    let at = position
    while (rest.length > 0 && rest[0].length > 0) {
      const size =
        rest.length === 1
          ? fs.writeSync(this.#open(), rest[0], 0, rest[0].length, at)
          : fs.writevSync(this.#open(), rest.slice(0, 1024), at)
      rest = withoutFirst(rest, size)
      at += size
    }
  }
  /** Only on ext4, where accounting for each new block takes longer than copying it. Btrfs would stop compressing the file. */
  reserve(position: number, size: number): boolean {
    const calls = systemCalls()
    this.#isOnExt4 ??= calls?.isOnExt4(this.#open()) ?? false
    return this.#isOnExt4 && calls!.reserve(this.#open(), position, size)
  }
  sync(): Promise<void> {
    return new Promise((done, failed) => fs.fdatasync(this.#open(), (error) => (error ? failed(error) : done())))
  }
  truncate(size: number): Promise<void> {
    return new Promise((done, failed) => fs.ftruncate(this.#open(), size, (error) => (error ? failed(error) : done())))
  }
  truncateSync(size: number): void {
    fs.ftruncateSync(this.#open(), size)
  }
  size(): Promise<number> {
    return new Promise((done, failed) => fs.fstat(this.#open(), (error, facts) => (error ? failed(error) : done(facts.size))))
  }
  sizeSync(): number {
    return fs.fstatSync(this.#open()).size
  }
  isRemoved(): Promise<boolean> {
    return new Promise((done, failed) => fs.fstat(this.#open(), (error, facts) => (error ? failed(error) : done(facts.nlink === 0))))
  }
  close(): Promise<void> {
    if (this.#fd < 0) return Promise.resolve()
    const fd = this.#fd
    this.#fd = -1
    return new Promise((done, failed) => fs.close(fd, (error) => (error ? failed(error) : done())))
  }
  closeSync(): void {
    if (this.#fd < 0) return
    const fd = this.#fd
    this.#fd = -1
    fs.closeSync(fd)
  }
}

function withoutFirst(pieces: readonly Uint8Array[], size: number): readonly Uint8Array[] {
  let left = size
  let index = 0
  while (index < pieces.length && left >= pieces[index].length) left -= pieces[index++].length
  if (left === 0) return index === 0 ? pieces : pieces.slice(index)
  return [pieces[index].subarray(left), ...pieces.slice(index + 1)]
}

/** Refuses a pipe or a device in place of a file: reading it could block for ever, and data written to it is lost. */
export function checkIsFile(path: string, stats: fs.Stats): void {
  if (stats.isFile()) return
  const code = stats.isDirectory() ? 'EISDIR' : 'ENOTFILE'
  throw Object.assign(
    new Error(`${code}: ${path} is ${stats.isDirectory() ? 'a directory' : 'a pipe, a socket or a device'} where a file belongs`),
    { code, path },
  )
}
