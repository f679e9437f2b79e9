/**
 * `trial.js kafka|zookeeper CONFIG [--override key=value]…` does the part of a server's start that needs neither its ports nor its data: it
 * reads the configuration, JAAS files and key stores. It ends with 1 and the reason if the server would refuse them.
 */
import { accessSync, constants, existsSync } from 'node:fs'
import { silentLogger } from '../../host/logger.ts'
import { nodeHost, nodeSources } from '../../host/node.ts'
import { checkStart } from '../../kafka/broker/broker.ts'
import { readBrokerConfig } from '../../kafka/config/broker-settings.ts'
import { ZooKeeperServer } from '../../zookeeper/server/server.ts'
import { checkTokenUrls, kafkaEnvironmentNotice, loginFileIn } from '../../program/kafka-environment.ts'
import { parseKafkaServerOptions } from '../kafka/kafka-server-options.ts'
import { withDefaultStores } from '../tool/default-stores.ts'
import { fail } from '../tool/failure.ts'
import { brokerFlags, propertiesOfFlags } from '../../program/jvm-variables.ts'
import { UsageError } from '../../program/usage-error.ts'
import { readServerConfig } from '../zookeeper/zookeeper-config-file.ts'

const host = nodeHost({ logger: silentLogger })

/** Each returns the folders of the data. */
async function tryBroker(args: readonly string[]): Promise<string[]> {
  const options = parseKafkaServerOptions(args)
  if (options.kind !== 'start') throw new UsageError(`${args.join(' ')} starts no broker`)
  const { settings } = readBrokerConfig(options.entries, nodeSources())
  checkTokenUrls(process.env, settings.staticTexts)
  kafkaEnvironmentNotice(process.env)
  await checkStart(withDefaultStores(host, brokerFlags()), settings, {
    loginFile: loginFileIn(process.env),
    zooKeeperProperties: propertiesOfFlags(brokerFlags()),
  })
  return (settings.values['log.dirs'] || settings.values['log.dir']).split(',').map((folder) => folder.trim())
}
async function tryZooKeeper([file]: readonly string[]): Promise<string[]> {
  const { config } = readServerConfig(file, process.env)
  // The server opens its store after everything else is checked. With `reconfigEnabled` it would write a copy of zoo.cfg before.
  await new Promise<void>((checked, refused) => {
    const openStore = (): Promise<never> => new Promise(() => checked())
    ZooKeeperServer.start(host, { ...config, reconfigEnabled: false }, { openStore }).catch(refused)
  })
  return [config.store.dataDir, config.store.dataLogDir ?? config.store.dataDir]
}

async function main([name, ...args]: readonly string[]): Promise<void> {
  const folders = await (name === 'kafka' ? tryBroker(args) : tryZooKeeper(args))
  for (const folder of folders) if (existsSync(folder)) accessSync(folder, constants.W_OK)
  process.exit(0)
}
await main(process.argv.slice(2)).catch((error: unknown) => fail(error, { portOption: 'its settings', folderOption: 'its settings' }))
