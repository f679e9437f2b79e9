/**
 * Ends this process together with the npm that runs it.
 *
 * npm and npx run a command through `sh -c` and send SIGTERM only to that shell. Many shells then end without passing it on, and the
 * command would keep its ports and folders. An npm that is killed leaves the shell running as well.
 */
import { argumentsOf, isRunning, parentOf } from '../../program/processes.ts'

const pollMs = 250

/** Sends this process a SIGTERM when npm, or the shell between them, has ended. Does nothing for a command in the background. */
export function endWithNpm(): void {
  if (process.env['npm_lifecycle_script'] === undefined) return
  const parent = process.ppid
  if (!waitsForItsCommand(argumentsOf(parent))) return
  const above = parentOf(parent)
  const npm = above !== undefined && isNpm(argumentsOf(above)) ? above : undefined
  const timer = setInterval(() => {
    if (process.ppid === parent && (npm === undefined || isRunning(npm))) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, pollMs)
  timer.unref()
}

/** Whether a process with this command line is npm, or a shell that waits until its command ends. */
export function waitsForItsCommand(parent: readonly string[]): boolean {
  if (isNpm(parent)) return true
  // `ottla up &` runs in the background and outlives its shell. `a && b`, `2>&1` and `&>file` do not.
  const script = /^\S*sh -c (.*)$/s.exec(parent.join(' '))?.[1]
  return script !== undefined && !/(?<![&>])&(?![&>])/.test(script)
}
/** npm replaces its command line with a title. */
const isNpm = (words: readonly string[]): boolean => words.join(' ').startsWith('npm ')
