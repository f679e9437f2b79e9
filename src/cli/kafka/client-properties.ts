/**
 * Settings of Apache's clients from files and `key=value` options. Settings that change what a tool does are read where that is done;
 * the others tune a Java client and are harmless here. Settings that protect or transform records and do not work are refused by name.
 */
import type { Host } from '../../host/host.ts'
import { LoginSettingError } from '../../kafka/client/login-setting-error.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { clientSecurity } from '../../program/client-security.ts'
import { keyValues, OptionError, type Options } from '../tool/options.ts'
import { readPropertiesFile, resolvedSettings } from '../../program/properties.ts'

export type ClientProperties = ReadonlyMap<string, string>

/** Options on the command line override the file. */
export function clientProperties(file: string | undefined, pairs: ReadonlyMap<string, string> = new Map()): ClientProperties {
  const entries = file === undefined ? [] : readPropertiesFile(file)
  // Perhaps a failed export. Apache's clients work without settings, too.
  if (file !== undefined && entries.length === 0) process.stderr.write(`WARN ${file} holds no settings: the defaults apply\n`)
  return resolvedSettings([...entries, ...[...pairs].map(([key, value]) => ({ key, value }))])
}
export function securityOf(properties: ClientProperties, host: Host): ClientSecurity | undefined {
  try {
    return clientSecurity(properties, host)
  } catch (error) {
    throw error instanceof LoginSettingError ? new OptionError(error.message) : error
  }
}
/** The settings of `--consumer.config` or `--producer.config`, with those of `--consumer-property` or `--producer-property` over them. */
export function propertiesOf(kind: 'consumer' | 'producer', options: Options): ClientProperties {
  const properties = clientProperties(options.value(`${kind}.config`), keyValues(options.values(`${kind}-property`), `${kind}-property`))
  // They may encrypt or mask records.
  const interceptors = properties.get('interceptor.classes')
  if (interceptors)
    throw new OptionError(
      `interceptor.classes=${interceptors}: Java classes cannot be loaded here. Take the setting out to work without them`,
    )
  return properties
}

/** A whole number from the properties. Throws an OptionError that names the key. */
export function numberIn(properties: ClientProperties, key: string): number | undefined {
  const value = properties.get(key)
  if (value === undefined) return undefined
  if (!/^[+-]?\d+$/.test(value) || !Number.isSafeInteger(Number(value)))
    throw new OptionError(`Invalid value ${value} for configuration ${key}: Not a number of type LONG`)
  return Number(value)
}
export function booleanIn(properties: ClientProperties, key: string): boolean | undefined {
  const value = properties.get(key)
  if (value === undefined) return undefined
  const word = value.toLowerCase()
  if (word !== 'true' && word !== 'false')
    throw new OptionError(`Invalid value ${value} for configuration ${key}: Expected value to be either true or false`)
  return word === 'true'
}
/** One of a few words. */
export function wordIn<W extends string>(properties: ClientProperties, key: string, words: readonly W[]): W | undefined {
  const value = properties.get(key)
  if (value === undefined) return undefined
  const found = words.find((word) => word === value)
  if (found === undefined)
    throw new OptionError(`Invalid value ${value} for configuration ${key}: String must be one of: ${words.join(', ')}`)
  return found
}
