/** Which servers of `ottla up` other machines can reach, for the message after the start. */
import { isEveryInterface, isLoopback } from '../host/addresses.ts'
import { nodeNetwork } from '../host/node-network.ts'
import type { UpOptions } from './options.ts'

type Part = 'Kafka' | 'ZooKeeper' | 'Search' | 'Console' | 'Metrics'
/** A socket of a part that runs. `address` is what it listens on: a name, an address, or '' for every interface. */
interface Listening {
  readonly part: Part
  readonly address: string | undefined
  readonly hasLogin: boolean
}
export interface Exposure {
  /** What follows the address of a part. That address is the one for clients on this machine. */
  note(part: Part): string
  /** The first port of the brokers' metrics, if they have any. */
  readonly metricsPort: string | undefined
  /** One line after an empty one. Empty if strangers reach nothing. */
  readonly warning: string
}

const names: Readonly<Record<Part, string>> = {
  Kafka: 'Kafka',
  ZooKeeper: 'ZooKeeper',
  Search: 'the search server',
  Console: 'the console',
  Metrics: 'the metrics',
}

const overridden = ({ overrides }: UpOptions, name: string): string | undefined => overrides.findLast(({ key }) => key === name)?.value

/** Whether a listener of the broker demands SASL or a certificate. */
export function needsLogin(options: UpOptions, listener: string): boolean {
  const pairs = (overridden(options, 'listener.security.protocol.map') ?? '').toUpperCase().split(',')
  const protocol = pairs.map((pair) => pair.split(':').map((part) => part.trim())).find(([name]) => name === listener)?.[1] ?? listener
  const clientAuth =
    overridden(options, `listener.name.${listener.toLowerCase()}.ssl.client.auth`) ?? overridden(options, 'ssl.client.auth')
  return protocol.startsWith('SASL_') || (protocol === 'SSL' && clientAuth === 'required')
}

/** A socket without an address does not exist. */
export async function exposureOf(options: UpOptions, given: readonly Listening[]): Promise<Exposure> {
  const hasBroker = given.some(({ part, address }) => part === 'Kafka' && address !== undefined)
  const metricsPort = hasBroker ? overridden(options, 'metrics.port') : undefined
  const sockets = given.filter(({ address }) => address !== undefined)
  const everywhere = new Set(sockets.filter(({ address }) => isEveryInterface(address!)).map(({ part }) => part))
  if (metricsPort !== undefined) everywhere.add('Metrics')
  const open = new Set<string>()
  for (const { part, address, hasLogin } of sockets) if (!hasLogin && (await isPublic(address!))) open.add(names[part])
  const list = [...open].join(', ').replace(/, (?!.*,)/, ' and ')
  // The search server has no logins.
  const other = options.searchPort === undefined ? 'with --secure' : 'close the ports with a firewall'
  return {
    note: (part) => (everywhere.has(part) ? '   (listens on every interface)' : ''),
    metricsPort,
    warning:
      open.size === 0
        ? ''
        : `\nWarning: other machines can connect to ${list} without a login. Start with --host 127.0.0.1, or ${other}.\n`,
  }
}
async function isPublic(address: string): Promise<boolean> {
  if (isEveryInterface(address)) return true
  return !isLoopback(address) && !(await nodeNetwork.resolve(address).catch(() => [address])).every(isLoopback)
}
