/** Settings that a server would refuse at its start, found before it is stopped for them. */
import { parseBrokerConfig } from '../kafka/config/broker-settings.ts'
import { placeholdersIn } from '../kafka/config/placeholders.ts'
import { parseProperties } from '../text/properties.ts'
import { ConfigError, parseZooCfg } from '../zookeeper/server/config.ts'
import { kafkaEnvironmentNotice } from '../program/kafka-environment.ts'
import { UsageError } from '../program/usage-error.ts'
import type { Service } from './services.ts'

export function settingFaults(services: readonly Service[]): string[] {
  return services.flatMap(({ name, config, options }) => {
    const variables = options?.variables ?? {}
    if (name === 'kafka')
      return [
        ...brokerFaults(config, variables).map((fault) => `server.properties: ${fault}`),
        ...refusalOf(() => kafkaEnvironmentNotice(variables)),
      ]
    // Flags may supply what zoo.cfg lacks, from files of the host. `trial.ts` judges both there.
    return Object.keys(variables).length > 0 ? [] : refusalOf(() => parseZooCfg(config, 'zoo.cfg'))
  })
}
function refusalOf(check: () => unknown): string[] {
  try {
    check()
    return []
  } catch (error) {
    if (!(error instanceof ConfigError) && !(error instanceof UsageError)) throw error
    return [error.message]
  }
}

/** Folders and numbers of a host follow from these, and placeholders are resolved only by the broker on that host. */
const keysOfTheLayout: readonly string[] = ['broker.id', 'node.id', 'log.dir', 'log.dirs', 'zookeeper.connect']

/** `variables`: those that the service takes over from a server of Apache. */
function brokerFaults(config: string, variables: Readonly<Record<string, string>>): string[] {
  const entries = parseProperties(config)
  const classOf = (provider: string): string => entries.findLast(({ key }) => key === `config.providers.${provider}.class`)?.value ?? ''
  return [
    ...entries
      .filter(({ value }) =>
        placeholdersIn(value).some(
          ({ provider, name }) => classOf(provider).includes('.EnvVarConfigProvider') && !Object.hasOwn(variables, name),
        ),
      )
      .map(({ key }) => `${key} reads a variable, and the service that ottla deploy installs does not have it. Use a FileConfigProvider`),
    ...entries
      .filter(({ key, value }) => keysOfTheLayout.includes(key) && placeholdersIn(value).length > 0)
      .map(({ key, value }) => `${key}=${value} has a placeholder, and ottla deploy needs the value. Write the value itself`),
    ...parseBrokerConfig(entries).refusals.map(({ message }) => message),
  ]
}
