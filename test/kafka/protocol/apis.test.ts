import { expect, test } from 'vitest'
import { apis, apiByKey } from '../../../src/kafka/protocol/apis.ts'
import type { Fields } from '../../../src/wire/schema.ts'
import { innerOf } from './inner-fields.ts'

/** The APIs that a broker of 3.9 with ZooKeeper returns in ApiVersions, and 75, which tools use if it is there. */
const keysOfRelease = [...Array.from({ length: 52 }, (_, key) => key), 56, 57, 58, 60, 61, 65, 66, 67, 68, 69, 75]
test('the table has every API of a broker in ZooKeeper mode, in the order of keys', () => {
  expect(apis.map(({ key }) => key)).toEqual(keysOfRelease)
  for (const { key } of apis) expect(apiByKey(key)?.key).toBe(key)
  expect(apiByKey(52)).toBeUndefined()
  expect(apiByKey(-1)).toBeUndefined()
})
test('every array element has at least one byte, so that a short frame cannot announce many', () => {
  const check = (fields: Fields, version: number, path: string, flexible: boolean): void => {
    for (const [name, field] of Object.entries(fields)) {
      const inner = innerOf(field)
      if (!inner || version < field.rules.since || version > field.rules.until) continue
      const plain = Object.values(inner).filter(({ rules }) => version >= rules.since && version <= rules.until)
      expect(flexible || plain.length > 0, `${path}.${name} v${version}`).toBe(true)
      check(inner, version, `${path}.${name}`, flexible)
    }
  }
  for (const api of apis)
    for (let version = api.versions[0]; version <= api.versions[1]; version++)
      for (const side of [api.request, api.response]) check(side.fields, version, side.name, version >= api.flexible)
})
