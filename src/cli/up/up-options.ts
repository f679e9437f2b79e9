/** The options of `ottla up`, as a table for parsing, help and suggestions. */
import { nearest } from '../../text/near.ts'
import type { UpOptions } from '../../local/options.ts'
import { readOverride } from '../../program/properties.ts'
import { UsageError } from '../../program/usage-error.ts'

interface Option {
  /** The value in the help. Undefined for a switch. */
  value?: string
  about: string
  set(options: UpOptions, value: string): void
}

export const upOptions: Readonly<Record<string, Option>> = {
  '--data-dir': {
    value: 'DIR',
    about: 'folder for everything that is kept (default: ./data)',
    set: (options, value) => (options.dataDir = value),
  },
  '--kafka-port': {
    value: 'N',
    about: 'port of the broker (default: 9092; 0: any free port)',
    set: (options, value) => (options.kafkaPort = port('--kafka-port', value)),
  },
  '--zookeeper-port': {
    value: 'N',
    about: 'port of ZooKeeper (default: 2181; 0: any free port)',
    set: (options, value) => (options.zookeeperPort = port('--zookeeper-port', value)),
  },
  '--host': { value: 'ADDRESS', about: 'address to listen on (default: every interface)', set: (options, value) => (options.host = value) },
  '--advertise': {
    value: 'HOST:PORT',
    about: 'address that clients connect to when a proxy or container maps ports (default: the one they came to)',
    set: (options, value) => (options.advertise = address(value)),
  },
  '--override': {
    value: 'KEY=VALUE',
    about: 'a broker configuration, as in server.properties; may be repeated',
    set: (options, value) => options.overrides.push(readOverride(value)),
  },
  '--brokers': {
    value: 'N',
    about: 'so many brokers, as supervised processes with ports from --kafka-port on (default: 1; 0 with --zookeepers alone)',
    set: (options, value) => (options.brokers = count('--brokers', value, 0)),
  },
  '--zookeepers': {
    value: 'N',
    about: 'a ZooKeeper ensemble of so many servers, as supervised processes with ports from --zookeeper-port on (default: 1)',
    set: (options, value) => (options.zookeepers = count('--zookeepers', value, 0)),
  },
  '--metrics-port': {
    value: 'N',
    about: 'metrics for Prometheus on this port, and those of further brokers on the next ones',
    set: (options, value) => options.overrides.push({ key: 'metrics.port', value: String(port('--metrics-port', value)) }),
  },
  '--search-port': {
    value: 'N',
    about: "start a search server with Elasticsearch's API on this port of loopback, or of --host (0: any free port)",
    set: (options, value) => (options.searchPort = port('--search-port', value)),
  },
  '--search-setting': {
    value: 'KEY=VALUE',
    about: "one of Elasticsearch's http.cors.* settings, which let web pages use the search server; may be repeated",
    set: (options, text) => {
      const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? []
      if (key === undefined) throw new UsageError(`--search-setting ${text}: KEY=VALUE is expected`)
      options.searchSettings = { ...options.searchSettings, [key.trim()]: value.trim() }
    },
  },
  '--logs': {
    value: 'FILE',
    about: "follow this log file, or all that match a glob, and make its lines searchable; `self`: Ottla's own logs; may be repeated",
    set: (options, value) => options.logs.push(value),
  },
  '--console-port': {
    value: 'N',
    about: 'port of the web console, on loopback or --host (default: 5601 or the next free one; 0: any free port)',
    set: (options, value) => (options.consolePort = port('--console-port', value)),
  },
  '--no-console': { about: 'start no web console', set: (options) => (options.console = false) },
  '--no-restart': { about: 'a supervised process that ends is not started again', set: (options) => (options.restart = false) },
  '--secure': {
    about: 'let clients in with TLS and a login only: makes certificates, an administrator and a file for clients in DIR/security',
    set: (options) => (options.secure = true),
  },
  '--verbose': { about: 'log what happens, not only what goes wrong', set: (options) => (options.verbose = true) },
}

export function parseUpOptions(args: readonly string[]): UpOptions {
  const options: UpOptions = {
    dataDir: 'data',
    kafkaPort: 9092,
    zookeeperPort: 2181,
    host: '',
    advertise: undefined,
    overrides: [],
    verbose: false,
    brokers: undefined,
    zookeepers: undefined,
    searchPort: undefined,
    logs: [],
    consolePort: undefined,
    console: true,
    restart: true,
    secure: false,
  }
  for (let index = 0; index < args.length; index++) {
    const [, name, inline] = /^(--[^=]+)(?:=(.*))?$/s.exec(args[index]) ?? []
    // Scripts written for 0.1.0 have the older name.
    const known = name === '--coordinators' ? '--zookeepers' : name
    const option = known !== undefined && Object.hasOwn(upOptions, known) ? upOptions[known] : undefined
    if (name === undefined || option === undefined) throw new UsageError(unknownOption(args[index], name))
    if (option.value === undefined) {
      if (inline !== undefined) throw new UsageError(`${name} takes no value`)
      option.set(options, '')
      continue
    }
    const value = inline ?? args[++index]
    if (value === undefined || (inline === undefined && value.startsWith('--')))
      throw new UsageError(`${name} needs a value: ${name} ${option.value}`)
    option.set(options, value)
  }
  if (options.logs.length > 0) options.searchPort ??= 9200
  if (options.searchPort === undefined && options.searchSettings)
    throw new UsageError('--search-setting needs a search server. Add --search-port N')
  return options
}

function unknownOption(argument: string, name: string | undefined): string {
  const near = name === undefined ? undefined : nearest(name, Object.keys(upOptions))
  return `Unknown ${name === undefined ? 'argument' : 'option'} ${name ?? argument}${near ? `; did you mean ${near}?` : '; `ottla help` shows what there is'}`
}

/** The largest number of servers for one machine and its ports. */
const countMax = 99
function count(name: string, value: string, least: number): number {
  const number = /^[0-9]{1,3}$/.test(value) ? Number(value) : NaN
  if (!(number >= least && number <= countMax))
    throw new UsageError(`${name} ${value}: a number between ${least} and ${countMax} is expected`)
  return number
}
function port(name: string, value: string): number {
  const number = /^[0-9]{1,5}$/.test(value) ? Number(value) : NaN
  if (!(number <= 65535)) throw new UsageError(`${name} ${value}: a port between 0 and 65535 is expected`)
  return number
}
function address(value: string): string {
  const match = /^(?:\[[0-9a-fA-F:.%]+\]|[^:\s]+):([0-9]{1,5})$/.exec(value)
  if (!match || !(Number(match[1]) >= 1 && Number(match[1]) <= 65535))
    throw new UsageError(`--advertise ${value}: HOST:PORT is expected, as clients reach it`)
  return value
}
