/** `ottla status` shows the servers of a cluster, their partitions and its problems. */
import { join, resolve } from 'node:path'
import { inspectCluster, type ClusterAddresses } from '../../kafka/admin/cluster-inspection.ts'
import { problemsOf } from '../../kafka/admin/cluster-status.ts'
import { OptionError, Options } from '../tool/options.ts'
import { refuseCommandLine, type Tool } from '../tool/tool.ts'
import { statusOptions } from './status-options.ts'
import { statusText } from './status-text.ts'
import { bootstrapServers, zookeeperConnect } from '../../local/layout.ts'
import { clientFileIn, zookeeperLoginsIn } from '../../local/security-files.ts'
import { readRecord } from '../../local/record.ts'
import { clientProperties, securityOf } from '../kafka/client-properties.ts'
import { zooKeeperLogin, zooKeeperSecurity } from '../../program/zookeeper-security.ts'

const defaults = { bootstrap: 'localhost:9092', zookeeper: '127.0.0.1:2181', brokerIds: [], withoutBrokers: false }

export const status: Tool = async (argv, io) => {
  let options: Options
  let where: ClusterAddresses
  try {
    options = new Options(statusOptions, argv)
    options.refuse('data-dir', ['bootstrap-server', 'zookeeper'])
    const { clientFile, zookeeperLogins, ...addresses } = whereOf(options)
    where = {
      ...addresses,
      security: securityOf(clientProperties(options.value('command-config') ?? clientFile), io.host),
      zookeeperSecurity: zookeeperLogins === undefined ? zooKeeperSecurity(io.host) : zooKeeperLogin(io.host, zookeeperLogins),
    }
  } catch (error) {
    return refuseCommandLine(error, statusOptions, io)
  }
  const found = await inspectCluster(io.host, where, options.number('timeout')!)
  const problems = problemsOf(found)
  io.out(
    options.has('json')
      ? `${JSON.stringify({ ok: problems.length === 0, problems, ...found }, undefined, 2)}\n`
      : statusText(found, problems),
  )
  return problems.length === 0 ? 0 : 1
}

/**
 * The servers that the options name, or those of the last `ottla up` in the folder. `clientFile` and
 * `zookeeperLogins` have the logins that `ottla up --secure` made.
 */
export function whereOf(options: Options): ClusterAddresses & { clientFile?: string | undefined; zookeeperLogins?: string | undefined } {
  if (options.has('bootstrap-server') || options.has('zookeeper'))
    return { bootstrap: options.value('bootstrap-server'), zookeeper: options.value('zookeeper'), brokerIds: [], withoutBrokers: false }
  const dataDir = resolve(options.value('data-dir')!)
  const record = readRecord(dataDir)
  if (record) {
    const clientFile = clientFileIn(dataDir)
    const listen = record.host === 'localhost' || clientFile !== undefined ? '' : record.host
    return {
      bootstrap: bootstrapServers(record) || undefined,
      zookeeper: zookeeperConnect(record, listen),
      brokerIds: record.brokers.map(({ id }) => id),
      withoutBrokers: record.brokers.length === 0,
      clientFile,
      zookeeperLogins: zookeeperLoginsIn(dataDir),
    }
  }
  if (options.has('data-dir'))
    throw new OptionError(
      `${join(dataDir, 'ottla.json')} is not there: no ottla up has run on this folder. Name the one it ran on, or --bootstrap-server or --zookeeper`,
    )
  return defaults
}
