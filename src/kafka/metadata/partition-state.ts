/** The leader and the ISR of a partition, as the controller has decided them. */

export const noLeader = -1
/** The leader that UpdateMetadata contains for a partition that is being deleted. */
export const leaderDuringDelete = -2
export const recoveryStates = { recovered: 0, recovering: 1 } as const

export interface PartitionState {
  readonly leader: number
  readonly leaderEpoch: number
  /** In the order that the controller has written. Proposals are compared as lists. */
  readonly isr: readonly number[]
  /** 1 after an unclean election, until the leader has recovered. */
  readonly leaderRecoveryState: number
  readonly controllerEpoch: number
  /** Rises with each change of the state. */
  readonly partitionEpoch: number
}
