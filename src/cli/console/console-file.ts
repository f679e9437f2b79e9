/** The clusters, users and certificate of `ottla console --config FILE`. The keys of a cluster have the names of the options. */
import { dirname, resolve } from 'node:path'
import type { Cluster } from '../../console/console.ts'
import type { User } from '../../console/logins.ts'
import type { Host } from '../../host/host.ts'
import { clientProperties, securityOf, type ClientProperties } from '../kafka/client-properties.ts'
import { OptionError } from '../tool/options.ts'
import { readUserText } from '../../program/user-file.ts'
import { UsageError } from '../../program/usage-error.ts'
import { readYamlFile } from '../tool/yaml-file.ts'
import type { ConsoleServers } from '../../local/console-thread.ts'

export const serverOptions = ['bootstrap-server', 'command-config', 'zookeeper', 'elasticsearch', 'logstash', 'dead-letters'] as const
type ServerOption = (typeof serverOptions)[number]

/** `prefix` stands before the names in an error. */
export function serversFrom(valueOf: (name: ServerOption) => string | undefined, prefix: string): ConsoleServers {
  const urlOf = (name: ServerOption): string | undefined => {
    const value = valueOf(name)?.replace(/\/+$/, '')
    if (value === undefined || (/^https?:\/\/./.test(value) && URL.canParse(value))) return value
    throw new OptionError(`${prefix}${name} ${value} is not a URL: write http://HOST:PORT`)
  }
  const servers = {
    kafka: valueOf('bootstrap-server'),
    zookeeper: valueOf('zookeeper'),
    search: urlOf('elasticsearch'),
    logstash: urlOf('logstash'),
  }
  if (Object.values(servers).every((server) => server === undefined))
    throw new OptionError(`Name what to show: ${prefix}bootstrap-server, ${prefix}zookeeper, ${prefix}elasticsearch or ${prefix}logstash`)
  const settings = valueOf('command-config')
  return {
    ...servers,
    deadLetters: valueOf('dead-letters'),
    ...(settings !== undefined && { clientProperties: clientProperties(settings) }),
  }
}
/** Refuses settings that cannot protect a connection now, not when the first page is opened. */
export function checkSecurity(cluster: string, properties: ClientProperties, host: Host): void {
  try {
    securityOf(properties, host)
  } catch (error) {
    throw new OptionError(`The settings of the client for ${cluster} do not work: ${(error as Error).message}`)
  }
}

interface ConsoleFile {
  readonly clusters: readonly Cluster<ConsoleServers>[]
  readonly users: readonly User[]
  readonly tls?: { readonly certificate: string; readonly key: string }
}
type Fields = Readonly<Record<string, unknown>>

/** Paths in the file start at its folder. */
export function readConsoleFile(path: string): ConsoleFile {
  const refuse = (message: string): never => {
    throw new UsageError(`${path}: ${message}`)
  }
  const fieldsOf = (value: unknown, what: string, known: readonly string[]): Fields => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return refuse(`${what} has no keys: write ${known.join(', ')}`)
    const unknown = Object.keys(value).find((key) => !known.includes(key))
    return unknown === undefined ? (value as Fields) : refuse(`${what} has the key ${unknown}, which is not known: use ${known.join(', ')}`)
  }
  const listOf = (value: unknown, what: string): readonly unknown[] =>
    value === undefined || value === null ? [] : Array.isArray(value) ? value : refuse(`${what} is not a list: begin each entry with -`)
  const textOf = (fields: Fields, key: string): string | undefined => {
    const value = fields[key]
    if (value === undefined || value === null) return undefined
    return typeof value === 'object' ? refuse(`${key} is not a text`) : String(value)
  }
  const needed = (fields: Fields, key: string, what: string): string => textOf(fields, key) || refuse(`${what} has no ${key}`)
  const absolute = (file: string): string => resolve(dirname(path), file)

  const file = fieldsOf(readYamlFile(path), 'the file', ['clusters', 'users', 'tls'])
  const clusters = listOf(file.clusters, 'clusters').map((entry, index) => {
    const what = `cluster ${index + 1}`
    const fields = fieldsOf(entry, what, ['name', ...serverOptions])
    const name = needed(fields, 'name', what)
    const valueOf = (key: ServerOption): string | undefined => {
      const value = textOf(fields, key)
      return value !== undefined && (key === 'command-config' || key === 'dead-letters') ? absolute(value) : value
    }
    try {
      return { name, servers: serversFrom(valueOf, '') }
    } catch (error) {
      return refuse(`${name}: ${(error as Error).message}`)
    }
  })
  if (clusters.length === 0) refuse('clusters is missing: write a list of them, each with a name and its servers')
  const double = clusters.find(({ name }, index) => clusters.findIndex((one) => one.name === name) !== index)
  if (double) refuse(`there are two clusters with the name ${double.name}`)

  const users = listOf(file.users, 'users').map((entry, index) => {
    const what = `user ${index + 1}`
    const fields = fieldsOf(entry, what, ['name', 'password', 'read-only'])
    const readOnly = fields['read-only'] ?? false
    if (typeof readOnly !== 'boolean') refuse(`${what}: read-only is ${JSON.stringify(readOnly)}, and true or false is expected`)
    const name = needed(fields, 'name', what)
    if (name.includes(':')) refuse(`${what}: a name cannot have a colon`)
    // YAML reads 0123 as 83.
    if (fields.password !== undefined && typeof fields.password !== 'string') refuse(`${what}: put the password in quotes`)
    return { name, password: needed(fields, 'password', what), isReadOnly: readOnly === true }
  })
  // A list without entries is a mistake that would let everyone in.
  if (file.users !== undefined && users.length === 0) refuse('users has no entries: add one, or remove the key to do without a login')

  if (file.tls === undefined) return { clusters, users }
  const tls = fieldsOf(file.tls, 'tls', ['certificate', 'key'])
  return {
    clusters,
    users,
    tls: {
      certificate: readUserText(absolute(needed(tls, 'certificate', 'tls'))),
      key: readUserText(absolute(needed(tls, 'key', 'tls'))),
    },
  }
}
