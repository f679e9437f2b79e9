/** `ottla doctor` looks for the usual mistakes in any Kafka or ZooKeeper, and says what to do. */
import { parseAddresses } from '../../kafka/client/addresses.ts'
import { clientProperties } from '../kafka/client-properties.ts'
import { clusterClient } from '../kafka/cluster-client.ts'
import { tooFewFileDescriptors } from '../../program/file-descriptors.ts'
import { helpText, OptionError, Options, type OptionSpec } from '../tool/options.ts'
import { refuseCommandLine, type Tool, type ToolIo } from '../tool/tool.ts'
import type { Finding } from './finding.ts'
import { checkAddress, checkBrokers } from './kafka-checks.ts'
import { checkRegistrations, checkServers } from './zookeeper-checks.ts'

export const doctorOptions: readonly OptionSpec[] = [
  { name: 'bootstrap-server', takes: 'String', value: 'servers', help: 'Kafka brokers, HOST:PORT[,HOST:PORT...].' },
  { name: 'command-config', takes: 'String', value: 'file', help: 'A properties file with settings of the client: TLS and a login.' },
  { name: 'zookeeper', takes: 'String', value: 'servers', help: 'ZooKeeper servers, HOST:PORT[,HOST:PORT...][/chroot]. Name all of them.' },
  { name: 'help', help: 'Print this.' },
]
const callTimeoutMs = 10_000

export const doctor: Tool = async (argv, io) => {
  try {
    const options = new Options(doctorOptions, argv)
    if (options.has('help')) {
      io.out(`Usage: ottla doctor [OPTION]…\n${helpText(doctorOptions)}`)
      return 0
    }
    if (!options.has('bootstrap-server') && !options.has('zookeeper'))
      throw new OptionError('Name what to examine: --bootstrap-server, --zookeeper or both')
    const few = tooFewFileDescriptors()
    if (few !== undefined) io.out(`On this machine: ${few}\n`)
    const findings = await examine(options, io)
    for (const { about, text, remedy } of findings) io.out(`${about} ${text}.\n  ${remedy}.\n`)
    const mistakes = findings.filter(({ isNote }) => !isNote).length
    io.out(mistakes === 0 ? 'No mistake was found.\n' : `\n${mistakes} to look at.\n`)
    return mistakes === 0 ? 0 : 1
  } catch (error) {
    return refuseCommandLine(error, doctorOptions, io)
  }
}

async function examine(options: Options, io: ToolIo): Promise<Finding[]> {
  const [bootstrap, zookeeper] = [options.value('bootstrap-server'), options.value('zookeeper')]
  const findings: Finding[] = []
  let clusterId: string | null | undefined
  if (bootstrap !== undefined) {
    const properties = clientProperties(options.value('command-config'))
    const isProtected = !['', 'PLAINTEXT'].includes((properties.get('security.protocol') ?? '').toUpperCase())
    const addresses = parseAddresses(bootstrap)
    const wrong = (await Promise.all(addresses.map((address) => checkAddress(address, isProtected)))).flat()
    findings.push(...wrong)
    if (wrong.length < addresses.length) {
      const client = await clusterClient(io, { bootstrapServers: bootstrap, clientId: 'ottla-doctor', properties, callTimeoutMs })
      try {
        findings.push(...(await checkBrokers(client).catch(noAnswer)))
        clusterId = client.clusterId
      } finally {
        await client.close()
      }
    }
  }
  if (zookeeper !== undefined) {
    const servers = parseAddresses(zookeeper.replace(/\/.*$/, '').replace(/(^|,)([^:,\]]+)(?=,|$)/g, '$1$2:2181'))
    const found = await checkServers(io.host, servers)
    findings.push(...found)
    if (found.filter(({ text }) => text.startsWith('does not answer')).length < servers.length)
      findings.push(...(await checkRegistrations(io.host, zookeeper, clusterId).catch(noAnswer)))
  }
  return findings
}
const noAnswer = (error: Error): Finding[] => [
  { about: 'The cluster', text: `did not answer: ${error.message}`, remedy: '`ottla status` shows which servers are there' },
]
