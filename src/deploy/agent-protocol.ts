/** What `ottla deploy` and its agent on a host say to each other. */

/** Before each line of the agent, because a login shell may print text of its own. */
export const linePrefix = 'ottla-agent '

export interface AgentRequest {
  readonly operation: string
  readonly input: unknown
  /** The number of bytes behind the line. */
  readonly size: number
}
export type AgentResponse = { readonly output: unknown } | { readonly error: string }
