/** Looks for the usual mistakes in the configuration of Kafka brokers. */
import { describeConfigs } from '../../kafka/admin/configs.ts'
import type { KafkaClient } from '../../kafka/client/client.ts'
import { hostPort } from '../../text/host-port.ts'
import type { Finding } from './finding.ts'
import { speakerAt } from './port-speaker.ts'

/** Before the first login or TLS handshake: whether the address is one of a plaintext listener. */
export async function checkAddress(address: { host: string; port: number }, isProtected: boolean): Promise<Finding[]> {
  const name = hostPort(address.host, address.port)
  const speaker = await speakerAt(address.host, address.port)
  if (typeof speaker === 'object') {
    return [
      {
        about: name,
        text: `cannot be reached from here: ${speaker.unreachable}`,
        remedy: 'Start the broker there, or correct the address or the firewall',
      },
    ]
  }
  if (speaker === 'tls' && !isProtected)
    return [
      {
        about: name,
        text: 'closes clear-text connections, so it is probably a TLS listener',
        remedy: 'Set security.protocol=SSL or SASL_SSL in the file of --command-config, or use the port of a PLAINTEXT listener',
      },
    ]
  if (speaker === 'other' || speaker === 'silent')
    return [{ about: name, text: 'does not answer as a Kafka broker', remedy: 'Another program may use this port. Check the address' }]
  return []
}

export async function checkBrokers(client: KafkaClient): Promise<Finding[]> {
  const { topics } = await client.retrying('Metadata', () => client.metadata(null))
  const brokers = [...client.brokers.values()]
  const findings: Finding[] = []
  const reachable: number[] = []
  for (const { id, host, port } of brokers) {
    const speaker = await speakerAt(host, port)
    const isLocal = ['localhost', '::1'].includes(host) || host.startsWith('127.')
    if (typeof speaker !== 'object') reachable.push(id)
    if (typeof speaker === 'object')
      findings.push({
        about: `broker ${id}`,
        text: `tells clients to connect to ${hostPort(host, port)}, which cannot be reached from here: ${speaker.unreachable}`,
        remedy: 'Set advertised.listeners to an address that clients can reach',
      })
    else if (isLocal && brokers.length > 1 && new Set(brokers.map((broker) => broker.host)).size > 1)
      findings.push({
        about: `broker ${id}`,
        text: `tells clients to connect to ${hostPort(host, port)}, which is another machine for each client`,
        remedy: 'Set advertised.listeners to an address of the network',
      })
  }
  const tooMany = topics.filter(({ partitions }) => partitions.some(({ replicaNodes }) => replicaNodes.length > brokers.length))
  if (tooMany.length > 0)
    findings.push({
      about: named(tooMany.map(({ name }) => name ?? '?')),
      text: `${tooMany.length === 1 ? 'has' : 'have'} more replicas than there are brokers (${brokers.length})`,
      remedy: 'Start the missing brokers, or reduce the replicas with kafka-reassign-partitions.sh',
    })
  for (const id of reachable) findings.push(...(await checkSettings(client, id, brokers.length)))
  return findings
}

const replicationFactors = ['default.replication.factor', 'offsets.topic.replication.factor', 'transaction.state.log.replication.factor']
async function checkSettings(client: KafkaClient, id: number, brokerCount: number): Promise<Finding[]> {
  const configs = new Map((await describeConfigs(client, { type: 'broker', name: String(id) })).map(({ name, value }) => [name, value]))
  const findings = replicationFactors
    .filter((name) => Number(configs.get(name)) > brokerCount)
    .map((name) => ({
      about: `broker ${id}`,
      text: `has ${name}=${configs.get(name)}, and there ${brokerCount === 1 ? 'is one broker' : `are ${brokerCount} brokers`}: topics cannot be made`,
      remedy: `Set ${name}=${brokerCount} in server.properties, or start more brokers`,
    }))
  const minIsr = Number(configs.get('min.insync.replicas'))
  if (minIsr > Number(configs.get('default.replication.factor')))
    findings.push({
      about: `broker ${id}`,
      text: `has min.insync.replicas=${minIsr}, more than default.replication.factor: producers with acks=all cannot write to new topics`,
      remedy: 'Set min.insync.replicas below the number of replicas',
    })
  if (/^\/tmp(\/|$)/.test(configs.get('log.dirs') ?? configs.get('log.dir') ?? ''))
    findings.push({
      about: `broker ${id}`,
      text: `keeps its data in ${configs.get('log.dirs') ?? configs.get('log.dir')}, which many systems empty at a restart`,
      remedy: 'Set log.dirs to another folder, and move the data there',
    })
  return findings
}
const named = (names: readonly string[]): string =>
  names.length > 3 ? `${names.slice(0, 3).join(', ')} and ${names.length - 3} more` : names.join(', ')
