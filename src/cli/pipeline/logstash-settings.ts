/** Combines the options, `logstash.yml` and `pipelines.yml`. Options override files, and settings of a pipeline override general ones. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { globSync } from 'tinyglobby'
import type { ConfigSource } from '../../pipeline/processor/language/parse.ts'
import type { PipelineSpec } from '../../pipeline/processor/pipelines.ts'
import { bytesIn } from '../../pipeline/processor/settings.ts'
import { decodeText } from '../../text/text-file.ts'
import { knownSettings, type LogstashOption, type LogstashSettings } from './logstash-options.ts'
import { UsageError } from '../../program/usage-error.ts'
import { readYamlFile } from '../tool/yaml-file.ts'

export interface LogstashPipeline extends PipelineSpec {
  readonly ecs: boolean
  readonly deadLetterFolder: string
  readonly queue:
    | { readonly folder: string; readonly bytesMax: number; readonly pageBytesMax: number; readonly drains: boolean }
    | undefined
}

export function textIn(path: string): string {
  try {
    return decodeText(readFileSync(path))
  } catch (error) {
    throw new UsageError(
      `${path} ${(error as NodeJS.ErrnoException).code === undefined ? '' : 'cannot be read: '}${(error as Error).message}`,
      {
        cause: error,
      },
    )
  }
}

/** Returns the file, or the files of the folder that match the pattern. */
export function textsIn(path: string, pattern: string): string[] {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return [textIn(path)]
  return globSync(pattern, { cwd: path, absolute: true, expandDirectories: false }).sort().map(textIn)
}

/** Options and `logstash.yml`. */
export function settingsOf(given: LogstashSettings): LogstashSettings {
  const folder = settingsFolder(given)
  const path = folder === undefined ? undefined : join(folder, 'logstash.yml')
  if (path === undefined) return given
  if (!existsSync(path)) {
    if (!existsSync(folder!)) throw new UsageError(`--path.settings ${folder}: there is no such folder`)
    return given
  }
  const settings = readYamlFile(path)
  if (settings !== null && (typeof settings !== 'object' || Array.isArray(settings)))
    throw new UsageError(`${path} contains no settings: write name: value`)
  return new Map([...knownSettings(flat(settings ?? {}), path), ...given])
}
/** The folder in the option, or `config` in the current folder if it contains Logstash's files. */
function settingsFolder(given: LogstashSettings): string | undefined {
  const named = given.get('path.settings')
  if (named !== undefined) return named
  return ['logstash.yml', 'pipelines.yml'].some((name) => existsSync(join('config', name))) ? 'config' : undefined
}
function flat(settings: object, prefix = ''): [string, string][] {
  return Object.entries(settings).flatMap(([name, value]: [string, unknown]) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? flat(value, `${prefix}${name}.`)
      : value === null
        ? []
        : [[prefix + name, String(value)]],
  )
}

/** All pipelines with the current texts of their configurations. */
export function pipelinesOf(given: LogstashSettings, settings: LogstashSettings): LogstashPipeline[] {
  if (settings.has('config.string') || settings.has('path.config')) return [pipelineOf(settings)]
  const folder = settingsFolder(given)
  const path = folder === undefined ? undefined : join(folder, 'pipelines.yml')
  if (path === undefined || !existsSync(path))
    throw new UsageError('Say what to run: logstash -f FILE, logstash -e TEXT, or pipelines.yml in the folder of --path.settings')
  const list = readYamlFile(path)
  if (!Array.isArray(list) || list.length === 0)
    throw new UsageError(`${path} contains no pipelines: write a list of them, each with pipeline.id and path.config`)
  const pipelines = list.map((entry: unknown, index) => {
    if (typeof entry !== 'object' || entry === null)
      throw new UsageError(`${path}: entry ${index + 1} is not a pipeline: write pipeline.id and path.config`)
    const own = knownSettings(flat(entry), path, { forPipeline: true })
    if (!own.has('pipeline.id')) throw new UsageError(`${path}: entry ${index + 1} has no pipeline.id`)
    if (!own.has('path.config') && !own.has('config.string'))
      throw new UsageError(`${path}: pipeline ${own.get('pipeline.id')} has neither path.config nor config.string`)
    return pipelineOf(new Map([...settings, ...own]))
  })
  const double = pipelines.find(({ id }, index) => pipelines.findIndex((one) => one.id === id) !== index)
  if (double) throw new UsageError(`${path}: there are two pipelines with the id ${double.id}`)
  return pipelines
}

function pipelineOf(settings: LogstashSettings): LogstashPipeline {
  const id = settings.get('pipeline.id') ?? 'main'
  if (/[\\/]|^\.+$/.test(id)) throw new UsageError(`pipeline.id ${id}: it is used in file names, and must not contain slashes`)
  const data = dataFolder(settings)
  const ecs = settings.get('pipeline.ecs_compatibility') ?? 'v8'
  if (!['disabled', 'v1', 'v8'].includes(ecs)) throw new UsageError(`pipeline.ecs_compatibility ${ecs}: expected disabled, v1 or v8`)
  const queueType = settings.get('queue.type') ?? 'memory'
  if (queueType !== 'memory' && queueType !== 'persisted') throw new UsageError(`queue.type ${queueType}: expected memory or persisted`)
  return {
    id,
    sources: sourcesOf(settings),
    escapes: settings.get('config.support_escapes') === 'true',
    hasDefaults: settings.has('config.string') && !settings.has('path.config'),
    isReloadable: settings.get('pipeline.reloadable') !== 'false',
    workers: countOf(settings, 'pipeline.workers', 1),
    batchSize: countOf(settings, 'pipeline.batch.size', 1_000),
    ecs: ecs !== 'disabled',
    deadLetterFolder: resolve(settings.get('path.dead_letter_queue') ?? join(data, 'dead_letter_queue')),
    queue:
      queueType === 'memory'
        ? undefined
        : {
            folder: join(resolve(settings.get('path.queue') ?? join(data, 'queue')), id),
            bytesMax: sizeOf(settings, 'queue.max_bytes', '1024mb'),
            pageBytesMax: sizeOf(settings, 'queue.page_capacity', '64mb'),
            drains: settings.get('queue.drain') === 'true',
          },
  }
}
export const dataFolder = (settings: LogstashSettings): string => resolve(settings.get('path.data') ?? 'data/logstash')

function countOf(settings: LogstashSettings, name: LogstashOption, otherwise: number): number {
  const text = settings.get(name)
  if (text === undefined) return otherwise
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  throw new UsageError(`${name} ${text}: expected a number from 1 upwards`)
}
function sizeOf(settings: LogstashSettings, name: LogstashOption, otherwise: string): number {
  const text = settings.get(name) ?? otherwise
  const bytes = bytesIn(text)
  if (bytes === undefined || bytes < 1) throw new UsageError(`${name} ${text}: expected a size such as 64mb`)
  return bytes
}

function sourcesOf(settings: LogstashSettings): ConfigSource[] {
  const text = settings.get('config.string')
  const given = text === undefined ? [] : [{ file: '-e', text }]
  const path = settings.get('path.config')?.replace(/^file:\/\//, '')
  if (path === undefined) return given
  const facts = statSync(path, { throwIfNoEntry: false })
  const pattern = path.replaceAll('\\', '/')
  const files =
    facts && !facts.isDirectory()
      ? [path]
      : globSync(facts ? '*' : pattern, { absolute: true, expandDirectories: false, ...(facts && { cwd: path }) })
          // Backup files of editors.
          .filter((file) => !file.endsWith('~'))
          .sort()
  if (files.length === 0) throw new UsageError(`${path}: no file has this name or matches this pattern`)
  return [...given, ...files.map((file) => ({ file, text: textIn(file) }))]
}
