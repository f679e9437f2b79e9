/** Merges the definitions of several templates and of the request that creates an index. Later ones override earlier ones. */
import type { Json } from '../../body/json-text.ts'
import { byName } from '../../body/names.ts'

export function mergeMappings(...all: readonly (Json | undefined)[]): Json {
  const merged: Json = {}
  for (const mappings of all) if (mappings !== undefined) mergeObject(merged, mappings)
  return merged
}

/** One level of a mapping: its parameters and the fields below it. Fields with the same name are replaced, objects are merged. */
function mergeObject(into: Json, from: Json): void {
  for (const [key, value] of Object.entries(from)) {
    if (key === 'properties') {
      const fields = (into['properties'] ??= byName()) as Json
      for (const [name, field] of Object.entries((value ?? {}) as Json)) mergeField(fields, name.split('.'), field as Json)
    } else if (key === 'dynamic_templates') into[key] = mergeNamed((into[key] ?? []) as Json[], value as Json[])
    else into[key] = value
  }
}

function mergeField(fields: Json, [name, ...rest]: string[], field: Json): void {
  const known = Object.hasOwn(fields, name!) ? (fields[name!] as Json) : undefined
  if (rest.length > 0) {
    const parent = isObject(known) ? known! : (fields[name!] = {} as Json)
    mergeField((parent['properties'] ??= byName()) as Json, rest, field)
  } else if (isObject(known) && isObject(field)) mergeObject(known!, field)
  else if (isObject(field)) mergeObject((fields[name!] = {} as Json), field)
  else fields[name!] = field
}

function isObject(field: Json | undefined): boolean {
  return field !== undefined && (field['type'] === undefined || field['type'] === 'object' || field['type'] === 'nested')
}

/** Dynamic templates: a list of objects with one name each. */
function mergeNamed(old: readonly Json[], added: readonly Json[]): Json[] {
  const names = new Set(added.flatMap((one) => Object.keys(one)))
  return [...old.filter((one) => !Object.keys(one).some((name) => names.has(name))), ...added]
}
