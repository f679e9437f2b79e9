/** Checks and changes the overrides of topics and brokers, with the errors of Apache's `ZkAdminManager`. */
import { brokerConfigs } from '../config/broker-configs.ts'
import { checkTopicConfig } from '../config/topic-settings.ts'
import { topicDefinition } from '../config/topic-configs.ts'
import { defaultEntity } from '../metadata/config-store.ts'
import { MigrationError, NoControllerError } from '../metadata/store-errors.ts'
import { LoginSettingError } from '../client/login-setting-error.ts'
import { errors, type KafkaError } from '../protocol/errors.ts'
import { PasswordEncoderError } from '../../security/password-encoder.ts'
import { alterLoggers } from './broker-loggers.ts'
import type { ConfigEdit } from './config-edit.ts'
import { internalTopics } from './internal-topics.ts'
import { onCluster, type Right } from './rights.ts'
import type { BrokerServices } from './services.ts'

export const resourceTypes = { topic: 2, broker: 4, brokerLogger: 8, clientMetrics: 16 } as const
/** The name that Kafka's tools use for a type, or the number of an unknown one. */
export const nameOfType = (type: number): string =>
  ({ 2: 'TOPIC', 4: 'BROKER', 8: 'BROKER_LOGGER', 16: 'CLIENT_METRICS', 32: 'GROUP' })[type] ?? String(type)

/** The right to read or change a configuration. All but those of topics belong to the cluster. */
export const rightOn = (
  { resourceType, resourceName }: { readonly resourceType: number; readonly resourceName: string },
  operation: 'DESCRIBE_CONFIGS' | 'ALTER_CONFIGS',
): Right => (resourceType === resourceTypes.topic ? [operation, 'TOPIC', resourceName] : onCluster(operation))

type Verdict = Pick<KafkaError, 'code' | 'message'>
const invalidRequest = (message: string): Verdict => ({ code: errors.invalidRequest.code, message })

/** The broker resource that a name stands for. A broker handles only its own configuration and the cluster-wide default. */
export function brokerOf(name: string, ownId: number): 'broker' | 'clusterDefault' | Verdict {
  if (name === '') return 'clusterDefault'
  if (!/^-?\d+$/.test(name)) return invalidRequest(`Broker id must be an integer, but it is: ${name}`)
  if (Number(name) !== ownId) return invalidRequest(`Unexpected broker id, expected ${ownId} or empty string, but received ${name}`)
  return 'broker'
}

/**
 * Changes the overrides of one resource. They are in force on this broker when the promise resolves, and on the others soon after. With
 * `validateOnly` it only checks them.
 */
export async function alterResource(
  broker: BrokerServices,
  resource: { readonly type: number; readonly name: string },
  edits: readonly ConfigEdit[],
  { replaceAll, validateOnly }: { replaceAll: boolean; validateOnly: boolean },
): Promise<Verdict> {
  const refused = refuseEdits(edits)
  if (refused) return refused
  try {
    switch (resource.type) {
      case resourceTypes.topic:
        return await alterTopic(broker, resource.name, edits, { replaceAll, validateOnly })
      case resourceTypes.broker:
        return await alterBroker(broker, resource.name, edits, { replaceAll, validateOnly })
      case resourceTypes.brokerLogger:
        if (replaceAll) return invalidRequest('AlterConfigs does not support the resource type BROKER_LOGGER. Use IncrementalAlterConfigs')
        return alterLoggers(broker, resource.name, edits, { validateOnly })
      default:
        return invalidRequest(`AlterConfigs is only supported for topics and brokers, but resource type is ${nameOfType(resource.type)}`)
    }
  } catch (error) {
    return notWritten(error)
  }
}
/** The error for a configuration that was not stored. */
export function notWritten(error: unknown): Verdict {
  if (error instanceof NoControllerError) return { code: errors.leaderNotAvailable.code, message: error.message }
  if (error instanceof MigrationError) return { code: errors.invalidRequest.code, message: error.message }
  throw error
}
function refuseEdits(edits: readonly ConfigEdit[]): Verdict | undefined {
  const names = edits.map(({ name }) => name)
  const twice = names.filter((name, index) => names.indexOf(name) !== index)
  if (twice.length > 0) return invalidRequest(`Error due to duplicate config keys: ${[...new Set(twice)].join(',')}`)
  const without = edits.filter(({ operation, value }) => operation !== 'delete' && value === null)
  if (without.length > 0) return invalidRequest(`Null value not supported for : ${without.map(({ name }) => name).join(',')}`)
  return undefined
}

async function alterTopic(
  broker: BrokerServices,
  name: string,
  edits: readonly ConfigEdit[],
  { replaceAll, validateOnly }: { replaceAll: boolean; validateOnly: boolean },
): Promise<Verdict> {
  if (name === '') return invalidRequest('Default topic resources are not allowed.')
  // An invalid name needs no check of its own: no topic has it.
  if (!broker.metadata.topic(name)) return { code: errors.unknownTopicOrPartition.code, message: `The topic '${name}' does not exist.` }
  const defaults = broker.settings.topic() as unknown as Readonly<Record<string, unknown>>
  const overrides = applied(replaceAll ? {} : await broker.stores.configs.get('topics', name), edits, {
    isList: (key) => topicDefinition(key)?.type === 'list',
    inherited: (key) => textOf(defaults[key]),
  })
  if ('code' in overrides) return overrides as Verdict
  const [refusal] = checkTopicConfig(Object.entries(overrides), { internal: internalTopics.has(name) })
  if (refusal) return { code: errors.invalidConfig.code, message: refusal.message }
  if (validateOnly) return errors.none
  await broker.stores.configs.set('topics', name, overrides)
  return errors.none
}

async function alterBroker(
  broker: BrokerServices,
  name: string,
  edits: readonly ConfigEdit[],
  { replaceAll, validateOnly }: { replaceAll: boolean; validateOnly: boolean },
): Promise<Verdict> {
  const level = brokerOf(name, broker.brokerId)
  if (typeof level !== 'string') return level
  const entity = level === 'broker' ? String(broker.brokerId) : defaultEntity
  const values = broker.settings.values as unknown as Readonly<Record<string, unknown>>
  const definitions = brokerConfigs as Readonly<Record<string, { readonly type: string }>>
  const stored = replaceAll ? {} : await broker.stores.configs.get('brokers', entity)
  const { entries } = await broker.passwords.read(stored)
  const overrides = applied(entries, edits, {
    isList: (key) => definitions[key]?.type === 'list',
    inherited: (key) => textOf(values[key]),
  })
  if ('code' in overrides) return overrides as Verdict
  const [refusal] = broker.settings.checkDynamic(level, Object.entries(overrides))
  // Apache's broker 3.9.1 also returns INVALID_REQUEST and not INVALID_CONFIG for an invalid value of a broker.
  if (refusal) return invalidRequest(refusal.message)
  if (edits.some((edit) => edit.name.includes('ssl.')))
    try {
      broker.checkTls(broker.settings.changedBy(level, Object.entries(overrides)))
    } catch (error) {
      if (!(error instanceof LoginSettingError)) throw error
      return invalidRequest(error.message)
    }
  const isKept = (key: string): boolean =>
    key in overrides ? overrides[key] === entries[key] : !(key in entries) && !edits.some(({ name: edited }) => edited === key)
  // What has not changed stays as it is encrypted, and so does what cannot be decrypted.
  const kept = Object.fromEntries(Object.entries(stored).filter(([key]) => isKept(key)))
  const changed = Object.fromEntries(Object.entries(overrides).filter(([key]) => !(key in kept)))
  let next: Record<string, string>
  try {
    next = { ...kept, ...(await broker.passwords.encrypted(changed)) }
  } catch (error) {
    if (!(error instanceof PasswordEncoderError)) throw error
    const resource = `ConfigResource(type=BROKER, name='${name}')`
    return { code: errors.invalidConfig.code, message: `Invalid config value for resource ${resource}: ${error.message}` }
  }
  if (validateOnly) return errors.none
  await broker.stores.configs.set('brokers', entity, next)
  return errors.none
}

/** The overrides after the requested changes, or the error of the first one that is not possible. */
function applied(
  stored: Readonly<Record<string, string>>,
  edits: readonly ConfigEdit[],
  { isList, inherited }: { isList: (key: string) => boolean; inherited: (key: string) => string },
): Record<string, string> | Verdict {
  const overrides = { ...stored }
  for (const { name, operation, value } of edits) {
    if (operation === 'delete') delete overrides[name]
    else if (operation === 'set') overrides[name] = value ?? ''
    else if (!isList(name))
      return { code: errors.invalidConfig.code, message: `Config value ${operation} is not allowed for config key: ${name}` }
    else {
      const items = itemsOf(overrides[name] ?? inherited(name))
      const named = itemsOf(value ?? '')
      overrides[name] = (
        operation === 'append'
          ? [...items, ...named.filter((item) => !items.includes(item))]
          : items.filter((item) => !named.includes(item))
      ).join(',')
    }
  }
  return overrides
}
const itemsOf = (text: string): string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
const textOf = (value: unknown): string =>
  Array.isArray(value) ? value.join(',') : value === null || value === undefined ? '' : String(value)
