import { createRequire } from 'node:module'
import { parse } from 'yaml'
import { expressionLimitMs, wantsEcs, type Filter, type FilterFactory } from '../filter.ts'

/** One entry of `regexes.yaml` of the ua-parser project. */
type Rule = Readonly<Record<string, string | undefined>> & { readonly regex: string }
interface Rules {
  readonly user_agent_parsers: readonly Rule[]
  readonly os_parsers: readonly Rule[]
  readonly device_parsers: readonly Rule[]
}
interface Matcher {
  readonly pattern: RegExp
  readonly rule: Rule
}
/** A name and up to four parts of a version. */
interface Versioned {
  readonly name: string
  readonly version: readonly (string | undefined)[]
}
interface Agent {
  readonly browser: Versioned
  readonly os: Versioned
  readonly device: string
}
const other: Versioned = { name: 'Other', version: [] }
const cacheMax = 10_000
/** The rest of a text is ignored: many of the expressions take quadratic time. */
const lengthMax = 1_024

/** Parses the user agent of a browser into browser, system and device. */
export const useragent: FilterFactory = (settings, context) => {
  const source = settings.required('source')
  const ecs = wantsEcs(settings, context)
  const target = settings.text('target')
  const prefix = settings.text('prefix', '')
  const regexes = settings.text('regexes')
  const cached = Math.min(cacheMax, settings.number('lru_cache_size', cacheMax))
  const read = (path: string): ReturnType<typeof parserOf> => {
    try {
      return parserOf(parse(context.readText(path)) as Rules)
    } catch (error) {
      return settings.fail(`regexes => ${path}: ${(error as Error).message}`, error)
    }
  }
  let parser = regexes === undefined ? undefined : read(regexes)
  const known = new Map<string, Agent>()
  const agentOf = (text: string): Agent => {
    let agent = known.get(text)
    if (agent) return agent
    // The thousand expressions are compiled when the first event needs them.
    parser ??= read(createRequire(import.meta.url).resolve('uap-core/regexes.yaml'))
    agent = parser(text)
    if (known.size >= cached) known.clear()
    known.set(text, agent)
    return agent
  }

  const inside = target === undefined ? (ecs ? '[user_agent]' : '') : target.startsWith('[') || target === '' ? target : `[${target}]`
  const at = (now: string, before: string): string => (ecs ? (now.startsWith('[@') ? now : inside + now) : `${inside}[${prefix}${before}]`)
  const names = {
    name: at('[name]', 'name'),
    device: at('[device][name]', 'device'),
    version: at('[version]', 'version'),
    parts: ['major', 'minor', 'patch'].map((part) => at(`[@metadata][filter][user_agent][version][${part}]`, part)),
    osName: at('[os][name]', 'os_name'),
    osFull: at('[os][full]', 'os_full'),
    osVersion: at('[os][version]', 'os_version'),
    osParts: ['major', 'minor', 'patch'].map((part) => at(`[@metadata][filter][user_agent][os][version][${part}]`, `os_${part}`)),
  }
  const filter: Filter = (event) => {
    const given = event.get(source)
    const text = Array.isArray(given) ? given[0] : given
    if (typeof text !== 'string' || text === '') return false
    const { browser, os, device } = agentOf(text.slice(0, lengthMax))
    if (target === source) event.remove(source)
    event.set(names.name, browser.name)
    event.set(names.device, device)
    for (const [index, part] of names.parts.entries()) if (browser.version[index] !== undefined) event.set(part, browser.version[index])
    const version = browserVersion(browser.version, text)
    if (version !== undefined) event.set(names.version, version)
    for (const [index, part] of names.osParts.entries()) if (os.version[index] !== undefined) event.set(part, os.version[index])
    const osVersion = systemVersion(os.version)
    if (osVersion !== undefined) event.set(names.osVersion, osVersion)
    event.set(names.osName, os.name)
    if (!ecs) event.set(`${inside}[${prefix}os]`, os.name)
    event.set(names.osFull, osVersion === undefined ? os.name : `${os.name} ${osVersion}`)
    return true
  }
  return Object.assign(filter, { limitMs: expressionLimitMs })
}

/** The version up to its first missing part. A fourth part may also come from the text behind them. */
function browserVersion(parts: Versioned['version'], text: string): string | undefined {
  const end = parts.findIndex((part) => part === undefined)
  const version = (end < 0 ? parts : parts.slice(0, end)).join('.')
  if (version === '') return undefined
  if (parts[2] === undefined || parts[3] !== undefined) return version
  const at = text.indexOf(version)
  const [, more] = at < 0 ? [] : (/^\.(\d+) /.exec(text.slice(at + version.length)) ?? [])
  return more === undefined ? version : `${version}.${more}`
}
/** Joins `10.15.7` with points, but `XP 2` with a blank. */
function systemVersion([major, ...rest]: Versioned['version']): string | undefined {
  if (major === undefined) return undefined
  const end = rest.findIndex((part) => part === undefined)
  const minor = end < 0 ? rest : rest.slice(0, end)
  return minor.length === 0 ? major : `${major}${/^\d+$/.test(major) ? '.' : ' '}${minor.join('.')}`
}

function parserOf(rules: Rules): (text: string) => Agent {
  const matchers = (list: readonly Rule[]): Matcher[] => list.map((rule) => ({ rule, pattern: new RegExp(rule.regex, rule['regex_flag']) }))
  const [browsers, systems, devices] = [matchers(rules.user_agent_parsers), matchers(rules.os_parsers), matchers(rules.device_parsers)]
  return (text) => ({
    browser:
      first(browsers, text, (match, rule) => {
        const name = rule['family_replacement']?.replace('$1', () => match[1] ?? '') ?? match[1]
        const groups = match.slice(2, 6).map((part) => part || undefined)
        const version =
          rule['v2_replacement'] === undefined
            ? [rule['v1_replacement'] ?? groups[0], ...groups.slice(1)]
            : [rule['v1_replacement'] ?? groups[0], rule['v2_replacement']]
        return name === undefined ? undefined : { name, version }
      }) ?? other,
    os:
      first(systems, text, (match, rule) => {
        const name = rule['os_replacement']?.replaceAll('$1', () => match[1] ?? '') ?? match[1]
        const version = [1, 2, 3, 4].map((part) => replaced(rule[`os_v${part}_replacement`], match) ?? match[part + 1])
        return name === undefined ? undefined : { name, version }
      }) ?? other,
    device:
      first(devices, text, (match, rule) =>
        rule['device_replacement'] === undefined
          ? match[1]
          : rule['device_replacement'].replace(/\$(\d)/g, (_, group: string) => match[Number(group)] ?? '').trim(),
      ) ?? 'Other',
  })
}
function replaced(replacement: string | undefined, match: RegExpExecArray): string | undefined {
  return replacement?.startsWith('$') ? match[Number(replacement.slice(1))] : replacement
}
function first<T>(matchers: readonly Matcher[], text: string, found: (match: RegExpExecArray, rule: Rule) => T | undefined): T | undefined {
  for (const { pattern, rule } of matchers) {
    const match = pattern.exec(text)
    const result = match ? found(match, rule) : undefined
    if (result !== undefined) return result
  }
  return undefined
}
