/** What the driver requires of the machine of one id, such as a group id or a transactional id. */

/** Deadlines use the monotonic clock, records the wall clock. */
export interface Time {
  /** Monotonic ms. */
  readonly now: number
  /** ms since 1970. */
  readonly wallMs: number
}

/** The inputs that every machine accepts. */
export type Lifecycle =
  /** All records of the partition are replayed. */
  | { kind: 'loaded'; time: Time }
  /** This broker has stopped coordinating the id. The machine answers its waiting requests with the error code. */
  | { kind: 'unloaded'; errorCode: number }

export interface Machine<Input = never, Output = unknown> {
  readonly id: string
  /** Nothing is stored, being stored or expected, so the machine can be forgotten. */
  readonly isVoid: boolean
  /** Monotonic ms at which the machine has to be woken. May be earlier than necessary, never later. */
  readonly wakeAt?: number
  /** An output with a `ticket` answers the input that had it. Each ticket is answered once, and then identifies another request. */
  step(input: Input | Lifecycle): readonly Output[]
}
