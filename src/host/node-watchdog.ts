/** Stops synchronous work that takes too long, such as a regular expression that tries every way to match. */
import { Script } from 'node:vm'
import type { Watchdog } from './host.ts'

/**
 * Returns a function that runs `work`, and returns false when that took longer than `limitMs`. The work is then stopped where it stood, and
 * no `catch` or `finally` in it runs. A call costs a tenth of a millisecond, so give it the work of many events.
 */
export function nodeWatchdog(): Watchdog {
  const world = globalThis as unknown as Record<symbol, () => void>
  // Only code that a script starts can be stopped; the script finds the work through a global symbol.
  const key = Symbol.for('ottla.watchdog')
  const script = new Script("globalThis[Symbol.for('ottla.watchdog')]()")
  return (work, limitMs) => {
    const outer = world[key]
    world[key] = work
    try {
      script.runInThisContext({ timeout: Math.max(1, Math.ceil(limitMs)) })
      return true
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return false
      throw error
    } finally {
      world[key] = outer
    }
  }
}
