/** The version of a document, up to 2^63−1. Columns keep the nearest double, and the rest where that is not enough. */
import { integerOf } from '../../text/numbers.ts'

/** A `bigint` above 2^53, so that equal versions are identical. */
export type Version = number | bigint
export const versionMax = 2n ** 63n - 1n

export const restOf = (version: Version): number => (typeof version === 'bigint' ? Number(version - BigInt(Number(version))) : 0)
export const versionOf = (nearest: number, rest = 0): Version =>
  nearest > Number.MAX_SAFE_INTEGER && Number.isFinite(nearest) ? BigInt(nearest) + BigInt(rest) : nearest
export const versionAfter = (version: Version): Version =>
  version >= Number.MAX_SAFE_INTEGER && Number.isFinite(Number(version)) ? integerOf(BigInt(version) + 1n) : Number(version) + 1
