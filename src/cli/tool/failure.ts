/** Explains a failed start in one sentence: what was asked, what was found and what to do. */
import { AssertionError } from 'node:assert'
import { ConfigError } from '../../kafka/config/refusal.ts'
import { portHolderText } from '../../program/port-holder.ts'
import { UsageError } from '../../program/usage-error.ts'

type SystemError = NodeJS.ErrnoException & { address?: string; port?: number }

interface FailureWords {
  /** The option of this tool that chooses the port. */
  portOption: string
  /** The option of this tool that chooses the folder. */
  folderOption: string
}

/** Returns undefined for a bug, which is printed with its stack. */
export function explain(error: unknown, { portOption, folderOption }: FailureWords): string | undefined {
  if (error instanceof ConfigError || error instanceof UsageError) return error.message
  for (let at: unknown = error; at instanceof Error; at = at.cause) {
    const { code, address, port, path, message } = at as SystemError
    const place =
      address === undefined && port === undefined
        ? message
        : `${address === undefined || address === '::' ? 'port ' : `${address}:`}${port}`
    switch (code) {
      case 'EADDRINUSE':
        return `Cannot listen on ${place}: ${port === undefined ? 'another program' : portHolderText(port)} listens there already. Stop that one, or choose another port with ${portOption}`
      case 'EADDRNOTAVAIL':
        return `Cannot listen on ${place}: this machine has no such address. Name one of its own with ${portOption}`
      case 'EACCES':
      case 'EPERM':
        if (port !== undefined)
          return `Cannot listen on ${place}: ports below 1024 are for the administrator. Choose another with ${portOption}`
        return `No permission for ${path ?? message}. Allow it, or choose another folder with ${folderOption}`
      case 'EROFS':
        return `${path ?? message} lies on a read-only file system. Choose another folder with ${folderOption}`
      case 'ENOSPC':
        return `No space left on the device${path === undefined ? '' : ` of ${path}`}. Make room, or choose another folder with ${folderOption}`
      case 'ENOTDIR':
      case 'EEXIST':
        return `${path ?? message} is not a folder. Choose one with ${folderOption}`
      case 'EMFILE':
      case 'ENFILE':
        return 'Too many open files. Raise the limit with `ulimit -n`, and start again'
      case 'ENOENT':
        // Node reports this code for a folder that it cannot create on a read-only file system.
        if ((at as SystemError).syscall === 'mkdir')
          return `${path ?? message} cannot be made: the file system is read-only, or not there. Choose another folder with ${folderOption}`
        break
      case 'EINUSE':
        return message
      case undefined:
      default:
    }
  }
  return error instanceof Error && !isBug(error) ? error.message : undefined
}

/** An error of the language or of an assertion is a bug. Every other error has a message for the user. */
function isBug(error: Error): boolean {
  return error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError || error instanceof AssertionError
}

/** Prints the failure and ends the process. */
export function fail(error: unknown, words: FailureWords, exitCode = 1): never {
  const sentence = explain(error, words)
  process.stderr.write(`${sentence ?? (error instanceof Error ? (error.stack ?? error.message) : String(error))}\n`)
  process.exit(exitCode)
}
