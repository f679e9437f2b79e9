/** Earlier releases could store two indices of one name, after a full disk. Both must be found. */
import type { Logger } from '../../host/host.ts'
import type { Index } from './searchable-index.ts'

/**
 * `indices` are in the order of their folders. Of those with one name, earlier releases showed and wrote the last one, which keeps the
 * name. The others get one that patterns such as `logs*` match. They keep their aliases for searches, but take no writes through them.
 */
export function withOwnNames(indices: readonly Index[], logger: Logger): { index: Index; name: string }[] {
  const keepers = new Map(indices.map((index) => [index.name, index]))
  const names = new Set(keepers.keys())
  return indices.map((index) => {
    const keeper = keepers.get(index.name)!
    if (keeper === index) return { index, name: index.name }
    let number = 1
    while (names.has(`${index.name}-recovered-${number}`)) number++
    const name = `${index.name}-recovered-${number}`
    names.add(name)
    for (const [alias, options] of index.aliases) {
      const kept = keeper.aliases.get(alias)
      if (!kept) continue
      const isOnly = indices.every((one) => one.name === index.name || !one.aliases.has(alias))
      index.aliases.set(alias, { ...options, is_write_index: false })
      if (isOnly) keeper.aliases.set(alias, { is_write_index: true, ...kept })
    }
    logger.warn('two indices had one name; the hidden one has a new name now. Join them with _reindex', {
      index: index.name,
      newName: name,
    })
    return { index, name }
  })
}
