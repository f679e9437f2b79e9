/** The folder for the logs of servers that run in the background. */
import { accessSync, constants, mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { UsageError } from '../../program/usage-error.ts'
import { packagePath } from '../../program/package.ts'

/** `logs` next to `bin`, as for Apache's scripts. */
const ownLogs = packagePath('logs')

/**
 * The folder in the environment variable `variable`, or `logs` next to `bin`. If this user cannot write there, because the program belongs
 * to another one, the logs go to the data folder, and standard error says so. Apache's and Ottla's servers ignore such files there. Throws
 * a UsageError if no folder can be written to.
 */
export function logFolder(
  variable: 'LOG_DIR' | 'ZOO_LOG_DIR',
  dataDir: string | undefined,
  { environment = process.env, own = ownLogs }: { environment?: Readonly<Record<string, string | undefined>>; own?: string } = {},
): string {
  const named = environment[variable]
  const candidates = named ? [resolve(named)] : [own, ...(dataDir === undefined ? [] : [resolve(dataDir)])]
  const reasons: string[] = []
  for (const folder of candidates) {
    try {
      mkdirSync(folder, { recursive: true })
      accessSync(folder, constants.W_OK | constants.X_OK)
      if (reasons.length > 0)
        process.stderr.write(
          `The logs are in ${folder}, because this user cannot write to ${own}. ${variable}=FOLDER chooses another place\n`,
        )
      return folder
    } catch (error) {
      reasons.push((error as Error).message)
    }
  }
  throw new UsageError(
    `The log cannot be written to ${candidates.join(' or ')}: ${reasons.join('; ')}. Name a folder of yours with ${variable}=FOLDER`,
  )
}
