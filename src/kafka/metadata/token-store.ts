/** What all brokers know about delegation tokens. The secret part is not stored: brokers derive it from the id. */

export interface TokenStore {
  /** Passes on each token: all before it resolves, then each change. */
  follow(receive: TokenReceiver): Promise<void>
  stop(): Promise<void>
  /** Adds or replaces a token. Like `remove`, it resolves when this broker has received the change; the others follow. */
  set(facts: TokenFacts): Promise<void>
  remove(id: string): Promise<void>
}
/** `facts` is undefined for a token that is removed or cannot be read. */
export type TokenReceiver = (id: string, facts: TokenFacts | undefined) => void

/** Principals are `User:NAME`. Times are in ms since 1970. */
export interface TokenFacts {
  readonly id: string
  readonly owner: string
  /** Who asked for the token. */
  readonly requester: string
  readonly renewers: readonly string[]
  readonly issuedAt: number
  readonly expiresAt: number
  /** The token cannot be renewed beyond this time. */
  readonly endsAt: number
}
