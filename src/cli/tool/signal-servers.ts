/** Sends a signal to servers, for both stop scripts. */
import { constants } from 'node:os'
import type { FoundProcess } from '../../program/processes.ts'
import { UsageError } from '../../program/usage-error.ts'

/**
 * Sends the signal in the variable SIGNAL, which is a number or a name with or without `SIG`. The default is SIGTERM. Throws a UsageError
 * for an unknown signal.
 */
export function signalServers(servers: readonly FoundProcess[], environment: Readonly<Record<string, string | undefined>>): void {
  const wanted = environment['SIGNAL'] || 'TERM'
  const signal = Object.entries(constants.signals).find(
    ([name, number]) => name === wanted || name === `SIG${wanted}` || String(number) === wanted,
  )?.[0]
  if (signal === undefined)
    throw new UsageError(`SIGNAL=${wanted} is not a signal: nothing was stopped. Without it the servers get SIGTERM`)
  for (const { id } of servers) {
    try {
      process.kill(id, signal as NodeJS.Signals)
    } catch (error) {
      // The server has ended in the meantime.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
}
