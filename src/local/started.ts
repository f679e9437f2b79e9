/** What runs after a start, for the message that `ottla up` prints. */
import type { Exposure } from './exposure.ts'
import type { ClusterRecord } from './layout.ts'
import type { Protection } from './security-files.ts'

interface Started {
  dataDir: string
  /** The addresses of the search server and of the web console, if they run. */
  search?: string | undefined
  console?: string | undefined
  /** The log files and their destinations, if there are any. */
  logs?: string | undefined
  /** Undefined if clients need no login. */
  protection?: Protection | undefined
  /** The address that clients receive instead, if there is one. */
  advertised: string | undefined
}
export interface StartedSingle extends Started {
  /** Lists of HOST:PORT for clients. */
  bootstrapServers: string
  zookeeperConnect: string
  /** Undefined if everything listens on loopback. */
  exposure?: Exposure
}
export interface StartedCluster extends Started {
  record: ClusterRecord
  /** The address of the ZooKeeper servers. Empty for every interface. */
  listen: string
  exposure: Exposure
  processId(name: string): number | undefined
  restart: boolean
}
export interface StartedSearch {
  url: string
  folder: string
  exposure: Exposure
}
