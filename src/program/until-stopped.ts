/** Runs a server in the foreground until a signal asks it to stop. */

interface Stoppable {
  stop(): Promise<void>
}

/** The program that reads the log may end first, such as `head`. The server then continues and still stops cleanly. */
export function outliveReaders(): void {
  for (const output of [process.stdout, process.stderr]) output.on('error', () => {})
}

/**
 * SIGINT and SIGTERM stop the server cleanly and end the process with code 0. So does SIGHUP, except with `ignoreHangup`, because a daemon
 * outlives its terminal. A second SIGINT ends the process at once. Acknowledged data is safe, and the next start recovers.
 */
export function untilStopped(server: Stoppable, { say, ignoreHangup = false }: { say(text: string): void; ignoreHangup?: boolean }): void {
  outliveReaders()
  let stopping = false
  const stop = (signal: NodeJS.Signals): void => {
    if (stopping) {
      if (signal === 'SIGINT') process.exit(130)
      return
    }
    stopping = true
    say(`${signal}: stopping`)
    server.stop().then(
      () => process.exit(0),
      (error: unknown) => {
        process.stderr.write(`The stop was not clean: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`)
        process.exit(1)
      },
    )
  }
  process.on('SIGINT', stop)
  process.on('SIGTERM', stop)
  if (ignoreHangup) process.on('SIGHUP', () => {})
  else process.on('SIGHUP', stop)
}
