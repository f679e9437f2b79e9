/** Why a store cannot read or write an entry. */

/** Another program has damaged the entry. The message names it. */
export abstract class UnreadableError extends Error {
  /** What an operator calls such an entry, for advice on how to repair it. */
  abstract readonly entryKind: string
}
/** For `catch`: returns an UnreadableError, and throws any other. */
export function unreadable(error: unknown): UnreadableError {
  if (error instanceof UnreadableError) return error
  throw error
}

/** The cluster has no controller. Configurations cannot be written then, because each write is checked against it since 3.9. */
export class NoControllerError extends Error {}
/** The cluster is being migrated to KRaft. */
export class MigrationError extends Error {}
export class TooLargeError extends Error {}
