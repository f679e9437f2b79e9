/**
 * Reads `filebeat.yml` with everything that Filebeat allows: nested and dotted keys are equivalent, `${NAME:default}` refers to another
 * setting or the environment, and values follow YAML 1.1 (`yes` is true, `010` is 8).
 */
import { isAlias, isMap, isScalar, isSeq, parseDocument, type Document, type Node } from 'yaml'
import { msPer, type DurationUnit } from '../../text/durations.ts'
import { writeJson } from '../../text/json.ts'
import { integerOf } from '../../text/numbers.ts'
import { nearest } from '../../text/near.ts'

export class ShipperConfigError extends Error {}

export type Setting = string | number | bigint | boolean | null | readonly Setting[] | SettingTree
export interface SettingTree {
  readonly [name: string]: Setting
}
/** Limits the size of a file that repeats its own parts by `*name`. */
const aliasesMax = 1_000

export function isTree(value: Setting | undefined): value is SettingTree {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
export function readSettings(text: string, file: string): SettingTree {
  const value = readYaml(text, file) ?? {}
  if (!isTree(value)) throw new ShipperConfigError(`${file}: it has no settings (name: value)`)
  return value
}
/** Reads a file of a folder such as `inputs.d`, which contains a list. */
export function readSettingsList(text: string, file: string): readonly Setting[] {
  const value = readYaml(text, file) ?? []
  if (!Array.isArray(value)) throw new ShipperConfigError(`${file}: it has no list (lines that begin with -)`)
  return value
}
function readYaml(given: string, file: string): Setting | undefined {
  const text = cleaned(given)
  // Of settings with the same name the last one counts, as in Filebeat.
  const document = parseDocument(text, { version: '1.1', merge: false, uniqueKeys: false, intAsBigInt: true })
  const [error] = document.errors
  if (error?.code === 'MULTIPLE_DOCS')
    throw new ShipperConfigError(`${file}:${error.linePos?.[0].line}: a second document begins here (---); a configuration has only one`)
  if (error?.code === 'TAB_AS_INDENT')
    throw new ShipperConfigError(`${file}:${error.linePos?.[0].line}: this line is indented with a tab; YAML needs spaces`)
  if (error) throw new ShipperConfigError(`${file}: ${error.message.split('\n')[0].replace(/:$/, '')}`)
  if (document.contents === null) return undefined
  return nestedIn(new Reader(document, file, text).valueOf(document.contents as Node))
}
/** Old line ends, and the blanks that web pages put into examples, count as ordinary ones outside of values. */
function cleaned(text: string): string {
  return text
    .replace(/\r\n?/g, '\n')
    .replace(/^[ \u00a0]*(?:-[ \u00a0]+)*(?:[\w.@-]+:[ \u00a0]+)?/gm, (beginning) => beginning.replaceAll('\u00a0', ' '))
}

class Reader {
  readonly #document: Document
  readonly #file: string
  readonly #text: string
  #aliases = 0
  constructor(document: Document, file: string, text: string) {
    this.#document = document
    this.#file = file
    this.#text = text
  }
  #fail(reason: string, { range }: Node): never {
    throw new ShipperConfigError(`${this.#file}:${this.#text.slice(0, range?.[0] ?? 0).split(/\r\n|\r|\n/).length}: ${reason}`)
  }
  valueOf(node: Node): Setting {
    if (isAlias(node)) {
      const target = node.resolve(this.#document)
      if (!target || ++this.#aliases > aliasesMax) return this.#fail(`*${node.source} cannot be used here`, node)
      return this.valueOf(target as Node)
    }
    if (isSeq(node)) return node.items.map((item) => this.valueOf(item as Node))
    if (isScalar(node) && typeof node.value === 'bigint') return integerOf(node.value)
    if (isScalar(node)) return node.value instanceof Date ? String(node.source) : ((node.value ?? null) as Setting)
    if (!isMap(node)) return this.#fail('a value was expected', node)
    const inherited: Record<string, Setting> = {}
    const own: Record<string, Setting> = {}
    for (const { key, value } of node.items) {
      const name = isScalar(key) ? key.value : undefined
      if (typeof name === 'boolean' || name === null || name === undefined)
        this.#fail(
          `${isScalar(key) ? String(key.source) : 'a list'} is not a string in YAML 1.1, so it cannot name a setting; put it in quotes`,
          key as Node,
        )
      const inner = value === null ? null : this.valueOf(value as Node)
      if (name !== '<<') own[String(name)] = inner
      else for (const each of Array.isArray(inner) ? inner : [inner]) if (isTree(each as Setting)) Object.assign(inherited, each)
    }
    return { ...inherited, ...own }
  }
}

/** Replaces `${…}` by other settings of `root` or by the values that `variable` returns. */
export function expanded(tree: SettingTree, variable: (name: string) => string | undefined, root: SettingTree = tree): SettingTree {
  const pattern = /\$\{([^}:]+)(?:(:\??)([^}]*))?\}/g
  const valueOf = (value: Setting, place: string, within: readonly string[]): Setting => {
    if (Array.isArray(value)) return value.map((item: Setting, index) => valueOf(item, `${place}.${index}`, within))
    if (isTree(value))
      return Object.fromEntries(
        Object.entries(value).map(([name, inner]) => [name, valueOf(inner, place === '' ? name : `${place}.${name}`, within)]),
      )
    if (typeof value !== 'string' || !value.includes('${')) return value
    const found = (name: string, sign: string | undefined, otherwise: string | undefined): Setting => {
      if (within.includes(name)) throw new ShipperConfigError(`${place}: \${${name}} refers to itself`)
      let setting: Setting | undefined = root
      for (const part of name.split('.')) setting = isTree(setting) && Object.hasOwn(setting, part) ? setting[part] : undefined
      const known = setting === undefined || setting === null ? variable(name) : valueOf(setting, name, [...within, name])
      if (known !== undefined) return known
      if (otherwise !== undefined && sign === ':') return otherwise
      const reason = otherwise || `set it in the environment, or write \${${name}:a default}`
      throw new ShipperConfigError(`${place}: ${name} is neither a setting nor an environment variable; ${reason}`)
    }
    const [whole] = value.matchAll(pattern)
    if (whole?.[0] === value) return found(whole[1], whole[2], whole[3])
    return value.replace(pattern, (_, name: string, sign: string | undefined, otherwise: string | undefined) =>
      String(found(name, sign, otherwise)),
    )
  }
  return valueOf(tree, '', []) as SettingTree
}

function nestedIn(value: Setting): Setting {
  return Array.isArray(value) ? value.map(nestedIn) : isTree(value) ? nested(value) : value
}
/** Expands `a.b: 1` to `a: {b: 1}`. */
function nested(tree: SettingTree): SettingTree {
  const result: Record<string, Setting> = {}
  for (const [name, value] of Object.entries(tree)) {
    const inner = nestedIn(value)
    const path = name.split('.')
    const last = path.pop()!
    let at = result
    for (const part of path) {
      const known = at[part]
      at = at[part] = (isTree(known) ? { ...known } : {}) as Record<string, Setting>
    }
    at[last] = isTree(at[last]) && isTree(inner) ? merged(at[last] as SettingTree, inner) : inner
  }
  return result
}
export function merged(one: SettingTree, other: SettingTree): SettingTree {
  const result: Record<string, Setting> = { ...one }
  for (const [name, value] of Object.entries(other))
    result[name] = isTree(result[name]) && isTree(value) ? merged(result[name] as SettingTree, value) : value
  return result
}

/** The settings of one part. They are read by dotted name. */
export class Section {
  readonly name: string
  readonly #tree: SettingTree
  readonly #read = new Set<string>()
  constructor(name: string, tree: SettingTree) {
    this.name = name
    this.#tree = tree
  }
  get(name: string): Setting | undefined {
    this.#read.add(name.split('.')[0])
    let at: Setting | undefined = this.#tree
    for (const part of name.split('.')) at = isTree(at) && Object.hasOwn(at, part) ? at[part] : undefined
    return at
  }
  text(name: string): string | undefined
  text(name: string, otherwise: string): string
  text(name: string, otherwise?: string): string | undefined {
    const value = this.get(name)
    if (value === undefined || value === null) return otherwise
    return typeof value === 'object' ? this.fail(name, value, 'a single value') : String(value)
  }
  number(name: string, otherwise: number): number {
    const text = this.text(name)
    if (text === undefined) return otherwise
    return Number.isFinite(Number(text)) && text !== '' ? Number(text) : this.fail(name, text, 'a number')
  }
  boolean(name: string, otherwise: boolean): boolean {
    const value = this.get(name)
    if (value === undefined || value === null) return otherwise
    if (typeof value === 'boolean') return value
    return value === 'true' || value === 'false' ? value === 'true' : this.fail(name, value, 'true or false')
  }
  /** A duration in ms, from `10s` or `1m30s`. A bare number means seconds. */
  duration(name: string, otherwiseMs: number): number {
    const text = this.text(name)
    if (text === undefined) return otherwiseMs
    if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text) * 1000
    const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/g)]
    if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) return this.fail(name, text, 'a duration such as 10s')
    return parts.reduce((sum, [, count, unit]) => sum + Number(count) * msPer[unit as DurationUnit], 0)
  }
  /** A size in bytes, from `10MiB`, `5KB` or `100`. */
  size(name: string, otherwise: number): number {
    const text = this.text(name)
    if (text === undefined) return otherwise
    const [, count, unit] = /^\s*(\d+(?:\.\d+)?)\s*(|b|kb|kib|k|mb|mib|m|gb|gib|g)\s*$/i.exec(text) ?? []
    if (count === undefined) return this.fail(name, text, 'a size such as 10MiB')
    return Math.floor(Number(count) * 1024 ** ['b', 'k', 'm', 'g'].indexOf((unit || 'b')[0].toLowerCase()))
  }
  /** A single value counts as a list of one. Values are strings: by YAML's rules `n` becomes "false". */
  list(name: string, otherwise: readonly string[] = []): readonly string[] {
    const value = this.get(name)
    if (value === undefined || value === null) return otherwise
    return (Array.isArray(value) ? value : [value]).map((item: Setting) =>
      item === null ? '' : typeof item === 'object' ? this.fail(name, item, 'a list of single values') : String(item),
    )
  }
  tree(name: string): SettingTree {
    const value = this.get(name)
    if (value === undefined || value === null) return {}
    return isTree(value) ? value : this.fail(name, value, 'names and values')
  }
  sections(name: string): readonly Section[] {
    const value = this.get(name)
    if (value === undefined || value === null) return []
    if (!Array.isArray(value)) return this.fail(name, value, 'a list (lines that begin with -)')
    return value.map((item: Setting, index) =>
      isTree(item)
        ? new Section(`${this.name ? `${this.name}.` : ''}${name}.${index}`, item)
        : this.fail(name, item, 'a list of names and values'),
    )
  }
  section(name: string): Section {
    return new Section(`${this.name ? `${this.name}.` : ''}${name}`, this.tree(name))
  }
  /** Marks settings as known that have no effect here. */
  accept(...names: readonly string[]): void {
    for (const name of names) this.#read.add(name)
  }
  get names(): readonly string[] {
    return Object.keys(this.#tree)
  }
  /** The names that were never read, each with the known name that it resembles. */
  unread(): string[] {
    return this.names
      .filter((name) => !this.#read.has(name))
      .map((name) => {
        const near = nearest(name, this.#read)
        return `${this.name}.${name}${near === undefined ? '' : ` (did you mean ${near}?)`}`
      })
  }
  fail(name: string, found: Setting, wanted: string): never {
    throw new ShipperConfigError(
      `${this.name ? `${this.name}.` : ''}${name}: ${writeJson(found).slice(0, 100)} was found, ${wanted} is needed`,
    )
  }
}
