/** The built program ships to a broker while it is killed, its files rotate and the broker stops. Every line must arrive once. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { Fetcher } from '../../../src/kafka/client/fetcher.ts'
import { decodeBatches } from '../../../src/kafka/records/decode.ts'
import { Ottla } from '../../../src/ottla.ts'
import type { Fields } from '../../../src/pipeline/shipper/event.ts'

const program = fileURLToPath(new URL('../../../dist/cli/pipeline/filebeat.js', import.meta.url))
const host = nodeHost({ logger: silentLogger })
let folder: string
let ottla: Ottla
let shipper: ChildProcess | undefined

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ottla-shipper-'))
  ottla = await Ottla.start({ broker: { 'num.partitions': '3' } })
})
afterEach(async () => {
  shipper?.kill('SIGKILL')
  await ottla.stop()
  rmSync(folder, { recursive: true, force: true })
})

function configure(output = ''): void {
  writeFileSync(
    join(folder, 'filebeat.yml'),
    `filebeat.inputs:\n- {type: filestream, id: a, paths: ['${folder}/*.log*'], prospector.scanner.check_interval: 100ms}\noutput.kafka: {hosts: ['${ottla.bootstrapServers}'], topic: lines, ${output}}\n`,
  )
}
const start = (...more: string[]): ChildProcess =>
  (shipper = spawn(process.execPath, [program, '--path.home', folder, ...more], { stdio: ['ignore', 'ignore', 'pipe'] }))
async function kill(signal: NodeJS.Signals): Promise<void> {
  const exited = once(shipper!, 'exit')
  shipper!.kill(signal)
  await exited
}
/** All records of the topic, by their message. */
async function received(count: number): Promise<Fields[]> {
  const client = new KafkaClient({ host, bootstrapServers: ottla.bootstrapServers, clientId: 'test' })
  const { partitions } = await client.topic('lines')
  const fetcher = new Fetcher({ host, client })
  fetcher.assign(partitions.map(({ partitionIndex: partition }) => ({ topic: 'lines', partition, offset: 0 })))
  const events: Fields[] = []
  for (let quiet = 0; quiet < (events.length < count ? 40 : 1); quiet++)
    for (const fetched of await fetcher.poll(250)) {
      quiet = -1
      for (const { records } of decodeBatches(fetched.records))
        for (const { offset, value } of records) {
          if (offset >= fetched.fetchOffset) events.push(JSON.parse(String(value)) as Fields)
          fetcher.seek(fetched, offset + 1)
        }
    }
  fetcher.close()
  await client.close()
  return events
}
const numbersOf = (events: readonly Fields[]) =>
  events.map(({ message }) => Number(/^line (\d+)/.exec(String(message))![1])).toSorted((a, b) => a - b)
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)

test('a shipper that is killed again and again neither duplicates nor loses a line, although the files rotate', async () => {
  configure('compression: none')
  const log = join(folder, 'app.log')
  let count = 0
  const write = (lines: number) => {
    appendFileSync(log, Array.from({ length: lines }, () => `line ${count++} ${'x'.repeat(100)}\n`).join(''))
  }
  write(20_000)
  for (let round = 0; round < 3; round++) {
    start()
    // Long enough to be in the middle of its work, and different each time.
    for (let step = 0; step < 8 + 3 * round; step++) {
      write(1_000)
      await host.timers.sleep(60)
    }
    await kill('SIGKILL')
    renameSync(log, `${log}.${round}`)
    write(10)
  }
  start('--once')
  const [code] = (await once(shipper!, 'exit')) as [number]
  expect(code).toBe(0)
  expect(numbersOf(await received(count))).toEqual(upTo(count))
}, 60_000)
