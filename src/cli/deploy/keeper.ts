/** `keeper.js LOG SCRIPT CONFIG` keeps one server running on a host without systemd. Init scripts of `ottla deploy` start it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { consoleLogger } from '../../host/logger.ts'
import { nodeHost } from '../../host/node.ts'
import { rotatingSink } from '../../program/daemon.ts'
import { Supervisor } from '../../local/supervisor.ts'

const retryMs = 2_000

async function main([logFile, script, ...args]: readonly string[]): Promise<void> {
  // Both processes append to one file, and only the server rotates it. This one writes few lines.
  const log = consoleLogger({ clock: nodeHost().clock, sink: rotatingSink(`${logFile}.keeper`, { count: 1 }) }).named('keeper')
  let isStopping = false
  let supervisor: Supervisor | undefined
  const stop = (): void => {
    isStopping = true
    void supervisor?.stop([]).then(() => process.exit(0))
  }
  process.on('SIGTERM', stop)
  process.on('SIGINT', stop)
  process.on('SIGHUP', () => {})
  while (!isStopping) {
    supervisor = new Supervisor([{ name: 'The server', script, args, logFile }], {
      restart: true,
      say: (line) => log.warn(line),
      onAllEnded: () => {},
    })
    try {
      return await supervisor.start()
    } catch (error) {
      // The supervisor gives up when a first start fails. At boot, the other hosts may come later.
      log.warn('the server did not start and is started again', { because: (error as Error).message })
      await sleep(retryMs)
    }
  }
}

await main(process.argv.slice(2))
