/** The system calls for sending files that Node lacks, through an optional library. Only for Linux on x64. */
import { createRequire } from 'node:module'

interface Koffi {
  load(path: null): { func(declaration: string): (...values: (number | ArrayBufferView)[]) => number }
}
/**
 * The package `koffi` has an install script, so this is its binary alone. That is not an interface that its makers support: package.json
 * pins the version.
 */
const koffiPackage = '@koromix/koffi-linux-x64'

const protectionNone = 0
const mapShared = 1
const protocolTcp = 6
const tcpCongestion = 13

class SystemCalls {
  readonly #sendfile
  readonly #mmap
  readonly #mincore
  readonly #munmap
  readonly #setsockopt
  readonly #pageSize: number
  readonly #position = new BigInt64Array(1)

  constructor(library: Koffi) {
    const libc = library.load(null)
    this.#sendfile = libc.func('int64_t sendfile(int socket, int file, void *position, size_t size)')
    this.#mmap = libc.func('intptr_t mmap(intptr_t at, size_t size, int protection, int flags, int file, int64_t position)')
    this.#mincore = libc.func('int mincore(intptr_t at, size_t size, void *pages)')
    this.#munmap = libc.func('int munmap(intptr_t at, size_t size)')
    this.#setsockopt = libc.func('int setsockopt(int socket, int level, int option, void *value, unsigned int size)')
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
  /**
   * For a connection within this machine. BBR would space its packets with timers, which takes a third of the throughput and protects no
   * network. Every Linux has Reno and allows it. After an error the connection works as before.
   */
  stopPacing(socket: number): void {
    const name = Buffer.from('reno')
    this.#setsockopt(socket, protocolTcp, tcpCongestion, name, name.length)
  }
  /** Returns how many bytes the socket has taken; 0 if it is full, and after an error. */
  sendFile(socket: number, file: number, position: number, size: number): number {
    this.#position[0] = BigInt(position)
    return Math.max(0, this.#sendfile(socket, file, this.#position, size))
  }
}

function load(): SystemCalls | undefined {
  if (process.platform !== 'linux' || process.arch !== 'x64') return undefined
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
