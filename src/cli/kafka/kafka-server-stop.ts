/** kafka-server-stop.sh: asks every broker of this user that kafka-server-start.sh started to stop cleanly. */
import { isAbsolute, join } from 'node:path'
import { fail } from '../tool/failure.ts'
import { parseKafkaServerOptions } from './kafka-server-options.ts'
import { isScript, processesRunning, type FoundProcess } from '../../program/processes.ts'
import { signalServers } from '../tool/signal-servers.ts'
import { UsageError } from '../../program/usage-error.ts'

const usage = `USAGE: kafka-server-stop.sh [--process-role=broker] [--node-id=N]
Stops every broker of this user that kafka-server-start.sh has started, or the one whose broker.id is N`

function main(args: readonly string[]): void {
  if (args.includes('--help') || args.includes('-h')) return void process.stdout.write(`${usage}\n`)
  let nodeId: number | undefined
  for (const argument of args) {
    const [, name, value] = /^--(process-role|node-id)=(.+)$/.exec(argument) ?? []
    if (name === 'process-role' && value === 'controller')
      throw new UsageError('No kafka server to stop: no process here is a KRaft controller')
    if (name === 'node-id' && /^[0-9]+$/.test(value)) nodeId = Number(value)
    else if (!(name === 'process-role' && value === 'broker'))
      throw new UsageError(`Unknown option ${argument}: nothing was stopped\n${usage}`)
  }
  const found = processesRunning('kafka-server-start.js').filter((candidate) => nodeId === undefined || brokerIdOf(candidate) === nodeId)
  if (found.length === 0) throw new UsageError(`No kafka server to stop${nodeId === undefined ? '' : ` with broker.id ${nodeId}`}`)
  signalServers(found, process.env)
}

/** The broker id in the file and the overrides of the process. */
function brokerIdOf({ arguments: words, folder }: FoundProcess): number | undefined {
  const script = words.findIndex((word) => isScript(word, 'kafka-server-start.js'))
  const args = words
    .slice(script + 1)
    .map((word) => (folder !== undefined && !word.startsWith('-') && !isAbsolute(word) && !word.includes('=') ? join(folder, word) : word))
  try {
    const options = parseKafkaServerOptions(args)
    if (options.kind !== 'start') return undefined
    const entry = options.entries.findLast(({ key }) => key === 'broker.id' || key === 'node.id')
    return entry && Number(entry.value)
  } catch {
    return undefined // The file is missing or unreadable. A broker without a known id is not stopped.
  }
}

try {
  main(process.argv.slice(2))
} catch (error) {
  fail(error, { portOption: '', folderOption: '' })
}
