/** Runs a shipper in the test's process, with the real disk and loopback connections. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { nodeHttpClient } from '../../../src/host/node-http.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { readSettings } from '../../../src/pipeline/shipper/settings.ts'
import { Shipper } from '../../../src/pipeline/shipper/shipper.ts'
import { temporaryFolder } from '../processor/live.ts'
import { recordingLogger } from '../../recording-logger.ts'

interface Shipping {
  /** Further settings of the input, in flow style. */
  readonly input?: string
  readonly folder?: string
  readonly once?: boolean
}
/** Writes the lines to `app.log`, and ships that file. */
export async function ship(
  texts: readonly string[],
  output: string,
  { input = '', folder = temporaryFolder(), once = true }: Shipping = {},
) {
  const { logger, lines } = recordingLogger()
  const host = nodeHost({ logger })
  const log = join(folder, 'app.log')
  writeFileSync(log, texts.map((text) => `${text}\n`).join(''), { flag: 'a' })
  const shipper = await Shipper.open({
    host,
    http: nodeHttpClient(),
    settings: readSettings(`filebeat.inputs: [{type: filestream, id: a, paths: ['${log}'], ${input}}]\n${output}\n`, 'filebeat.yml'),
    dataDir: join(folder, 'data'),
    workingDir: folder,
    hostName: 'here',
    hostFacts: { name: 'here' },
    stdin: (async function* () {})(),
    stdout: () => {},
    nowMs: () => host.clock.now(),
    offsetOf: () => 0,
    metadata: { beat: 'filebeat' },
    agent: { id: 'agent-id' },
  })
  const ended = shipper.run({ once })
  onTestFinished(() => {
    shipper.stop()
    return ended
  })
  return { shipper, ended, lines, log }
}
export const numbered = (count: number, text = 'line', from = 0): string[] =>
  Array.from({ length: count }, (_, at) => `${text} ${from + at}`)
