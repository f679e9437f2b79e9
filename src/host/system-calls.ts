/** System calls that Node lacks or makes slowly, through an optional library. Only for Linux on x64, unless `OTTLA_SYSTEM_CALLS=off`. */
import { closeSync } from 'node:fs'
import { createRequire } from 'node:module'
import { isMainThread } from 'node:worker_threads'

interface Koffi {
  load(path: null): { func(declaration: string): (...values: (number | ArrayBufferView)[]) => number }
  /** Lets the event loop watch a descriptor, until the result is closed or collected as garbage. */
  node: { poll(descriptor: number, readable: () => void): { close(): void } }
}
/**
 * The package `koffi` has an install script, so this is its binary alone. That is not an interface that its makers support: package.json
 * pins the version.
 */
const koffiPackage = '@koromix/koffi-linux-x64'

const protectionNone = 0
const mapShared = 1
const keepSize = 1
const ext4Magic = 0xef53n
const noSignal = 0x4000
const closeOnExec = 0x8_0000
const epoll = { add: 1, remove: 2, input: 1, peerClosed: 0x2000 }
/** On x64, `struct epoll_event` is packed: the events, and eight bytes for the caller. */
const eventWords = 3
/** Of more ready sockets, the kernel reports the others the next time. */
export const readyMax = 128

/** Sockets whose input is watched together. */
export interface ReadySet {
  add(socket: number): boolean
  remove(socket: number): void
  /** Asks which sockets are ready, without waiting, and returns their number. */
  collect(): number
  descriptorAt(index: number): number
  /** False after an error, and when the other side has closed. */
  hasOnlyDataAt(index: number): boolean
  close(): void
}

export class SystemCalls {
  readonly #library: Koffi
  readonly #recv
  readonly #send
  readonly #epollCreate
  readonly #epollControl
  readonly #epollWait
  readonly #sendfile
  readonly #fstatfs
  readonly #fallocate
  readonly #mmap
  readonly #mincore
  readonly #munmap
  readonly #mallocTrim
  readonly #pageSize: number
  readonly #position = new BigInt64Array(1)

  constructor(library: Koffi) {
    const libc = library.load(null)
    this.#library = library
    this.#recv = libc.func('int64_t recv(int socket, void *into, size_t size, int flags)')
    this.#send = libc.func('int64_t send(int socket, void *bytes, size_t size, int flags)')
    this.#epollCreate = libc.func('int epoll_create1(int flags)')
    this.#epollControl = libc.func('int epoll_ctl(int set, int operation, int socket, void *event)')
    this.#epollWait = libc.func('int epoll_wait(int set, void *events, int count, int timeout)')
    this.#sendfile = libc.func('int64_t sendfile(int socket, int file, void *position, size_t size)')
    this.#fstatfs = libc.func('int fstatfs(int file, void *facts)')
    this.#fallocate = libc.func('int fallocate(int file, int mode, int64_t position, int64_t size)')
    this.#mmap = libc.func('intptr_t mmap(intptr_t at, size_t size, int protection, int flags, int file, int64_t position)')
    this.#mincore = libc.func('int mincore(intptr_t at, size_t size, void *pages)')
    this.#munmap = libc.func('int munmap(intptr_t at, size_t size)')
    try {
      this.#mallocTrim = libc.func('int malloc_trim(size_t kept)')
    } catch {
      // Only glibc has it.
    }
    this.#pageSize = libc.func('int getpagesize()')()
  }
  /** Whether the page cache has all these bytes. The mapping is never touched, so it reads nothing from the disk. */
  isCached(file: number, position: number, size: number): boolean {
    const before = position % this.#pageSize
    const mapped = before + size
    const at = this.#mmap(0, mapped, protectionNone, mapShared, file, position - before)
    if (at === -1) return false
    const pages = Buffer.allocUnsafe(Math.ceil(mapped / this.#pageSize))
    const isKnown = this.#mincore(at, mapped, pages) === 0
    this.#munmap(at, mapped)
    // Only the lowest bit of each byte is defined.
    for (let index = 0; index < pages.length; index++) if ((pages[index] & 1) === 0) return false
    return isKnown
  }
  isOnExt4(file: number): boolean {
    // `struct statfs` has 120 bytes and begins with the type.
    const facts = new BigInt64Array(15)
    return this.#fstatfs(file, facts) === 0 && facts[0] === ext4Magic
  }
  reserve(file: number, position: number, size: number): boolean {
    return this.#fallocate(file, keepSize, position, size) === 0
  }
  /** Gives the free pages of glibc's heaps back to the system, also those between blocks that are in use. */
  releaseFreeMemory(): void {
    this.#mallocTrim?.(0)
  }
  /** Returns how many bytes the socket has taken; 0 if it is full, and after an error. */
  sendFile(socket: number, file: number, position: number, size: number): number {
    this.#position[0] = BigInt(position)
    return Math.max(0, this.#sendfile(socket, file, this.#position, size))
  }
  /** The same for bytes in memory. */
  send(socket: number, bytes: Uint8Array): number {
    return Math.max(0, this.#send(socket, bytes, bytes.length, noSignal))
  }
  /** Returns how many bytes were read; 0 if there are none, at the end, and after an error. */
  receive(socket: number, into: Uint8Array): number {
    return Math.max(0, this.#recv(socket, into, into.length, 0))
  }
  /**
   * Calls `signalled` in each turn of the event loop in which a socket is ready. Undefined if no descriptor is left, and in a worker
   * thread: the library aborts the whole process if it has to call a thread that is being terminated.
   */
  readySet(signalled: () => void): ReadySet | undefined {
    if (!isMainThread) return undefined
    const set = this.#epollCreate(closeOnExec)
    if (set < 0) return undefined
    const watch = this.#library.node.poll(set, signalled)
    const events = new Int32Array(readyMax * eventWords)
    return {
      add: (socket) => this.#epollControl(set, epoll.add, socket, Int32Array.of(epoll.input | epoll.peerClosed, socket, 0)) === 0,
      remove: (socket) => void this.#epollControl(set, epoll.remove, socket, new Int32Array(eventWords)),
      collect: () => Math.max(0, this.#epollWait(set, events, readyMax, 0)),
      descriptorAt: (index) => events[index * eventWords + 1],
      hasOnlyDataAt: (index) => events[index * eventWords] === epoll.input,
      close() {
        watch.close()
        closeSync(set)
      },
    }
  }
}

function load(): SystemCalls | undefined {
  const setting = (process.env['OTTLA_SYSTEM_CALLS'] || 'on').trim().toLowerCase()
  if (setting !== 'on' && setting !== 'off') process.emitWarning(`OTTLA_SYSTEM_CALLS=${setting} counts as off; write on or off`)
  if (setting !== 'on' || process.platform !== 'linux' || process.arch !== 'x64') return undefined
  try {
    return new SystemCalls(createRequire(import.meta.url)(koffiPackage) as Koffi)
  } catch {
    // The library is not installed, or Node is linked statically and has no functions to look up.
    return undefined
  }
}
function atFirstUse(): () => SystemCalls | undefined {
  let loaded: { calls: SystemCalls | undefined } | undefined
  return () => (loaded ??= { calls: load() }).calls
}
/** Undefined where they are not available. */
export const systemCalls = atFirstUse()
