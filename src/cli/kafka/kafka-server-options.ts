/** The command line of kafka-server-start.sh: [-daemon] FILE [--override key=value]… */
import { existsSync } from 'node:fs'
import { placeholdersIn } from '../../kafka/config/placeholders.ts'
import type { PropertyEntry } from '../../text/properties.ts'
import { readOverride, readPropertiesFile, shellWordNotice } from '../../program/properties.ts'
import { UsageError } from '../../program/usage-error.ts'

export const kafkaServerUsage = 'USAGE: kafka-server-start.sh [-daemon] server.properties [--override property=value]*'

interface KafkaServerOptions {
  kind: 'start'
  daemon: boolean
  file: string
  /** The entries of the file and then the overrides. */
  entries: PropertyEntry[]
  /** Warnings about the content of the file. */
  notices: string[]
}

export function parseKafkaServerOptions(args: readonly string[]): KafkaServerOptions | { kind: 'help' } | { kind: 'version' } {
  if (args.length === 0) throw new UsageError(kafkaServerUsage)
  if (args.includes('--help') || args.includes('-h')) return { kind: 'help' }
  if (args.includes('--version')) return { kind: 'version' }
  let daemon = false
  let file: string | undefined
  const overrides: PropertyEntry[] = []
  for (let index = 0; index < args.length; index++) {
    const argument = args[index]
    // -loggc and -name NAME are options of the JVM. Apache's scripts for services pass them.
    if (argument === '-daemon') daemon = true
    else if (argument === '-loggc') continue
    else if (argument === '-name') index++
    else if (argument === '--override') {
      if (args[index + 1] === undefined) throw new UsageError(`--override needs property=value\n${kafkaServerUsage}`)
      overrides.push(readOverride(args[++index]))
    } else if (argument.startsWith('--override=')) overrides.push(readOverride(argument.slice('--override='.length)))
    else if (argument.startsWith('-')) throw new UsageError(`Unknown option ${argument}\n${kafkaServerUsage}`)
    else if (file === undefined) file = argument
    else throw new UsageError(`Found non argument parameters: ${argument}\n${kafkaServerUsage}`)
  }
  if (file === undefined) throw new UsageError(`No properties file named\n${kafkaServerUsage}`)
  const notices: string[] = []
  const say = (line: string): void => void notices.push(line)
  const entries = [...readPropertiesFile(file, say), ...overrides].map((entry) => asFolders(entry, say))
  return { kind: 'start', daemon, file, entries, notices }
}

/**
 * Removes quotes around the folders of `log.dirs`, which Java takes for a part of the name. A folder that exists under the literal name
 * stays in use.
 */
function asFolders(entry: PropertyEntry, say: (line: string) => void): PropertyEntry {
  if (entry.key !== 'log.dirs' && entry.key !== 'log.dir') return entry
  const paths = entry.value.replace(/^\s*(["'])([^"']*)\1\s*$/, (whole, _, inner: string) => (existsSync(whole.trim()) ? whole : inner))
  const folders = paths.split(',').map((path) => {
    const inner = /^\s*(["'])(.+)\1\s*$/.exec(path)?.[2]
    return inner === undefined || existsSync(path.trim()) ? path : inner
  })
  for (const folder of folders) {
    if (placeholdersIn(folder).length > 0 && !existsSync(folder.trim())) continue
    const notice = shellWordNotice(entry.key, folder)
    if (notice !== undefined) say(notice)
  }
  return { ...entry, value: folders.join(',') }
}
