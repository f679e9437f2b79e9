/** The state of the server besides its indices: templates, data streams, pipelines, policies and settings. Stored in one file. */
import { join } from 'node:path'
import { writeJson } from '../text/json.ts'
import type { Disk } from '../host/host.ts'
import type { DataStream } from './data-streams.ts'
import type { FlatSettings } from './index-settings.ts'
import type { ComponentTemplate, IndexTemplate, LegacyTemplate, Templates } from './templates/templates.ts'
import { parseJson } from './api/json-text.ts'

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
  readonly dataStreams: { readonly byName: Map<string, DataStream> }
  readonly pipelines: Map<string, Readonly<Record<string, unknown>>>
  readonly clusterSettings: { readonly persistent: FlatSettings }
  clusterUuid: string
  id: string
}

export class ClusterMetadata {
  /** Lifecycle policies. */
  readonly policies = new Map<string, StoredPolicy>()
  readonly #server: Server
  #isChanged = false
  #saving: Promise<void> = Promise.resolve()

  constructor(server: Server) {
    this.#server = server
  }

  /** Must be called after every change. The response to the request then waits until the file is written. */
  changed(): void {
    this.#isChanged = true
  }

  /** Resolves when all changes so far are on disk. */
  async saved(): Promise<void> {
    const { disk, folder } = this.#server.parts
    if (!this.#isChanged || disk === undefined || folder === undefined) return this.#saving
    this.#isChanged = false
    const text = writeJson(this.#stored())
    const write = async (): Promise<void> => {
      try {
        await disk.replaceFile(join(folder, fileName), text, { durable: true })
      } catch (error) {
        this.#isChanged = true
        throw error
      }
    }
    this.#saving = this.#saving.then(write, write)
    return this.#saving
  }

  /** Reads the file of an earlier run. */
  async load(): Promise<void> {
    const { disk, folder } = this.#server.parts
    if (disk === undefined || folder === undefined) return
    const path = join(folder, fileName)
    if ((await disk.facts(path)) === undefined) return
    const stored = parsed(path, (await disk.readFile(path)).toString())
    const { templates, dataStreams, pipelines, clusterSettings } = this.#server
    fill(templates.components, stored.components)
    fill(templates.composable, stored.composable)
    fill(templates.legacy, stored.legacy)
    fill(dataStreams.byName, stored.dataStreams)
    fill(pipelines, stored.pipelines)
    fill(this.policies, stored.policies)
    Object.assign(clusterSettings.persistent, stored.settings)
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
  for (const [name, value] of entries) into.set(name, value)
}
