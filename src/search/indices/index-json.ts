/** `index.json`: everything about an index except its documents. */
import { basename, join } from 'node:path'
import { writeJson } from '../../text/json.ts'
import { parseJson } from '../body/json-text.ts'
import type { IndexStorage } from '../engine/storage.ts'
import type { FlatSettings } from './index-settings.ts'
import { Index, type Alias, type IndexTools } from './searchable-index.ts'

const formatVersion = 1
export const fileName = 'index.json'

interface Stored {
  version: number
  name: string
  uuid: string
  createdMs: number
  isClosed: boolean
  dataStream: string | undefined
  settings: FlatSettings
  aliases: [string, Alias][]
  mapping: unknown
}

/** Relative to the folder of the server. */
export const pathOf = ({ uuid }: Index): string => join('indices', uuid, fileName)

export function textOf(index: Index, name = index.name): string {
  return writeJson({
    version: formatVersion,
    name,
    uuid: index.uuid,
    createdMs: index.createdMs,
    isClosed: index.isClosed,
    dataStream: index.dataStream,
    settings: index.settings,
    aliases: [...index.aliases],
    mapping: index.mapping.toJson(),
  } satisfies Stored)
}
/** The index without its documents. */
export function indexOf(text: string, tools: IndexTools, storage: IndexStorage): Index {
  const stored = parseJson(text) as Stored
  if (stored.version !== formatVersion) throw new Error(`${fileName} has format ${stored.version}, this release reads ${formatVersion}`)
  const { name, createdMs, settings } = stored
  const index = new Index({ name, uuid: basename(storage.folder), createdMs, settings, tools, storage })
  index.analyzers.isStored = true
  index.restoreMapping(stored.mapping)
  for (const [alias, options] of stored.aliases) index.aliases.set(alias, options)
  index.isClosed = stored.isClosed
  index.dataStream = stored.dataStream
  index.savedText = textOf(index)
  index.savedGeneration = index.mapping.generation
  return index
}
