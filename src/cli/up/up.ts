/** `ottla up` starts what its options and the data folder ask for, and says when it is ready. It loads only the code of that. */
import { fileURLToPath } from 'node:url'
import type { Surroundings } from '../../local/options.ts'
import { shapeOf } from '../../local/shape.ts'
import { packageVersion } from '../../program/package.ts'
import { typedCommand } from '../../program/typed-command.ts'
import { outliveReaders } from '../../program/until-stopped.ts'
import { endWithNpm } from '../tool/npm-shell.ts'
import { tuneForBroker } from '../tool/tuning.ts'
import { parseUpOptions } from './up-options.ts'

const surroundings: Surroundings = {
  say: (line) => void process.stdout.write(`${line}\n`),
  // Its module is beside this module, and its bundle beside this bundle.
  pipelineScript: fileURLToPath(new URL('./pipeline-process.js', import.meta.url)),
}
const program = () => ({ version: packageVersion(), seconds: process.uptime(), command: (name: string) => typedCommand(name) })

/** Returns the message for the user. Signals stop the servers by then, so its reader may send one at once. */
export async function up(args: readonly string[]): Promise<string> {
  const options = parseUpOptions(args)
  endWithNpm()
  outliveReaders()
  if (options.brokers === 0 && options.zookeepers === 0) {
    const started = await (await import('../../local/search-thread.ts')).startSearchAlone(options, surroundings)
    return (await import('./ready-message.ts')).searchReadyMessage({ ...started, ...program() })
  }
  const shape = shapeOf(options)
  if (shape === undefined) {
    tuneForBroker()
    const started = await (await import('../../local/single.ts')).startSingle(options, surroundings)
    return (await import('./ready-message.ts')).readyMessage({ ...started, ...program() })
  }
  const started = await (await import('../../local/cluster.ts')).startCluster(options, shape, surroundings)
  return started ? (await import('./ready-message.ts')).clusterReadyMessage({ ...started, ...program() }) : ''
}
