/** Plans the steps from the state of the hosts to the wanted one. Pure. */
import { parseProperties } from '../text/properties.ts'
import { serviceTitles, stampName, type Service, type ServiceName } from './services.ts'

/** A service as the host should have it, and as it is. */
interface ServiceState {
  readonly wanted: Service
  /** The texts of its files on the host, by path. */
  readonly files: Readonly<Record<string, string>>
  /** What the running server was started with. Undefined if it does not run. */
  readonly running: string | undefined
  /** The others see it serve. A server that runs and does not serve may need the new files for that. */
  readonly serves: boolean
  /** It holds data of the cluster, so it may take part in an election. */
  readonly hasData: boolean
  readonly startsOnBoot: boolean
  /** A server of Apache has run here, or still does. */
  readonly original: 'running' | 'replaced' | undefined
  /** The ZooKeeper leader or the controller, which restarts last, so that its role moves once. */
  readonly leads: boolean
}
export interface HostState {
  readonly name: string
  readonly hasRelease: boolean
  readonly services: readonly ServiceState[]
  /** Services that are there, and those of them that should not be. */
  readonly present: readonly ServiceName[]
  readonly unwanted: readonly ServiceName[]
}

interface ServiceStep {
  readonly host: string
  readonly service: ServiceName
}
export type Step =
  | { readonly kind: 'copy'; readonly host: string }
  /** Gives the replicas of a broker to the others. */
  | { readonly kind: 'drain'; readonly host: string }
  /** Writes the files of a service whose server need not restart. */
  | ({ readonly kind: 'write'; readonly why: string } & ServiceStep)
  | ({ readonly kind: 'start' } & ServiceStep)
  /** `others` are in sync before the server may stop. Without `why`, its files stay as they are. */
  | ({ readonly kind: 'restart'; readonly why: string | undefined; readonly others: readonly string[] } & ServiceStep)
  /** Ottla's server takes the place of Apache's, or gives it back. */
  | ({ readonly kind: 'replace' | 'restore'; readonly others: readonly string[] } & ServiceStep)
  /** Stops a server for good and removes its service. Its data stays. */
  | ({ readonly kind: 'retire' } & ServiceStep)
  /** Waits until the servers of these hosts are there and in sync. */
  | { readonly kind: 'wait'; readonly service: ServiceName; readonly hosts: readonly string[] }

export function planSteps(hosts: readonly HostState[]): Step[] {
  const leaving = (service: ServiceName) => hosts.filter(({ unwanted }) => unwanted.includes(service))
  return [
    ...copies(hosts),
    ...leaving('kafka').flatMap((host): Step[] => [{ kind: 'drain', host: host.name }, retire(host, 'kafka')]),
    ...leaving('zookeeper').map((host) => retire(host, 'zookeeper')),
    ...zookeeperSteps(statesOf(hosts, 'zookeeper')),
    ...rollingSteps(statesOf(hosts, 'kafka')),
  ]
}
/** Exchanges servers one at a time on the same data: those of Apache for Ottla's, or back. ZooKeeper goes first, as for an upgrade. */
export function planExchange(hosts: readonly HostState[], kind: 'replace' | 'restore'): Step[] {
  const exchanged = (service: ServiceName): Step[] => {
    const all = statesOf(hosts, service)
    const some = all.filter(({ state }) => state.original === (kind === 'replace' ? 'running' : 'replaced'))
    return oneByOne(some, all, (each, others) => ({ kind, ...stepAt(each), others }))
  }
  return [...(kind === 'replace' ? copies(hosts) : []), ...exchanged('zookeeper'), ...exchanged('kafka')]
}
/** Stops everything, the brokers first, because they end their sessions at ZooKeeper. */
export function planRemoval(hosts: readonly HostState[]): Step[] {
  return (['kafka', 'zookeeper'] as const).flatMap((service) =>
    hosts.filter(({ present }) => present.includes(service)).map((host) => retire(host, service)),
  )
}
/** Why the cluster would lose what only ZooKeeper knows: topics, settings, ACLs. */
export function ensembleFault(hosts: readonly HostState[]): string | undefined {
  const [zookeepers, brokers] = [statesOf(hosts, 'zookeeper'), statesOf(hosts, 'kafka')]
  if (zookeepers.every(({ state }) => !state.hasData && !state.serves) && brokers.some(({ state }) => state.hasData))
    return "The brokers have data, and no host has that of ZooKeeper, which knows their topics. Bring back the host that ran it. To start anew, empty the folders of the brokers' data"
  const going = hosts.filter(({ unwanted }) => unwanted.includes('zookeeper')).length
  const staying = hosts.filter(({ present, unwanted }) => present.includes('zookeeper') && !unwanted.includes('zookeeper')).length
  const size = going + staying
  // A write is on a majority of the servers.
  if (going > 0 && zookeepers.some(({ state }) => state.original !== undefined))
    return 'The members of the ensemble are in the zoo.cfg of Apache, which stays as it is. Remove the server there by hand, or `ottla deploy restore` first'
  if (going === 0 || Math.floor(size / 2) + 1 + staying > size) return undefined
  return `${going} of ${size} ZooKeeper servers would go, and the others may lack data. Let fewer go at a time, or write \`zookeeper: yes\` to other hosts and deploy that first`
}
/** All servers of a service restart as they are installed. */
export function planRestart(hosts: readonly HostState[], service: ServiceName): Step[] {
  const all = statesOf(hosts, service)
  return restarts(all, all, () => undefined)
}

const retire = ({ name }: HostState, service: ServiceName): Step => ({ kind: 'retire', host: name, service })
const copies = (hosts: readonly HostState[]): Step[] =>
  hosts.filter(({ hasRelease, services }) => !hasRelease && services.length > 0).map(({ name }) => ({ kind: 'copy', host: name }))

interface HostedState {
  readonly host: string
  readonly state: ServiceState
}
const statesOf = (hosts: readonly HostState[], service: ServiceName): HostedState[] =>
  hosts.flatMap(({ name, services }) => services.filter(({ wanted }) => wanted.name === service).map((state) => ({ host: name, state })))
const isDown = ({ state: { running, serves, wanted } }: HostedState): boolean =>
  running === undefined || (!serves && running !== wanted.fingerprint)
const stepAt = ({ host, state }: HostedState): ServiceStep => ({ host, service: state.wanted.name })
const waitFor = (all: readonly HostedState[]): Step[] =>
  all.length === 0 ? [] : [{ kind: 'wait', service: all[0].state.wanted.name, hosts: all.map(({ host }) => host) }]

/**
 * Stopped servers start first and together, because they take nothing away from the cluster and may be what it waits for. Running ones
 * restart one at a time, and each is in sync again before the next.
 */
function rollingSteps(all: readonly HostedState[]): Step[] {
  const stopped = all.filter(isDown)
  return [
    ...stopped.map((each): Step => ({ kind: 'start', ...stepAt(each) })),
    ...(stopped.length > 0 ? waitFor(all) : []),
    ...changes(
      all.filter((each) => !isDown(each)),
      all,
    ),
  ]
}
function changes(running: readonly HostedState[], all: readonly HostedState[]): Step[] {
  const why = ({ state }: HostedState): string => differences(state).join(', ')
  const stale = running.filter(({ state }) => state.running !== state.wanted.fingerprint)
  return [
    ...running
      .filter((each) => !stale.includes(each) && why(each) !== '')
      .map((each): Step => ({ kind: 'write', ...stepAt(each), why: why(each) })),
    ...restarts(stale, all, (each) => why(each) || 'its files changed since it started'),
  ]
}
function restarts(some: readonly HostedState[], all: readonly HostedState[], why: (each: HostedState) => string | undefined): Step[] {
  return oneByOne(some, all, (each, others) => ({ kind: 'restart', ...stepAt(each), why: why(each), others }))
}
/** The leader last. */
function oneByOne(
  some: readonly HostedState[],
  all: readonly HostedState[],
  step: (each: HostedState, others: readonly string[]) => Step,
): Step[] {
  return [...some]
    .sort((one, other) => Number(one.state.leads) - Number(other.state.leads))
    .flatMap((each) => [
      step(
        each,
        all.filter((other) => other !== each).map(({ host }) => host),
      ),
      ...waitFor(all),
    ])
}

/**
 * Empty servers could elect a leader among themselves, and the ensemble would lose its data. So those with data go first, and the others
 * join one at a time. While fewer than a majority run, all of them are needed for an election, also those with data.
 */
function zookeeperSteps(all: readonly HostedState[]): Step[] {
  const holders = all.filter(({ state }) => state.hasData || state.serves)
  const others = all.filter((each) => !holders.includes(each))
  if (holders.length === 0 || others.length === 0) return rollingSteps(all)
  const majority = Math.floor(all.length / 2) + 1
  const steps = rollingSteps(holders).filter(({ kind }) => kind !== 'wait' || holders.length >= majority)
  for (const [index, each] of others.entries()) {
    const running = [...holders, ...others.slice(0, index + 1)]
    steps.push({ kind: 'start', ...stepAt(each) }, ...(running.length >= majority ? waitFor(running) : []))
  }
  return steps
}

/** What differs, without values: they may be secret. */
function differences({ wanted, files, startsOnBoot }: ServiceState): string[] {
  const found = wanted.files.flatMap(({ path, text }) => {
    const present = files[path]
    if (present === text) return []
    // The fingerprint of the configuration says nothing new.
    if (present !== undefined && withoutStamp(present) === withoutStamp(text)) return []
    const name = path.split('/').at(-1)!
    if (present === undefined) return [`${name} is missing`]
    if (!/\.(?:properties|cfg)$/.test(path)) {
      const [before, after] = [present, text].map((each) => /\/releases\/([^/\s]+)\//.exec(each)?.[1])
      return before !== undefined && after !== undefined && before !== after ? [`Ottla ${after} replaces ${before}`] : [`${name} changes`]
    }
    const keys = changedKeys(present, text)
    return [
      keys.length === 0
        ? `${name} was edited`
        : `${keys.slice(0, 5).join(', ')}${keys.length > 5 ? ` and ${keys.length - 5} more` : ''} in ${name}`,
    ]
  })
  return startsOnBoot ? found : [...found, 'it does not start on boot']
}
const withoutStamp = (text: string): string => text.replaceAll(new RegExp(`${stampName}=\\w+:[0-9a-f]+`, 'g'), '')
function changedKeys(before: string, after: string): string[] {
  const [old, wanted] = [before, after].map((text) => new Map(parseProperties(text).map(({ key, value }) => [key, value])))
  return [...new Set([...old.keys(), ...wanted.keys()])].filter((key) => old.get(key) !== wanted.get(key))
}

export function stepText(step: Step): string {
  if (step.kind === 'copy') return `${step.host}: copy Ottla`
  if (step.kind === 'drain') return `${step.host}: move its partitions to the other brokers`
  const title = serviceTitles[step.service]
  switch (step.kind) {
    case 'start':
      return `${step.host}: install and start ${title}`
    case 'restart':
      return `${step.host}: restart ${title}${step.why === undefined ? '' : ` (${step.why})`}`
    case 'write':
      return `${step.host}: write the files of ${title} (${step.why})`
    case 'replace':
      return `${step.host}: replace Apache ${title} by Ottla, on the same data`
    case 'restore':
      return `${step.host}: replace Ottla by Apache ${title}, on the same data`
    case 'retire':
      return `${step.host}: stop ${title} and remove its service; its data stays`
    case 'wait':
      return step.service === 'zookeeper'
        ? `wait until ZooKeeper serves on ${step.hosts.join(', ')}`
        : 'wait until all brokers are there and all replicas in sync'
    default:
      return step satisfies never
  }
}
