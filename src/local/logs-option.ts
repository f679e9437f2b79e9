/** The values of `ottla up --logs`. */
import { accessSync, constants, statSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '../program/usage-error.ts'

/** `--logs self` means the logs of Ottla's own servers. */
export const ownLogs = 'self'

/** Refuses paths that can never be read. A missing file is read when it appears. */
export function checkLogs(logs: readonly string[]): void {
  for (const path of logs) {
    if (path === ownLogs) continue
    const facts = statSync(path, { throwIfNoEntry: false })
    if (!facts) continue
    if (facts.isDirectory()) throw new UsageError(`--logs ${path} is a folder. Name its files, for example --logs '${join(path, '*.log')}'`)
    try {
      accessSync(path, constants.R_OK)
    } catch {
      throw new UsageError(
        `--logs ${path} cannot be read by this user. Start Ottla as a user who may read it, or change the rights of the file`,
      )
    }
  }
}
export const wantsOwnLogs = (logs: readonly string[]): boolean => logs.includes(ownLogs)
/** The log of a broker and its ZooKeeper in one process. Servers in separate processes have their logs beside it. */
export const ownLogFile = (dataDir: string): string => join(dataDir, 'logs', 'ottla.log')
