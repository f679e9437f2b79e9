/** Apache's config providers, which supply the values of placeholders: from a properties file, a folder of files or the environment. */
import { isAbsolute, join, normalize, relative, sep } from 'node:path'
import type { Disk } from '../../host/host.ts'
import { JavaPattern, JavaPatternError } from '../../text/java-pattern/java-pattern.ts'
import { parseProperties, type PropertyEntry } from '../../text/properties.ts'
import { decodeText, TextError } from '../../text/text-file.ts'
import { invalid, type ConfigRefusal } from './refusal.ts'

export interface ProviderSources {
  readonly disk: Pick<Disk, 'factsSync' | 'readFileSync'>
  readonly environment: Readonly<Record<string, string | undefined>>
}
/** Returns the value of `${PROVIDER:PATH:NAME}`, or undefined if its sources are on another machine. Throws a ProviderError. */
type Provider = (path: string, name: string) => string | undefined
export type Providers = ReadonlyMap<string, Provider>

/** The message is a reason. It never contains a value that a provider has read. */
export class ProviderError extends Error {
  override readonly name = 'ProviderError'
}

export const valueSizeMax = 4 * 1024 * 1024

const apache = 'org.apache.kafka.common.config.provider.'
/** Each class has one parameter, which limits what it may read. */
const classes: ReadonlyMap<string, { parameter: string; create(sources: ProviderSources, limit: string | undefined): Provider }> = new Map([
  [`${apache}FileConfigProvider`, { parameter: 'allowed.paths', create: fileProvider }],
  [`${apache}DirectoryConfigProvider`, { parameter: 'allowed.paths', create: directoryProvider }],
  [`${apache}EnvVarConfigProvider`, { parameter: 'allowlist.pattern', create: environmentProvider }],
])

export const isProviderKey = (key: string): boolean => key === 'config.providers' || key.startsWith('config.providers.')

/**
 * The providers that the entries declare, by name. One whose class cannot work here fails when it is used. `automatic`: only the classes
 * count that KAFKA_OPTS allows, if it has such a list.
 */
export function providersIn(
  entries: ReadonlyMap<string, PropertyEntry>,
  sources: ProviderSources | undefined,
  { automatic = false } = {},
): { providers: Providers; refusals: ConfigRefusal[] } {
  const providers = new Map<string, Provider>()
  const refusals: ConfigRefusal[] = []
  const allowed = automatic ? automaticClasses(sources?.environment['KAFKA_OPTS'] ?? '') : undefined
  for (const name of itemsOf(entries.get('config.providers')?.value ?? '')) {
    const prefix = `config.providers.${name}.`
    const className = entries.get(`${prefix}class`)?.value.trim()
    if (className === undefined) continue
    const known = classes.get(className)
    if (known === undefined || allowed?.includes(className) === false) {
      providers.set(name, () => {
        throw new ProviderError(
          known
            ? `${className} is not allowed. Add it to -Dorg.apache.kafka.automatic.config.providers in KAFKA_OPTS`
            : `the class ${className} of the JVM cannot work here. Use one of ${[...classes.keys()].join(', ')}`,
        )
      })
      continue
    }
    const limitKey = `${prefix}param.${known.parameter}`
    // A misspelled limit would allow everything.
    for (const [key, entry] of entries)
      if (key !== limitKey && key.startsWith(prefix) && /al+ow|path|list|pattern/i.test(key.slice(prefix.length)))
        refusals.push(invalid(undefined, entry, `the provider has no such setting; did you mean ${limitKey}?`))
    const limit = entries.get(limitKey)
    try {
      providers.set(name, sources ? known.create(sources, limit?.value.trim()) : () => undefined)
    } catch (error) {
      if (!(error instanceof ProviderError || error instanceof JavaPatternError)) throw error
      refusals.push(invalid(undefined, limit!, error.message))
      providers.set(name, () => {
        throw new ProviderError(`${limitKey} is invalid`)
      })
    }
  }
  return { providers, refusals }
}

const itemsOf = (text: string): string[] => text.split(',').flatMap((item) => item.trim() || [])

function automaticClasses(javaOptions: string): string[] | undefined {
  const found = /-Dorg\.apache\.kafka\.automatic\.config\.providers=(?:(["'])(.*?)\1|([^\s"']*))/.exec(javaOptions)
  return found ? itemsOf(found[2] ?? found[3]) : undefined
}

function fileProvider({ disk }: ProviderSources, limit: string | undefined): Provider {
  const allowed = allowedPaths(disk, limit)
  return (path, name) => {
    const text = textOf(disk, allowed(path))
    let entry: PropertyEntry | undefined
    try {
      entry = parseProperties(text, path).findLast(({ key }) => key === name)
    } catch (cause) {
      if (!(cause instanceof SyntaxError)) throw cause
      throw new ProviderError(cause.message, { cause })
    }
    if (entry === undefined) throw new ProviderError(`${path} has no key ${name}`)
    return entry.value
  }
}

function directoryProvider({ disk }: ProviderSources, limit: string | undefined): Provider {
  const allowed = allowedPaths(disk, limit)
  return (path, name) => {
    const folder = allowed(path)
    if (name.includes('/') || name.includes(sep)) throw new ProviderError(`${name} is not the name of a file in ${path}`)
    // `echo` and editors end a password with a line end, which would become a part of it inside a JAAS entry.
    return textOf(disk, join(folder, name)).replace(/^([^\r\n]*)\r?\n$/, '$1')
  }
}

function environmentProvider({ environment }: ProviderSources, limit: string | undefined): Provider {
  const allowed = limit === undefined ? undefined : new JavaPattern(limit)
  return (path, name) => {
    if (path !== '') throw new ProviderError('the environment has no paths. Write ${PROVIDER:NAME}')
    if (allowed?.matches(name) === false) throw new ProviderError(`${name} does not match the provider's allowlist.pattern`)
    const value = Object.hasOwn(environment, name) ? environment[name] : undefined
    if (value === undefined) throw new ProviderError(`the environment has no variable ${name}`)
    return value
  }
}

/** Returns a function that returns the path to read, or throws. Like Apache's, it compares names and does not follow links. */
function allowedPaths(disk: ProviderSources['disk'], limit: string | undefined): (path: string) => string {
  const roots = itemsOf(limit ?? '')
  for (const root of roots) {
    if (!isAbsolute(root)) throw new ProviderError(`Path ${root} is not absolute`)
    if (reading(root, () => disk.factsSync(root)) === undefined) throw new ProviderError(`Path ${root} does not exist`)
  }
  return (path) => {
    if (path === '') throw new ProviderError('a path is missing. Write ${PROVIDER:PATH:NAME}')
    if (!limit) return path
    if (!isAbsolute(path) || roots.every((root) => relative(root, path).split(sep)[0] === '..'))
      throw new ProviderError(`${path} is outside the provider's allowed.paths`)
    return normalize(path)
  }
}

function textOf(disk: ProviderSources['disk'], path: string): string {
  const facts = reading(path, () => disk.factsSync(path))
  if (facts === undefined) throw new ProviderError(`there is no file ${path}`)
  // A pipe or a device may never end.
  if (facts.kind !== 'file') throw new ProviderError(`${path} is not a regular file`)
  if (facts.size > valueSizeMax) throw new ProviderError(`${path} has ${facts.size} bytes, and at most ${valueSizeMax} are read`)
  return reading(path, () => decodeText(disk.readFileSync(path), { otherwise: 'latin1' }))
}
function reading<T>(path: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    const reason = cause instanceof TextError ? cause.message : `cannot be read (${(cause as { code?: string }).code ?? cause})`
    throw new ProviderError(`${path} ${reason}`, { cause })
  }
}
