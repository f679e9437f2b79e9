/** `kafka-configs.sh --zookeeper`: configurations that brokers need before they start. */
import type { Host } from '../../host/host.ts'
import { BrokerSettings, isPassword, readBrokerConfig } from '../../kafka/config/broker-settings.ts'
import { defaultEntity, type ConfigChange } from '../../kafka/metadata/config-store.ts'
import { KafkaZooKeeper } from '../../kafka/metadata/zookeeper/kafka-zookeeper.ts'
import { protectedAcl } from '../../kafka/metadata/zookeeper/znode-acls.ts'
import { StoredPasswords } from '../../kafka/security/stored-passwords.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { OptionError } from '../tool/options.ts'

export interface ZooKeeperPlace {
  readonly connect: string
  readonly security: ClientSecurity | undefined
}
interface Change {
  readonly add: ReadonlyMap<string, string>
  readonly remove: readonly string[]
}
const encoderPrefix = 'password.encoder.'

async function connected<T>(host: Host, { connect, security }: ZooKeeperPlace, use: (zookeeper: KafkaZooKeeper) => Promise<T>): Promise<T> {
  const zookeeper = await KafkaZooKeeper.connect(host, {
    connect,
    sessionTimeoutMs: 18_000,
    security,
    // As in Apache's tool, the znodes are protected after a login.
    ...((security?.login || security?.tls?.key) && { aclOf: protectedAcl }),
  })
  try {
    return await use(zookeeper)
  } finally {
    await zookeeper.close()
  }
}

/** `added` runs when the connection stands, and may still refuse the change. */
export function changeInZooKeeper(
  host: Host,
  at: ZooKeeperPlace,
  { type, entity }: ConfigChange,
  remove: readonly string[],
  added: (zookeeper: KafkaZooKeeper) => Readonly<Record<string, string>> | Promise<Readonly<Record<string, string>>>,
): Promise<void> {
  return connected(host, at, async (zookeeper) => {
    await zookeeper.makePersistentPaths()
    const add = await added(zookeeper)
    const config = { ...(await zookeeper.entityConfig(type, entity)) }
    const absent = remove.filter((key) => config[key] === undefined)
    if (absent.length > 0) throw new OptionError(`Invalid config(s): ${absent.join(',')}`)
    for (const key of remove) delete config[key]
    await zookeeper.setEntityConfig(type, entity, { ...config, ...add }, { mayBeDown: true })
    await zookeeper.notifyConfigChange({ type, entity })
  })
}

/** Changes the dynamic configuration of a broker that does not run, or the defaults of all brokers if none runs. */
export async function alterBrokerInZooKeeper(host: Host, at: ZooKeeperPlace, name: string, { add, remove }: Change): Promise<void> {
  const isOfEncoder = ([key]: readonly [string, string]): boolean => key.startsWith(encoderPrefix)
  const encoding = [...add].filter(isOfEncoder)
  const configs = [...add].filter((entry) => !isOfEncoder(entry))
  const entity = name === '' ? defaultEntity : name
  await changeInZooKeeper(host, at, { type: 'brokers', entity }, remove, async (zookeeper) => {
    await refuseIfRunning(zookeeper, name, 'update')
    const [refusal] = new BrokerSettings(new Map()).checkStored(name === '' ? 'clusterDefault' : 'broker', configs)
    if (refusal) throw new OptionError(refusal.message)
    const passwords = configs.map(([key]) => key).filter(isPassword)
    if (passwords.length > 0 && !add.has('password.encoder.secret'))
      throw new OptionError(
        `requirement failed: password.encoder.secret must be specified to update Set(${passwords.join(', ')}). Other password encoder configs like cipher algorithm and iterations may also be specified to override the default encoding parameters. Password encoder configs will not be persisted in ZooKeeper.`,
      )
    const { settings } = readBrokerConfig([['zookeeper.connect', at.connect], ...encoding].map(([key, value]) => ({ key, value })))
    return new StoredPasswords(host.random, settings.values).encrypted(Object.fromEntries(configs))
  })
}

/** The stored entries. Passwords are only named. */
export function brokerConfigInZooKeeper(host: Host, at: ZooKeeperPlace, name: string): Promise<[string, string][]> {
  return connected(host, at, async (zookeeper) => {
    await refuseIfRunning(zookeeper, name, 'describe')
    const stored = await zookeeper.entityConfig('brokers', name === '' ? defaultEntity : name)
    return Object.entries(stored).map(([key, value]) => [key, isPassword(key) ? '[hidden]' : value])
  })
}

async function refuseIfRunning(zookeeper: KafkaZooKeeper, name: string, action: 'update' | 'describe'): Promise<void> {
  const running = await zookeeper.brokerIds()
  const who = name === '' ? running.length > 0 && `${running.length} brokers are` : running.includes(Number(name)) && `broker ${name} is`
  if (who)
    throw new OptionError(
      `requirement failed: --bootstrap-server option must be specified to ${action} brokers - ${who} running. Broker configuration operations using ZooKeeper are only supported if the affected broker(s) are not running.`,
    )
}
