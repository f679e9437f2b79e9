/** The message that `ottla up` prints when all servers listen. */
import { relative } from 'node:path'
import { quoted } from '../../program/typed-command.ts'
import type { StartedCluster, StartedSearch, StartedSingle } from '../../local/started.ts'
import type { Exposure } from '../../local/exposure.ts'
import type { Protection } from '../../local/security-files.ts'
import { bootstrapServers as serversOf, zookeeperConnect as connectOf } from '../../local/layout.ts'

interface Program {
  version: string
  /** Returns the command for a script of `bin/`. */
  command(name: string): string
  seconds: number
}

const onLoopback: Exposure = { note: () => '', metricsPort: undefined, warning: '' }

export function readyMessage({
  version,
  bootstrapServers,
  zookeeperConnect,
  search,
  console,
  logs,
  protection,
  exposure = onLoopback,
  dataDir,
  advertised,
  command,
  seconds,
}: Program & StartedSingle): string {
  const kafka = `--bootstrap-server ${bootstrapServers}`
  const login = loginOption(protection)
  return `Ottla ${version} is ready after ${seconds.toFixed(2)} s.

  Kafka      ${bootstrapServers}${exposure.note('Kafka')}${advertised === undefined ? '' : `   (clients connect to ${advertised})`}
  ZooKeeper  ${zookeeperConnect}${exposure.note('ZooKeeper')}
${optionalRows({ search, console, logs, exposure })}  Data       ${dataDir}
${loginRow(protection)}${exposure.warning}
To try it, in another terminal:

  ${command('kafka-topics.sh')} ${kafka}${login('command')} --create --topic hello
  echo 'Hello, world' | ${command('kafka-console-producer.sh')} ${kafka}${login('producer')} --topic hello
  ${command('kafka-console-consumer.sh')} ${kafka}${login('consumer')} --topic hello --from-beginning --max-messages 1
${logs === undefined ? '' : `  ${searchCommand(search, command)}\n`}${protection ? sameWithApache : ''}
Ctrl-C stops everything cleanly.
`
}

const sameWithApache = "\nApache's tools take the same options.\n"
/** The option with the login, as each tool calls it. */
function loginOption(protection: Protection | undefined): (tool: 'command' | 'producer' | 'consumer') => string {
  if (!protection) return () => ''
  const fromHere = relative(process.cwd(), protection.clientFile)
  const file = quoted(fromHere.startsWith('..') ? protection.clientFile : fromHere)
  return (tool) => (tool === 'command' ? ` --command-config ${file}` : ` --${tool}.config ${file}`)
}
const loginRow = (protection: Protection | undefined): string =>
  protection
    ? `  Login      ${protection.administrator.name}, with the password in ${protection.clientFile}\n${protection.notice ? `\n${protection.notice}\n` : ''}`
    : ''

/** Optional parts. */
const optionalRows = ({ search, console, logs, exposure }: Pick<StartedCluster, 'search' | 'console' | 'logs' | 'exposure'>): string =>
  Object.entries({
    Search: search && search + exposure.note('Search'),
    Searchable: logs,
    Console: console && console + exposure.note('Console'),
    Metrics: exposure.metricsPort && `port ${exposure.metricsPort}${exposure.note('Metrics')}`,
  })
    .map(([name, value]) => (value === undefined ? '' : `  ${name.padEnd(10)} ${value}\n`))
    .join('')
function searchCommand(search: string | undefined, command: Program['command']): string {
  return `${command('ottla')} search error --last 1h${search === 'http://127.0.0.1:9200' ? '' : ` --url ${search}`}`
}

/** The text for a cluster of several processes. */
export function clusterReadyMessage({
  version,
  record,
  search,
  console,
  logs,
  listen,
  protection,
  exposure,
  dataDir,
  advertised,
  command,
  seconds,
  processId,
  restart,
}: Program & StartedCluster): string {
  const { brokers, coordinators } = record
  const connect = connectOf(record, listen)
  const servers = serversOf(record)
  const rows = [
    ...coordinators.map(({ id, port, quorum, election }) => [
      `zookeeper-${id}`,
      `port ${port}${quorum === 0 ? '' : `, among themselves ${quorum} and ${election}`}`,
      processId(`zookeeper-${id}`),
    ]),
    ...brokers.map(({ id, port }) => [`broker-${id}`, `port ${port}`, processId(`broker-${id}`)]),
  ]
  const widths = [0, 1].map((column) => Math.max(...rows.map((row) => String(row[column]).length)))
  const processes = rows.map(
    ([name, ports, id]) => `  ${String(name).padEnd(widths[0])}  ${String(ports).padEnd(widths[1])}  process ${id}`,
  )
  const kafka = `--bootstrap-server ${servers}`
  const login = loginOption(protection)
  const toTry =
    brokers.length === 0
      ? [`${command('zkCli.sh')} -server ${connect} ls /`]
      : [
          `${command('kafka-topics.sh')} ${kafka}${login('command')} --create --topic hello --partitions 3 --replication-factor ${Math.min(3, brokers.length)}`,
          `echo 'Hello, world' | ${command('kafka-console-producer.sh')} ${kafka}${login('producer')} --topic hello`,
          `${command('kafka-console-consumer.sh')} ${kafka}${login('consumer')} --topic hello --from-beginning --max-messages 1`,
          `${command('ottla')} status --data-dir ${quoted(dataDir)}`,
          ...(logs === undefined ? [] : [searchCommand(search, command)]),
        ]
  return `Ottla ${version} is ready after ${seconds.toFixed(2)} s.

${brokers.length === 0 ? '' : `  Kafka      ${servers}${exposure.note('Kafka')}${advertised === undefined ? '' : `   (clients connect to ${advertised})`}\n`}  ZooKeeper  ${connect}${exposure.note('ZooKeeper')}
${optionalRows({ search, console, logs, exposure })}  Data       ${dataDir}
  Logs       ${dataDir}/logs
${loginRow(protection)}${exposure.warning}
${processes.join('\n')}

To try it, in another terminal:

${toTry.map((line) => `  ${line}`).join('\n')}
${protection ? sameWithApache : ''}
${restart ? 'A process that ends is started again. ' : ''}Ctrl-C stops ${brokers.length === 0 ? 'all' : 'all, the brokers first'}.
`
}

/** The text for a search server alone. */
export function searchReadyMessage({ version, seconds, url, folder, exposure }: Program & StartedSearch): string {
  return `Ottla ${version} is ready after ${seconds.toFixed(2)} s.

  Search     ${url}${exposure.note('Search')}
  Data       ${folder}
${exposure.warning}
To try it, in another terminal:

  curl -H 'content-type: application/json' ${url}/hello/_doc -d '{"message": "Hello, world"}'
  curl '${url}/hello/_search?q=world&pretty'

Ctrl-C stops it cleanly.
`
}
