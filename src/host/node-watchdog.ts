/** Stops synchronous work that takes too long, such as a regular expression that tries every way to match. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { Script } from 'node:vm'
import type { Watchdog } from './host.ts'

/** Has a value while code of a configuration runs: the function that reports its failures. */
export const ownerOfCode = new AsyncLocalStorage<((error: unknown) => void) | undefined>()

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
    const owner = ownerOfCode.getStore()
    world[key] = work
    try {
      script.runInThisContext({ timeout: Math.max(1, Math.ceil(limitMs)) })
      return true
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return false
      throw error
    } finally {
      world[key] = outer
      // Code that was stopped has not given back its ownership.
      if (ownerOfCode.getStore() !== owner) ownerOfCode.enterWith(owner)
    }
  }
}
