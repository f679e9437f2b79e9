import type { Event } from './event/event.ts'

/** Resolves when every output has accepted the events and everything made from them. The source may then forget them. */
export type Deliver = (events: readonly Event[]) => Promise<void>
