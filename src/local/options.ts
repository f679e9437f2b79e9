/** What `ottla up` is asked to start. */
import type { PropertyEntry } from '../text/properties.ts'

export interface UpOptions {
  dataDir: string
  kafkaPort: number
  zookeeperPort: number
  /** The address to listen on. Empty for every interface. */
  host: string
  /** The HOST:PORT that clients connect to when a proxy or container maps ports. */
  advertise: string | undefined
  overrides: PropertyEntry[]
  verbose: boolean
  /** The numbers of servers as separate processes. Undefined without the option. */
  brokers: number | undefined
  zookeepers: number | undefined
  /** The port of the search server. Undefined without one. */
  searchPort: number | undefined
  /** `http.cors.*` of the search server. */
  searchSettings?: Record<string, string>
  /** Log files to search, as paths or globs. `self` stands for the logs of Ottla's servers. */
  logs: string[]
  /** The port of the web console. Undefined for 5601 or the next free one. */
  consolePort: number | undefined
  /** Whether there is a web console. */
  console: boolean
  /** Whether a server that has ended is restarted. */
  restart: boolean
  /** Whether brokers require TLS and logins. */
  secure: boolean
}

/** What a start needs of the command that runs it. */
export interface Surroundings {
  /** Prints a line to the terminal. */
  say(line: string): void
  /** The program that runs `filebeat` or `logstash`. */
  pipelineScript: string
}
