/** Limits the number of concurrent reads and writes of metadata. */

const batchSize = 1_000

/** Maps items to promises, with a limited number at a time. */
export async function inBatches<T, R>(items: readonly T[], map: (item: T) => Promise<R>): Promise<R[]> {
  if (items.length <= batchSize) return Promise.all(items.map(map))
  const results: R[] = []
  for (let from = 0; from < items.length; from += batchSize)
    results.push(...(await Promise.all(items.slice(from, from + batchSize).map(map))))
  return results
}
