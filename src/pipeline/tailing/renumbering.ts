/** Finds the files whose stored ids differ from those that they have now: the device has another number, or the inode was rounded. */
import type { Catalog } from './catalog.ts'
import { inodeOf, isDetached } from './file-state.ts'
import type { Found } from './folders.ts'
import { familyOf } from './rotated-names.ts'

/** The first release stored inodes as floating-point numbers, which are not exact above 2^53. */
const roughly = (id: string): number => Number(inodeOf(id))

/** `present`: the files that match the pattern, by id. */
export async function renumber(catalog: Catalog, present: ReadonlyMap<string, Found>): Promise<void> {
  const byInode = new Map<number, Found[]>()
  for (const found of present.values()) byInode.set(roughly(found.id), [...(byInode.get(roughly(found.id)) ?? []), found])
  for (const one of catalog.all) {
    const { id, path, headSize } = one.state
    if (isDetached(one.state) || present.get(id)?.path === path) continue
    const near = (byInode.get(roughly(id)) ?? []).filter((found) => familyOf(found.path) === familyOf(path))
    const samePath = near.filter((found) => found.path === path)
    // Without checksums, only the name can choose between files whose inodes were rounded to the same number.
    for (const found of headSize === 0 && samePath.length > 0 ? samePath : near) {
      if ((catalog.withId(found.id) ?? one) !== one) continue
      const file = await catalog.guarded(found.path, () => catalog.openFile(found.path, found.id))
      const isSame = file && (await one.isIn(file).catch(() => false))
      await file?.close()
      if (!isSame) continue
      if (found.id !== id) catalog.setId(one, found.id)
      break
    }
  }
}
