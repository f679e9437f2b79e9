/** zookeeper-server-stop.sh: asks every ZooKeeper server of this user that the scripts here started to stop cleanly. */
import { fail } from '../tool/failure.ts'
import { processesRunning } from '../../program/processes.ts'
import { signalServers } from '../tool/signal-servers.ts'
import { UsageError } from '../../program/usage-error.ts'

const usage = `USAGE: zookeeper-server-stop.sh
Stops every ZooKeeper server of this user that zookeeper-server-start.sh or zkServer.sh has started.
To stop one of several: zkServer.sh stop FILE`

function main(args: readonly string[]): void {
  if (args.includes('--help') || args.includes('-h')) return void process.stdout.write(`${usage}\n`)
  if (args.length > 0) throw new UsageError(`Unknown argument ${args[0]}: nothing was stopped\n${usage}`)
  const inForeground = processesRunning('zk-server.js').filter(({ arguments: words }) => words.includes('start-foreground'))
  const found = [...processesRunning('zookeeper-server-start.js'), ...inForeground]
  if (found.length === 0) throw new UsageError('No zookeeper server to stop')
  signalServers(found, process.env)
}

try {
  main(process.argv.slice(2))
} catch (error) {
  fail(error, { portOption: '', folderOption: '' })
}
