/** Reads zoo.cfg for a server, or only the few keys with which scripts find a running server. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError, parseZooCfg, type ParsedConfig } from '../../zookeeper/server/config.ts'
import { serverIdText } from '../../zookeeper/server/server-id.ts'
import { settingOf } from '../../zookeeper/server/weakenings.ts'
import { parseProperties } from '../../text/properties.ts'
import { withoutIdleJaasFile } from './jaas-file.ts'
import { propertiesOfFlags } from './jvm-flags.ts'
import { readPropertiesText, shellWordNotice } from '../../program/properties.ts'
import { UsageError } from '../../program/usage-error.ts'

function readText(file: string, say: (line: string) => void = () => {}): string {
  try {
    return withoutQuotes(readPropertiesText(file, say))
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    const isMissing = (error.cause as NodeJS.ErrnoException | undefined)?.code === 'ENOENT'
    throw new UsageError(
      `The configuration file ${isMissing ? `${file} does not exist` : error.message}. Name a zoo.cfg that can be read (conf/zoo_sample.cfg is a sample)`,
      { cause: error },
    )
  }
}

/** Removes quotes around the paths of folders and files, unless there is a folder or file with these quotes in its name. */
function withoutQuotes(text: string): string {
  return text.replace(
    /^([ \t]*(?:dataDir|dataLogDir|dynamicConfigFile)[ \t]*[=:][ \t]*)((["'])(.+)\3)[ \t]*$/gm,
    (line, key: string, quoted: string, _, path: string) => (existsSync(quoted) ? line : key + path),
  )
}

/** The configuration in the file. `-D` flags of the environment set keys that the file lacks, as for Apache's server. */
export function readServerConfig(file: string, environment: Readonly<Record<string, string | undefined>>): ParsedConfig {
  const comments: string[] = []
  const say = (line: string): void => void comments.push(line)
  const text = readText(file, say)
  const said = new Map(parseProperties(text).map(({ key, value }) => [settingOf(key), value.trim()]))
  const flags = withoutIdleJaasFile(propertiesOfFlags(environment), said).filter(({ key }) => !said.has(key))
  const lineCount = text.split(/\r\n|\n|\r/).length
  const whole = [text, ...flags.map(({ key, value }) => `${key}=${value.replaceAll('\\', '\\\\')}`)].join('\n')
  // The entries after the file's own lines come from the environment.
  const named = (message: string): string =>
    message.replace(/^.* line (\d+):/, (found, line: string) => {
      const flag = flags[Number(line) - lineCount - 1]
      return flag ? `${flag.variable}:` : found
    })
  try {
    const { config, notices, warnings } = parseZooCfg(whole, file, (path) => readText(path, say))
    const shellWords = shellWordNotice('dataDir', config.store.dataDir) ?? []
    return { config, notices: [...comments, ...notices.map(named)], warnings: warnings.map(named).concat(shellWords) }
  } catch (error) {
    if (error instanceof ConfigError) throw new UsageError(named(error.message), { cause: error })
    throw error
  }
}

/** The addresses and folders of a server with this file. Errors in other lines are ignored, so that the server can still be stopped. */
export interface ServerPlace {
  readonly dataDir: string | undefined
  readonly dataLogDir: string | undefined
  readonly clientPort: number | undefined
  readonly clientAddress: string
  /** Whether clients of that port use TLS, because there is no other one. */
  readonly isSecure: boolean
}
export function readServerPlace(file: string): ServerPlace {
  const values = new Map(parseProperties(readText(file)).map(({ key, value }) => [key, value]))
  let clientPort = numberOf(values.get('clientPort'))
  let clientAddress = values.get('clientPortAddress')
  const dynamic = values.get('dynamicConfigFile')
  // A server line may have the client address behind a semicolon: `server.1=host:2888:3888;[host:]2181`.
  const lines = [...values, ...(dynamic ? parseProperties(readText(dynamic)).map(({ key, value }) => [key, value] as const) : [])]
  const servers = lines.filter(([key]) => /^server\.\d+$/.test(key))
  const own = servers.length === 1 ? servers[0] : servers.find(([key]) => key === `server.${ownNumber(values.get('dataDir'))}`)
  const client = own ? /;(?:(.*):)?(\d+)$/.exec(own[1]) : null
  if (clientPort === undefined && client) {
    clientPort = Number(client[2])
    clientAddress ??= client[1]
  }
  const securePort = numberOf(values.get('secureClientPort'))
  const isSecure = clientPort === undefined && securePort !== undefined && securePort > 0
  if (isSecure) [clientPort, clientAddress] = [securePort, values.get('secureClientPortAddress')]
  return {
    isSecure,
    dataDir: values.get('dataDir'),
    dataLogDir: values.get('dataLogDir'),
    clientPort,
    clientAddress: !clientAddress || clientAddress === '0.0.0.0' || clientAddress === '::' ? 'localhost' : clientAddress,
  }
}
const numberOf = (text: string | undefined): number | undefined => (text !== undefined && /^\d+$/.test(text) ? Number(text) : undefined)
/** The id in `myid`, if the file exists. */
function ownNumber(dataDir: string | undefined): string | undefined {
  try {
    return dataDir === undefined ? undefined : serverIdText(readFileSync(join(dataDir, 'myid')))
  } catch {
    return undefined
  }
}
