/** A shipper with a simulated disk, which prints its events. */
import type { Host } from '../../../src/host/host.ts'
import type { Fields } from '../../../src/pipeline/shipper/event.ts'
import { readSettings } from '../../../src/pipeline/shipper/settings.ts'
import { Shipper } from '../../../src/pipeline/shipper/shipper.ts'
import type { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { hostOn } from '../../kafka/log/bench.ts'

export const startMs = Date.UTC(2026, 11, 18)
/** An input with these settings. */
export const inputOf = (settings: string, paths = '/in.log'): string =>
  `filebeat.inputs:\n- type: filestream\n  id: g\n  paths: ['${paths}']\n${settings
    .split('\n')
    .filter(Boolean)
    .map((line) => `  ${line}\n`)
    .join('')}`

/** Sends everything that exists, and ends. `print` may fail like an output that is down. */
export async function shipped(
  disk: SimulatedDisk,
  config: string,
  print: (line: string) => void = () => {},
  nowMs?: () => number,
): Promise<Fields[]> {
  const events: Fields[] = []
  const take = (line: string): void => {
    print(line)
    events.push(JSON.parse(line) as Fields)
  }
  const shipper = await shipperOn(hostOn(disk, { start: startMs }), config, take, nowMs)
  await shipper.run({ once: true })
  return events
}
export function shipperOn(host: Host, config: string, print: (line: string) => void, nowMs?: () => number): Promise<Shipper> {
  return Shipper.open({
    host,
    settings: readSettings(`${config}output.console: {}\n`, 'filebeat.yml'),
    dataDir: '/data',
    hostName: 'here',
    hostFacts: { name: 'here' },
    stdin: (async function* () {})(),
    workingDir: '/srv/app',
    nowMs: nowMs ?? (() => host.clock.now()),
    stdout: (text) => {
      for (const line of text.split('\n').filter(Boolean)) print(line)
    },
    metadata: { beat: 'filebeat' },
    agent: { type: 'filebeat' },
    offsetOf: (zone, localMs) => (zone === 'Europe/Berlin' ? (localMs > Date.UTC(2026, 5) ? 2 : 1) : 0) * 3_600_000,
    http: { ask: () => Promise.reject(new Error('there is no server')), close: () => {} },
  })
}
