/**
 * Lines go from a file through `filebeat`, Kafka and `logstash` into an index, while each of them is killed, the file is rotated and the
 * index is away. `ottla pipeline audit` must find each line once. `SOAK=minutes` sets the duration.
 */
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Store } from '../../pipeline/processor/store.ts'
import { run, until } from '../process.ts'
import { unique } from '../programs.ts'
import { program, useCluster } from '../target.ts'
import { Stage } from './stage.ts'

const soakMs = Number(process.env.SOAK || '1') * 60_000
const linesPerSecond = 2_000
const folder = mkdtempSync(join(tmpdir(), 'ottla-pipeline-'))
const log = join(folder, 'app.log')
const topic = unique('lines')
const cluster = useCluster({ kafka: { config: { 'num.partitions': 3, 'group.min.session.timeout.ms': 1_000 } } })
const store = new Store()
const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms))

const stageOf = (name: string, options: readonly string[]): Stage => new Stage(program(name), options, folder)
const stages: Stage[] = []
afterAll(async () => {
  for (const stage of stages) await stage.kill()
  await store.stop()
  rmSync(folder, { recursive: true, force: true })
})

let rotations = 0
const rotate = {
  renamed: () => renameSync(log, `${log}.${++rotations}`),
  copied: () => {
    copyFileSync(log, `${log}.${++rotations}`)
    truncateSync(log)
  },
}

test(
  'every line becomes one document, whatever is killed, rotated or away',
  async () => {
    await store.start()
    writeFileSync(
      join(folder, 'filebeat.yml'),
      `filebeat.inputs: [{type: filestream, id: app, paths: ['${log}*'], prospector.scanner.check_interval: 1s}]\noutput.kafka: {hosts: ['${cluster.kafka.address}'], topic: ${topic}}\n`,
    )
    writeFileSync(
      join(folder, 'pipeline.conf'),
      `input { kafka { bootstrap_servers => "${cluster.kafka.address}" topics => "${topic}" codec => json auto_offset_reset => earliest session_timeout_ms => 3000 heartbeat_interval_ms => 500 } }\noutput { elasticsearch { hosts => ["${store.url}"] index => "lines" } }\n`,
    )
    const shipper = stageOf('filebeat', ['-e', '-c', join(folder, 'filebeat.yml'), '--path.data', join(folder, 'shipper')])
    const processor = stageOf('logstash', ['-f', join(folder, 'pipeline.conf'), '--path.data', join(folder, 'data'), '--api.enabled=false'])
    stages.push(shipper, processor)

    let count = 0
    const write = (lines: number): void => {
      for (let left = lines; left > 0; left--) {
        const number = count++
        appendFileSync(
          log,
          number % 500 === 0 ? Buffer.from(`line ${number} \xff\xfe\n`, 'latin1') : `line ${number} ${'x'.repeat(number % 200)}\n`,
        )
      }
    }
    write(1)
    for (const stage of stages) stage.start()
    const writing = setInterval(() => write(linesPerSecond / 20), 50)

    const faults: Readonly<Record<string, () => Promise<void>>> = {
      'filebeat is killed': async () => {
        await shipper.kill()
        shipper.start()
      },
      'logstash is killed': async () => {
        await processor.kill()
        processor.start()
      },
      'the broker is killed': async () => {
        await cluster.kafka.kill()
        await cluster.kafka.start()
      },
      'the broker restarts': async () => {
        await cluster.kafka.stop()
        await cluster.kafka.start()
      },
      'the index is away': async () => {
        await store.stop()
        await sleep(Math.min(soakMs / 4, 180_000))
        await store.start()
      },
      // Each one costs an attempt, and after a long absence the next attempt comes half a minute later: do not pile them up.
      'the index is busy': async () => void store.troubles.splice(0, Infinity, 429, 'break'),
      'the file is rotated again and again': async () => {
        for (let round = 0; round < 10; round++) {
          rotate[round % 2 === 0 ? 'renamed' : 'copied']()
          write(50)
          await sleep(200)
        }
      },
    }
    const told: string[] = []
    for (const end = Date.now() + soakMs; Date.now() < end;)
      for (const [name, happen] of Object.entries(faults)) {
        told.push(name)
        await happen()
        await sleep(2_000)
      }
    clearInterval(writing)

    for (let known = -1, quietSince = Date.now(); store.documents.size < count; await sleep(500)) {
      for (const stage of stages) if (stage.hasEnded) throw new Error('a program ended by itself')
      if (store.documents.size !== known) [known, quietSince] = [store.documents.size, Date.now()]
      else if (Date.now() - quietSince > 180_000) break
    }
    const options = ['--bootstrap-server', cluster.kafka.address, '--topic', topic, '--file', `${log}*`, '--index', 'lines']
    const audit = await run(program('ottla'), [
      'pipeline',
      'audit',
      ...options,
      '--hosts',
      store.url,
      '--dead-letters',
      join(folder, 'data/dead_letter_queue'),
      '--json',
    ])
    const context = `${told.join(', ')}\n${shipper.output.slice(-5_000)}\n${processor.output.slice(-5_000)}`
    expect(JSON.parse(audit.stdout), context).toEqual({
      lines: count,
      records: count,
      documents: count,
      deadLetters: 0,
      gaps: 0,
      named: [],
    })
  },
  soakMs + 600_000,
)

const registryOf = (name: string): string => {
  const path = join(folder, name, 'registry.json')
  return existsSync(path) ? readFileSync(path, 'utf8') : ''
}
/** The most memory that a process has used, in MB. */
const memoryOf = (pid: number): number => Number(/VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024

test('a long backlog does not grow the memory of filebeat or logstash', async () => {
  const [name, old] = [unique('backlog'), join(folder, 'old.log')]
  const count = 1_000_000
  for (let from = 0; from < count; from += 10_000)
    appendFileSync(
      old,
      Array.from({ length: 10_000 }, (_, index) => `line ${from + index} ${'some words of a usual length '.repeat(6)}\n`).join(''),
    )
  writeFileSync(
    join(folder, 'backlog.yml'),
    `filebeat.inputs: [{type: filestream, id: old, paths: ['${old}']}]\noutput.kafka: {hosts: ['${cluster.kafka.address}'], topic: ${name}}\n`,
  )
  const shipper = stageOf('filebeat', ['-c', join(folder, 'backlog.yml'), '--path.data', join(folder, 'backlog-shipper')])
  const out = join(folder, 'backlog.txt')
  const processor = stageOf('logstash', [
    '-e',
    `input { kafka { bootstrap_servers => "${cluster.kafka.address}" topics => "${name}" group_id => "${name}" codec => json auto_offset_reset => earliest } } output { file { path => "${out}" codec => line { format => "%{message}" } } }`,
    '--path.data',
    join(folder, 'backlog-data'),
    '--api.enabled=false',
  ])
  stages.push(shipper, processor)
  shipper.start()
  await until('filebeat has read the file', () => registryOf('backlog-shipper').includes(`"offset":${statSync(old).size}`), 600_000)
  processor.start()
  await until('logstash has written every line', () => existsSync(out) && statSync(out).size === statSync(old).size, 600_000)
  expect(memoryOf(shipper.pid)).toBeLessThan(400)
  expect(memoryOf(processor.pid)).toBeLessThan(400)
}, 1_500_000)
