/** Settings, files and the recorded events of Filebeat 9.5, which must be equal here. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Fields } from '../../../src/pipeline/shipper/event.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { inputOf, shipped, startMs } from './bench.ts'

interface Recording {
  name: string
  input: string
  file: string
  events?: Fields[]
  error?: string
}
const recordings = readFileSync(new URL('recorded-by-filebeat.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Recording)

/** Without the parts that differ between runs, as in the recordings. */
function comparable({
  '@timestamp': time,
  '@metadata': _metadata,
  'agent': _agent,
  'ecs': _ecs,
  'input': _input,
  'host': _host,
  ...rest
}: Fields): Fields {
  return Math.abs(Date.parse(String(time)) - startMs) < 600_000 ? rest : { '@timestamp': time, ...rest }
}

test.each(recordings.map((recording) => [recording.name, recording] as const))('%s', async (_, { input, file, events, error }) => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', Buffer.from(file))
  if (error === undefined) expect((await shipped(disk, inputOf(input))).map(comparable)).toEqual(events)
  else await expect(shipped(disk, inputOf(input))).rejects.toThrow(/filebeat/)
})
