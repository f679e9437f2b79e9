/** Looks for the usual mistakes in the configuration of ZooKeeper servers, and for differences between them and the brokers. */
import type { Host } from '../../host/host.ts'
import { connectZooKeeper } from '../../kafka/admin/brokers-in-zookeeper.ts'
import { hostPort } from '../../text/host-port.ts'
import { askWord, whyNoAnswer } from '../../zookeeper/client/four-letter-word.ts'
import type { Finding } from './finding.ts'
import { zooKeeperSecurity } from '../../program/zookeeper-security.ts'

interface ServerAddress {
  readonly host: string
  readonly port: number
}
/** A larger difference between two clocks is reported. */
const clockMsMax = 5_000
const fileDescriptorsMin = 4_096

const field = (answer: string, name: string): string | undefined => new RegExp(`^${name}[=\\t](.*)$`, 'm').exec(answer)?.[1].trim()

export async function checkServers(host: Host, servers: readonly ServerAddress[]): Promise<Finding[]> {
  const findings: Finding[] = []
  const ids = new Map<string, string[]>()
  const members = new Map<string, string[]>()
  for (const server of servers) {
    const about = `ZooKeeper server ${hostPort(server.host, server.port)}`
    let conf: string
    try {
      conf = await askWord(host, server.host, server.port, 'conf')
    } catch (error) {
      findings.push({
        about,
        text: `does not answer: ${whyNoAnswer(error as NodeJS.ErrnoException, server.host, server.port)}`,
        remedy: 'Start it, or correct the address',
      })
      continue
    }
    if (/not in the whitelist/.test(conf)) {
      if (servers.length > 1)
        findings.push({
          about,
          text: 'refuses the word conf, so its id and its server.N lines were not compared',
          remedy: 'Add 4lw.commands.whitelist=conf,srvr,mntr to zoo.cfg to change that',
          isNote: true,
        })
      continue
    }
    const id = field(conf, 'serverId')
    if (id !== undefined && servers.length > 1) ids.set(id, [...(ids.get(id) ?? []), hostPort(server.host, server.port)])
    const lines = (conf.match(/^server\.\d+=.*$/gm) ?? []).map((line) => line.replace(/;.*$/, '').trim()).sort()
    if (lines.length > 0) members.set(lines.join('\n'), [...(members.get(lines.join('\n')) ?? []), hostPort(server.host, server.port)])
    const limit = Number(field(await askWord(host, server.host, server.port, 'mntr').catch(() => ''), 'zk_max_file_descriptor_count'))
    if (limit > 0 && limit < fileDescriptorsMin)
      findings.push({
        about,
        text: `may open only ${limit} files, and each client needs one`,
        remedy: 'Raise the limit with ulimit -n, or LimitNOFILE in the service',
      })
  }
  for (const [id, addresses] of ids)
    if (addresses.length > 1)
      findings.push({
        about: `ZooKeeper servers ${addresses.join(' and ')}`,
        text: `both have the id ${id}`,
        remedy: 'Write another number into the file myid of one of them, as in its server.N line',
      })
  if (members.size > 1)
    findings.push({
      about: `ZooKeeper servers ${[...members.values()].map(([address]) => address).join(' and ')}`,
      text: 'have different server.N lines',
      remedy: 'Give all of them the same lines in zoo.cfg',
    })
  return findings
}

/** Compares the brokers' registrations with ZooKeeper: the id of the cluster, and the clocks. */
export async function checkRegistrations(host: Host, connect: string, clusterId: string | null | undefined): Promise<Finding[]> {
  const zookeeper = await connectZooKeeper(host, connect, { connectTimeoutMs: 5_000, security: zooKeeperSecurity(host) })
  try {
    const findings: Finding[] = []
    if (!(await zookeeper.exists('/brokers/ids'))) return findings
    const stored = (await zookeeper.exists('/cluster/id'))
      ? (JSON.parse((await zookeeper.getData('/cluster/id')).data?.toString() ?? '{}') as { id?: string }).id
      : undefined
    if (clusterId && stored !== undefined && stored !== clusterId)
      findings.push({
        about: 'The brokers',
        text: `belong to the cluster ${clusterId}, and ZooKeeper at ${connect} to ${stored}`,
        remedy: 'Name the ZooKeeper servers of this cluster, or its chroot',
      })
    for (const id of (await zookeeper.getChildren('/brokers/ids')).children) {
      const { data, stat } = await zookeeper.getData(`/brokers/ids/${id}`)
      const { timestamp } = JSON.parse(data?.toString() ?? '{}') as { timestamp?: string }
      const apart = Math.abs(Number(timestamp) - Number(stat.ctime))
      if (apart > clockMsMax)
        findings.push({
          about: `broker ${id}`,
          text: `had a clock that was ${Math.round(apart / 1000)} s away from ZooKeeper's when it started`,
          remedy: 'Run a time service such as chrony on all machines',
        })
    }
    return findings
  } finally {
    await zookeeper.close()
  }
}
