/** The settings of an index as a flat table of strings, whatever form the request had. */
import { byName } from '../body/names.ts'
import { illegalArgument } from '../body/errors.ts'
import { checkSettingName } from './setting-names.ts'
import { millisecondsOf } from '../body/units.ts'

export type FlatSettings = Record<string, string | string[] | null>

function flatten(value: unknown, prefix: string, into: FlatSettings): void {
  if (value === null) into[prefix] = null
  else if (Array.isArray(value)) into[prefix] = value.map(String)
  else if (typeof value === 'object')
    for (const [key, member] of Object.entries(value as object)) flatten(member, prefix === '' ? key : `${prefix}.${key}`, into)
  else into[prefix] = String(value)
}

/** `{number_of_shards: 1}`, `{index: {…}}` and `{'index.number_of_shards': 1}` are equivalent. */
export function flatSettings(body: unknown): FlatSettings {
  const flat: FlatSettings = {}
  flatten(body ?? {}, '', flat)
  const named: FlatSettings = {}
  for (const [key, value] of Object.entries(flat)) if (key !== '') named[key.startsWith('index.') ? key : `index.${key}`] = value
  return named
}

export function nestedSettings(flat: Readonly<FlatSettings>): Record<string, unknown> {
  const nested = byName()
  for (const key of Object.keys(flat).sort()) {
    if (flat[key] === null) continue
    const path = key.split('.')
    let at = nested
    for (const [index, part] of path.entries()) {
      if (index === path.length - 1) at[part] = flat[key]
      else {
        const next = at[part]
        // If both `a` and `a.b` are set, the second one keeps its dotted name.
        if (next !== undefined && (typeof next !== 'object' || Array.isArray(next))) {
          at[path.slice(index).join('.')] = flat[key]
          break
        }
        at = (at[part] ??= byName()) as Record<string, unknown>
      }
    }
  }
  return nested
}

/** Refuses an unknown name, and a value that would switch off a limit or the refreshes without a word. */
export function checkSettings(settings: FlatSettings): void {
  for (const [name, value] of Object.entries(settings)) {
    // Any name can be reset, because an index may have a setting that this release does not know.
    if (value === null) continue
    checkSettingName(name)
    if (name === 'index.refresh_interval') millisecondsOf(value, name)
    if (/^index\.(?:number_of_\w+|max_\w+|mapping\.\w+\.limit)$/.test(name) && !/^\d+$/.test(String(value)))
      throw illegalArgument(`Failed to parse value [${String(value)}] for setting [${name}]`)
  }
}
