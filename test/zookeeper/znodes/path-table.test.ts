import fc from 'fast-check'
import { expect, test } from 'vitest'
import { PathTable } from '../../../src/zookeeper/znodes/path-table.ts'

test('the table has what a Map has, after any changes and with any seed', () => {
  const paths = Array.from({ length: 150 }, (_, index) => `/${index}`)
  const change = fc.tuple(fc.constantFrom('set', 'set', 'delete', 'delete another'), fc.constantFrom(...paths))
  fc.assert(
    fc.property(fc.integer(), fc.array(change, { maxLength: 500, size: 'max' }), (seed, changes) => {
      const table = new PathTable<{ path: string }>(seed)
      const model = new Map<string, { path: string }>()
      for (const [kind, path] of changes) {
        const entry = (kind === 'delete' && model.get(path)) || { path }
        if (kind === 'set') {
          table.set(entry)
          model.set(path, entry)
        } else table.delete(entry)
        if (kind === 'delete') model.delete(path)
      }
      expect(table.size).toBe(model.size)
      expect(paths.filter((path) => table.get(path) !== model.get(path))).toEqual([])
    }),
    { numRuns: 300 },
  )
})

test('so many paths that some have equal hashes are all found, also when most are deleted', () => {
  const table = new PathTable<{ path: string }>(1)
  const entries = Array.from({ length: 300_000 }, (_, index) => ({ path: `/queue/item-${String(index).padStart(10, '0')}` }))
  for (const entry of entries) table.set(entry)
  for (const entry of entries.filter((_, index) => index % 30 !== 0)) table.delete(entry)
  expect(entries.filter((entry, index) => table.get(entry.path) !== (index % 30 !== 0 ? undefined : entry))).toEqual([])
})
