/** The state of the server besides its indices: templates, data streams, pipelines, policies and settings. Stored in one file. */
import { join } from 'node:path'
import { writeJson } from '../../text/json.ts'
import type { Disk } from '../../host/host.ts'
import type { DataStream } from './data-streams.ts'
import type { FlatSettings } from './index-settings.ts'
import type { ComponentTemplate, IndexTemplate, LegacyTemplate, Templates } from './templates/templates.ts'
import { parseJson } from '../body/json-text.ts'

const fileName = 'cluster.json'
const formatVersion = 1

interface Stored {
  version: number
  clusterUuid: string
  nodeId: string
  components: [string, ComponentTemplate][]
  composable: [string, IndexTemplate][]
  legacy: [string, LegacyTemplate][]
  dataStreams: [string, DataStream][]
  pipelines: [string, Readonly<Record<string, unknown>>][]
  policies: [string, StoredPolicy][]
  settings: FlatSettings
}

interface StoredPolicy {
  readonly version: number
  readonly modified_date: string
  readonly policy: Record<string, unknown>
}

/** The server whose state this is. */
interface Server {
  /** Without a disk and a folder, everything stays in memory. */
  readonly parts: { readonly disk?: Disk; readonly folder?: string }
  readonly templates: Templates
  readonly dataStreams: { readonly byName: Map<string, DataStream>; matchIndices(): void }
  readonly pipelines: Map<string, Readonly<Record<string, unknown>>>
  readonly clusterSettings: { persistent: FlatSettings; transient: FlatSettings }
  clusterUuid: string
  id: string
}

export class ClusterMetadata {
  /** Lifecycle policies. */
  readonly policies = new Map<string, StoredPolicy>()
  readonly #server: Server
  #isChanged = false
  /** The state that a start would find. */
  #saved: { text: string; transient: FlatSettings } | undefined
  #hasFile = true

  constructor(server: Server) {
    this.#server = server
  }

  /** Must be called after every change. The next commit then writes the file. */
  changed(): void {
    this.#isChanged = true
  }

  /** The content of the file, if it has to be written. `hasData`: indices are written, which must not exist without the cluster's id. */
  unsaved(hasData: boolean): { name: string; text: string; saved(): void } | undefined {
    const isMissing = hasData && !this.#hasFile
    if (!this.#isChanged && !isMissing) return undefined
    this.#isChanged = false
    const now = this.#now()
    // Transient settings are changed without the disk, because they can lift a watermark.
    if (now.text === this.#saved?.text && !isMissing) return void (this.#saved = now)
    const saved = (): void => {
      this.#saved = now
      this.#hasFile = true
    }
    return { name: fileName, text: now.text, saved }
  }
  /** Returns to the state that was saved last. Call it after the indices have returned to theirs. */
  takeBack(): void {
    if (this.#saved) {
      this.#take(parseJson(this.#saved.text) as Stored)
      this.#server.clusterSettings.transient = { ...this.#saved.transient }
    }
    this.loaded()
  }

  /** Reads the file of an earlier run, or writes the first one. */
  async load(): Promise<void> {
    const { disk, folder } = this.#server.parts
    if (disk === undefined || folder === undefined) return
    const path = join(folder, fileName)
    if (await disk.facts(path)) return this.#take(parsed(path, (await disk.readFile(path)).toString()))
    // Shippers compare the cluster's id, so it stays from the first answer on. A full disk must not prevent the start.
    await disk.replaceFile(path, this.#now().text, { durable: true }).catch(() => (this.#hasFile = false))
  }
  /** The indices have been read. */
  loaded(): void {
    this.#server.dataStreams.matchIndices()
    this.#isChanged = false
    this.#saved = this.#now()
  }

  #now(): { text: string; transient: FlatSettings } {
    return { text: writeJson(this.#stored()), transient: { ...this.#server.clusterSettings.transient } }
  }
  #take(stored: Stored): void {
    const { templates, dataStreams, pipelines, clusterSettings } = this.#server
    fill(templates.components, stored.components)
    fill(templates.composable, stored.composable)
    fill(templates.legacy, stored.legacy)
    fill(dataStreams.byName, stored.dataStreams)
    fill(pipelines, stored.pipelines)
    fill(this.policies, stored.policies)
    clusterSettings.persistent = stored.settings
    this.#server.clusterUuid = stored.clusterUuid
    this.#server.id = stored.nodeId
  }

  #stored(): Stored {
    const { templates, dataStreams, pipelines, clusterSettings, clusterUuid, id } = this.#server
    return {
      version: formatVersion,
      clusterUuid,
      nodeId: id,
      components: [...templates.components],
      composable: [...templates.composable],
      legacy: [...templates.legacy],
      dataStreams: [...dataStreams.byName],
      pipelines: [...pipelines],
      policies: [...this.policies],
      settings: clusterSettings.persistent,
    }
  }
}

function parsed(path: string, text: string): Stored {
  let stored: Stored
  try {
    stored = parseJson(text) as Stored
  } catch (cause) {
    throw new Error(`${path} is damaged: ${(cause as Error).message}. Restore it, or move it away to start without templates.`, { cause })
  }
  if (stored.version !== formatVersion)
    throw new Error(`${path} has format version ${stored.version}, this release reads version ${formatVersion}. Start the newer release.`)
  return stored
}

function fill<T>(into: Map<string, T>, entries: readonly [string, T][]): void {
  into.clear()
  for (const [name, value] of entries) into.set(name, value)
}
