/** Data streams: a name for several indices. Writes go to the last one. */
import { illegalArgument, notFound, SearchError } from '../body/errors.ts'
import type { Index } from './searchable-index.ts'
import { checkIndexName, type Indices } from './indices.ts'
import type { Templates } from './templates/templates.ts'

export interface DataStream {
  readonly name: string
  readonly generation: number
  /** Names of its indices, the oldest first. */
  readonly indices: readonly string[]
  readonly isHidden: boolean
}

/** The server that the data streams belong to. */
interface Server {
  readonly indices: Indices
  readonly templates: Templates
  readonly metadata: { changed(): void }
}

export class DataStreams {
  readonly byName = new Map<string, DataStream>()
  readonly #server: Server

  constructor(server: Server) {
    this.#server = server
  }

  /** The template that defines a data stream of this name, if there is one. */
  templateOf(name: string): string | undefined {
    const found = this.#server.templates.matching(name)
    return found?.template.data_stream === undefined ? undefined : found.name
  }

  create(name: string): DataStream {
    const template = this.#server.templates.matching(name)
    if (this.byName.has(name)) throw new SearchError(400, 'resource_already_exists_exception', `data_stream [${name}] already exists`)
    if (template === undefined) throw illegalArgument(`no matching index template found for data stream [${name}]`)
    if (template.template.data_stream === undefined)
      throw illegalArgument(`matching index template [${template.name}] for data stream [${name}] has no data stream template`)
    checkIndexName(name)
    if (name.startsWith('.ds-')) throw illegalArgument(`data_stream [${name}] must not start with '.ds-'`)
    const stream = { name, generation: 0, indices: [], isHidden: template.template.data_stream.hidden ?? false }
    return this.#extended(stream)
  }

  /** The index for new documents, if there is a data stream of this name or a template for one. */
  forWriting(name: string): Index | undefined {
    const stream = this.byName.get(name) ?? (this.templateOf(name) === undefined ? undefined : this.create(name))
    return stream && this.writeIndex(stream)
  }
  isHidden(name: string): boolean | undefined {
    return this.byName.get(name)?.isHidden
  }
  writeIndex({ indices }: DataStream): Index {
    return this.#server.indices.byName.get(indices.at(-1)!)!
  }

  nextIndexName({ name, generation }: DataStream): string {
    return `.ds-${name}-${String(generation + 1).padStart(6, '0')}`
  }
  rollOver(stream: DataStream): DataStream {
    return this.#extended(stream)
  }
  #extended(stream: DataStream): DataStream {
    const next = this.nextIndexName(stream)
    const index = this.#server.indices.create(next, { settings: { 'index.hidden': true } }, stream.name)
    index.dataStream = stream.name
    const extended = { ...stream, generation: stream.generation + 1, indices: [...stream.indices, next] }
    this.byName.set(stream.name, extended)
    this.#server.metadata.changed()
    return extended
  }

  delete(stream: DataStream): void {
    this.byName.delete(stream.name)
    for (const name of stream.indices) {
      const index = this.#server.indices.byName.get(name)
      if (index !== undefined) this.#server.indices.delete(index)
    }
    this.#server.metadata.changed()
  }

  /** Removes an index from its stream before it is deleted. */
  leave(index: Index): void {
    const stream = this.byName.get(index.dataStream ?? '')
    if (stream === undefined) return
    if (stream.indices.at(-1) === index.name)
      throw illegalArgument(`index [${index.name}] is the write index for data stream [${stream.name}] and cannot be deleted`)
    this.byName.set(stream.name, { ...stream, indices: stream.indices.filter((name) => name !== index.name) })
    this.#server.metadata.changed()
  }

  /** Each index names its data stream. That counts where `cluster.json` differs, which a deletion on a full disk cannot write. */
  matchIndices(): void {
    const known = new Map(this.byName)
    const members = [...this.#server.indices.byName.values()].flatMap(({ name, dataStream }) => {
      if (dataStream === undefined) return []
      const [, number, suffix] = /^(\d*)(.*)$/.exec(name.slice(`.ds-${dataStream}-`.length))!
      return { name, dataStream, generation: Number(number), isRecovered: suffix !== '' }
    })
    members.sort((a, b) => a.generation - b.generation || Number(b.isRecovered) - Number(a.isRecovered))
    this.byName.clear()
    for (const { name, dataStream, generation } of members) {
      const stream = this.byName.get(dataStream) ?? { ...known.get(dataStream), indices: [] }
      this.byName.set(dataStream, {
        name: dataStream,
        generation: Math.max(generation, stream.generation ?? 0),
        indices: [...stream.indices, name],
        isHidden: stream.isHidden ?? false,
      })
    }
  }

  get(name: string): DataStream {
    const stream = this.byName.get(name)
    if (stream === undefined) throw notFound(`data stream matching [${name}] not found`)
    return stream
  }
}
