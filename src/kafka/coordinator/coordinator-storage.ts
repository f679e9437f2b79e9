/** Access of a coordinator to the log of its topic. The broker implements it. */

export interface AppendedBatch {
  /** 0, or the error code that a Produce request would receive. */
  readonly errorCode: number
  /** Offset of the batch's first record; −1 after an error. */
  readonly baseOffset: number
}

export interface CoordinatorStorage {
  /**
   * Appends one batch with acks −1. The batch has its place in the log before this returns. The promise resolves when all in-sync
   * replicas have it, or after `timeoutMs`. It never rejects, and promises resolve in the order of the appends.
   */
  append(partition: number, batch: Buffer, timeoutMs: number): Promise<AppendedBatch>
  /**
   * Complete batches from `offset` (undefined: the start of the log) on, about `sizeMax` bytes but at least one batch. Empty at the end of
   * the log. Rejects when the log cannot be read.
   */
  read(partition: number, offset: number | undefined, sizeMax: number): Promise<Buffer>
}
