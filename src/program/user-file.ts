/** Reads the files that a command line names, in any usual encoding, and explains why a file cannot be read. */
import { readFileSync } from 'node:fs'
import { decodeText, TextError, type TextOptions } from '../text/text-file.ts'
import { UsageError } from './usage-error.ts'

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EISDIR: 'it is a folder, and a file is expected',
  EACCES: 'this user may not read it',
}

/** The bytes of the file. Throws a UsageError that names the file and the reason. */
export function readUserBytes(path: string): Buffer {
  try {
    return readFileSync(path)
  } catch (cause) {
    const { code = '' } = cause as NodeJS.ErrnoException
    // Paths from service definitions and generated commands can still have the quotes that a shell would have removed.
    const unquoted = /^(["'])(.+)\1$/s.exec(path)?.[2]
    if (code === 'ENOENT' && unquoted !== undefined) return readUserBytes(unquoted)
    throw new UsageError(`${path}: ${reasons[code] ?? (cause as Error).message}`, { cause })
  }
}
/** The text of the file, without its byte-order mark. Throws a UsageError for a file that cannot be read as text. */
export function readUserText(path: string, options?: TextOptions): string {
  const bytes = readUserBytes(path)
  try {
    return decodeText(bytes, options)
  } catch (error) {
    if (error instanceof TextError) throw new UsageError(`${path} ${error.message}`, { cause: error })
    throw error
  }
}
/** The JSON in the file. Throws a UsageError for an empty file and for anything that is not JSON. */
export function readUserJson(path: string): unknown {
  const text = readUserText(path)
  if (text.trim() === '') throw new UsageError(`${path} is empty, and JSON is expected`)
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new UsageError(`${path} is not JSON: ${(cause as Error).message}`, { cause })
  }
}
