/** System calls that Node lacks, through an optional library. Only for Linux on x64, unless `OTTLA_SYSTEM_CALLS=off`. */
import { createRequire } from 'node:module'

interface Koffi {
  load(path: null): { func(declaration: string): (...values: (number | ArrayBufferView)[]) => number }
}
/**
 * The package `koffi` has an install script, so this is its binary alone. That is not an interface that its authors support: package.json
 * pins the version.
 */
const koffiPackage = '@koromix/koffi-linux-x64'

const protectionNone = 0
const mapShared = 1
const keepSize = 1
const ext4Magic = 0xef53n

export class SystemCalls {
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
