/** The rules for topic names (`Topic.validate`). */

const lengthMax = 249
/** The topic of a KRaft quorum. Clients may not create it. */
export const clusterMetadataTopic = '__cluster_metadata'

/** The reason why a name is invalid, in Apache's words, or undefined. */
export function topicNameFault(name: string): string | undefined {
  if (name === '') return 'the empty string is not allowed'
  if (name === '.') return "'.' is not allowed"
  if (name === '..') return "'..' is not allowed"
  if (name.length > lengthMax) return `the length of '${name}' is longer than the max allowed length ${lengthMax}`
  if (!/^[a-zA-Z0-9._-]+$/.test(name)) return `'${name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`
  return undefined
}
/** Metrics replace `.` with `_`, so two topics that differ only there would share their metrics. */
const collisionKey = (name: string): string => name.replaceAll('.', '_')
export function collides(one: string, other: string): boolean {
  return collisionKey(one) === collisionKey(other)
}

/** Indexes beyond this limit are invalid. Every view of the topic allocates an array up to the highest index. */
const partitionsMax = 1_000_000
export const isPartitionIndex = (index: number): boolean => Number.isInteger(index) && index >= 0 && index < partitionsMax
