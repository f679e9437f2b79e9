import { usualBackoff, type Backoff } from '../../../host/retries.ts'
import type { Section } from '../settings.ts'

/** `backoff.init` and `backoff.max`: the pauses between attempts. */
export function backoffOf(settings: Section, otherwise = usualBackoff): Backoff {
  const firstMs = settings.duration('backoff.init', otherwise.firstMs)
  return { firstMs, maxMs: settings.duration('backoff.max', Math.max(firstMs, otherwise.maxMs)) }
}
