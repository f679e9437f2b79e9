/** Reads the configuration of `filebeat`: its files, the folders in them, and the overrides on the command line. */
import { readFileSync } from 'node:fs'
import { isAbsolute, join, resolve } from 'node:path'
import { globSync } from 'tinyglobby'
import {
  expanded,
  isTree,
  merged,
  readSettings,
  readSettingsList,
  type Setting,
  type SettingTree,
} from '../../pipeline/shipper/settings.ts'
import { decodeText } from '../../text/text-file.ts'
import { UsageError } from '../../program/usage-error.ts'
import type { FilebeatOptions } from './filebeat-options.ts'

const unread = ['setup', 'monitoring', 'xpack', 'http', 'instrumentation']

interface FilebeatPaths {
  readonly config: string
  readonly data: string
}

export function filebeatSettings({ files, overrides, paths: given }: FilebeatOptions): { settings: SettingTree; paths: FilebeatPaths } {
  const home = given.get('home')
  const config = resolve(given.get('config') ?? home ?? '.')
  let tree: SettingTree = {}
  for (const file of files.length > 0 ? files : ['filebeat.yml']) {
    const path = isAbsolute(file) ? file : resolve(files.length > 0 && !given.has('config') && home === undefined ? '.' : config, file)
    tree = merged(tree, readSettings(textIn(path), path))
  }
  for (const override of overrides) {
    const at = override.indexOf('=')
    if (at < 1) throw new UsageError(`-E ${override}: expected name=value`)
    tree = merged(tree, readSettings(`${JSON.stringify(override.slice(0, at))}: ${override.slice(at + 1)}`, `-E ${override.slice(0, at)}`))
  }
  const own = isTree(tree['path']) ? tree['path'] : {}
  const named = (name: string, otherwise: string): string =>
    resolve(given.get(name) ?? (typeof own[name] === 'string' ? own[name] : otherwise))
  const paths = { config, data: named('data', home === undefined ? 'data/filebeat' : join(home, 'data')) }
  const known: Readonly<Record<string, string>> = {
    'path.home': resolve(home ?? '.'),
    'path.config': paths.config,
    'path.data': paths.data,
    'path.logs': named('logs', 'logs'),
    'beat.name': 'filebeat',
  }
  const variable = (name: string): string | undefined => (Object.hasOwn(known, name) ? known[name] : process.env[name])
  // Unused parts may contain variables that are not set.
  const settings = expanded(Object.fromEntries(Object.entries(tree).filter(([name]) => !unread.includes(name))), variable, tree)
  const filebeat = isTree(settings['filebeat']) ? settings['filebeat'] : {}
  const folders = isTree(filebeat['config']) ? filebeat['config'] : {}
  const lists = Object.fromEntries(
    (['inputs', 'modules'] as const).map((kind) => {
      const more = itemsIn(folders[kind], config).map((item) => (isTree(item) ? expanded(item, variable) : item))
      return [kind, [...(Array.isArray(filebeat[kind]) ? (filebeat[kind] as Setting[]) : []), ...more]]
    }),
  )
  return { settings: { ...settings, filebeat: { ...filebeat, ...lists } }, paths }
}
/** `filebeat.config.inputs: {path: inputs.d/*.yml}`: each file contains a list. */
function itemsIn(folder: Setting | undefined, config: string): Setting[] {
  if (!isTree(folder) || folder['enabled'] === false || typeof folder['path'] !== 'string') return []
  const pattern = resolve(config, folder['path']).replaceAll('\\', '/')
  return globSync(pattern, { absolute: true })
    .sort()
    .flatMap((file) => readSettingsList(textIn(file), file))
}
function textIn(path: string): string {
  try {
    return decodeText(readFileSync(path))
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    throw new UsageError(`${path} ${code === undefined ? '' : 'cannot be read: '}${message}`, { cause: error })
  }
}
