/**
 * The kernel's lock on a whole file. On Linux it is an `fcntl` lock of the open file (F_OFD_SETLK). That conflicts with the lock of Java's
 * `FileChannel.tryLock`, and also with a second descriptor in the same process. Closing the descriptor ends it.
 */
import { fstatSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

interface Binding {
  /** A size of 0 means the whole file. Throws if the lock is not given. */
  tryLock(file: number, position: number, size: number, isExclusive: boolean): void
}
/**
 * The binary is loaded directly: the package's own loader takes 20 ms of each start, and refuses Alpine. package.json pins the version for
 * that, and because the binary of 1.6.0 crashes Node 20.
 */
const bindingPackage = 'fs-native-extensions'

function loadBinding(): Binding | Error {
  const platform = `${process.platform}-${process.arch}`
  try {
    const require = createRequire(import.meta.url)
    return require(join(dirname(require.resolve(bindingPackage)), 'prebuilds', platform, `${bindingPackage}.node`)) as Binding
  } catch (cause) {
    return new Error(`the package ${bindingPackage} is not installed, or does not load on ${platform}`, { cause })
  }
}

/** False if the file is locked already. An error says why this platform or file system gives no such lock. */
export function takeKernelLock(file: number): boolean | Error {
  const binding = loadBinding()
  if (binding instanceof Error) return binding
  try {
    binding.tryLock(file, 0, 0, true)
    return true
  } catch (error) {
    // POSIX allows both codes for a conflict.
    return ['EAGAIN', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '') ? false : (error as Error)
  }
}

/** Looks for a lock on the file in Linux's list. The list has no process id for a lock of Ottla's kind. */
export function holderOfKernelLock(file: number): { readonly processId: string | undefined } | undefined {
  try {
    const { ino } = fstatSync(file, { bigint: true })
    const name = `${deviceOf(file)}:${ino}`
    for (const line of readFileSync('/proc/locks', 'latin1').split('\n')) {
      const [, , , , processId, locked] = line.split(/\s+/)
      if (locked === name) return { processId: Number(processId) > 0 ? processId : undefined }
    }
  } catch {
    // Not Linux, or no /proc.
  }
  return undefined
}
/** As /proc/locks writes it. That is the device of the mount: `stat` reports other numbers on btrfs and overlayfs. */
function deviceOf(file: number): string {
  const [, mount] = /^mnt_id:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${file}`, 'latin1'))!
  const [, ...numbers] = new RegExp(`^${mount} \\d+ (\\d+):(\\d+)`, 'm').exec(readFileSync('/proc/self/mountinfo', 'latin1'))!
  return numbers.map((number) => Number(number).toString(16).padStart(2, '0')).join(':')
}
