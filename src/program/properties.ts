/** Reads a properties file from a command line, and `--override key=value`. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { nodeSources } from '../host/node.ts'
import { resolveEntries } from '../kafka/config/placeholders.ts'
import { parseProperties, type PropertyEntry } from '../text/properties.ts'
import { commentNotices, withoutTrailingComments } from '../text/trailing-comments.ts'
import { UsageError } from './usage-error.ts'
import { readUserText } from './user-file.ts'

/** Calls `say` with a warning about comments behind values. */
export function readPropertiesFile(path: string, say: (line: string) => void = toStandardError): PropertyEntry[] {
  const text = readPropertiesText(path, say)
  try {
    return parseProperties(text, path)
  } catch (error) {
    if (error instanceof SyntaxError) throw new UsageError(error.message, { cause: error })
    throw error
  }
}

/** The text of a properties file, without the comments behind its values. */
export function readPropertiesText(path: string, say: (line: string) => void): string {
  // Java reads Latin-1, but people write UTF-8. A file that is valid UTF-8 is read as such.
  const read = withoutTrailingComments(readUserText(path, { otherwise: 'latin1' }), existsSync)
  for (const notice of commentNotices(path, read)) say(notice)
  return read.text
}
const toStandardError = (line: string): void => void process.stderr.write(`${line}\n`)

/** The settings of a Kafka client, with the placeholders of config providers resolved. Apache's clients trim each value. */
export function resolvedSettings(written: Iterable<PropertyEntry>): Map<string, string> {
  const { entries, refusals } = resolveEntries(written, nodeSources())
  if (refusals.length > 0) throw new UsageError(refusals.map(({ message }) => message).join('\n'))
  return new Map(entries.map(({ key, value }) => [key, value.trim()]))
}

/** Parses the `key=value` of `--override`. */
export function readOverride(text: string): PropertyEntry {
  const at = text.indexOf('=')
  if (at <= 0) throw new UsageError(`--override ${text}: key=value is expected`)
  return { key: text.slice(0, at).trim(), value: text.slice(at + 1), file: '--override' }
}

/** A warning about a folder with `~` or `$HOME` in its name, which stay as they are in a properties file. */
export function shellWordNotice(key: string, folder: string): string | undefined {
  if (!/^\s*~|\$\w|\$\{/.test(folder)) return undefined
  return `${key}: only a shell replaces ~ and $. The folder is ${resolve(folder.trim())}; write the whole path to use another one`
}
