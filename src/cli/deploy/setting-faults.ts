/** Settings that a server would refuse at its start, found before it is stopped for them. */
import { parseBrokerConfig } from '../../kafka/config/broker-settings.ts'
import { placeholdersIn } from '../../kafka/config/placeholders.ts'
import { parseProperties } from '../../wire/properties.ts'
import { ConfigError, parseZooCfg } from '../../zookeeper/server/config.ts'
import type { Service } from './services.ts'

export function settingFaults(services: readonly Service[]): string[] {
  return services.flatMap(({ name, config }) => {
    if (name === 'kafka') return brokerFaults(config).map((fault) => `server.properties: ${fault}`)
    try {
      parseZooCfg(config, 'zoo.cfg')
      return []
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      return [error.message]
    }
  })
}

/** Folders and numbers of a host follow from these, and placeholders are resolved only by the broker on that host. */
const keysOfTheLayout: readonly string[] = ['broker.id', 'node.id', 'log.dir', 'log.dirs', 'zookeeper.connect']

function brokerFaults(config: string): string[] {
  const entries = parseProperties(config)
  const classOf = (provider: string): string => entries.findLast(({ key }) => key === `config.providers.${provider}.class`)?.value ?? ''
  return [
    ...entries
      .filter(({ value }) => placeholdersIn(value).some(({ provider }) => classOf(provider).includes('.EnvVarConfigProvider')))
      .map(({ key }) => `${key} reads a variable, and the service that ottla deploy installs does not have it. Use a FileConfigProvider`),
    ...entries
      .filter(({ key, value }) => keysOfTheLayout.includes(key) && placeholdersIn(value).length > 0)
      .map(({ key, value }) => `${key}=${value} has a placeholder, and ottla deploy needs the value. Write the value itself`),
    ...parseBrokerConfig(entries).refusals.map(({ message }) => message),
  ]
}
