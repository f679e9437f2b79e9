/** Producers of the real clients. Each resolves with the number of its records and its time. */
import { execFile, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { load } from './processes.js'

const run = promisify(execFile)
export const hasKcat = spawnSync('kcat', ['-V']).status === 0

const kafkajs = (connections) => (port, topic) => load({ port, topic, connections, seconds: 2 }, undefined, 'kafkajs-load.js')

const librdkafka = (connections, folder) => async (port, topic) => {
  const [file, each] = [join(folder, 'records.txt'), 4_000]
  writeFileSync(file, `${'x'.repeat(100)}\n`.repeat(each))
  const settings = ['acks=1', 'linger.ms=0', 'batch.num.messages=1', 'max.in.flight=5'].flatMap((setting) => ['-X', setting])
  const began = performance.now()
  await Promise.all(
    Array.from({ length: connections }, () => run('kcat', ['-P', '-b', `127.0.0.1:${port}`, '-t', topic, ...settings, '-l', file])),
  )
  return { records: connections * each, seconds: (performance.now() - began) / 1000 }
}

const java = (libs) => async (port, topic) => {
  const records = 400_000
  const tool = ['-cp', join(libs, '*'), 'org.apache.kafka.tools.ProducerPerformance', '--topic', topic, '--throughput', '-1']
  const job = ['--num-records', String(records), '--record-size', '1000', '--producer-props', `bootstrap.servers=127.0.0.1:${port}`]
  const { stdout } = await run('java', [...tool, ...job])
  return { records, seconds: records / Number([...stdout.matchAll(/([\d.]+) records\/sec/g)].at(-1)[1]) }
}

/** By the names of their rows. Those whose program is missing are left out. */
export function producers(libs, folder) {
  return {
    'kafkajs, single records, 1 producer': kafkajs(1),
    'kafkajs, single records, 32 producers': kafkajs(32),
    ...(hasKcat && { 'librdkafka, single records, 16 producers': librdkafka(16, folder) }),
    ...(libs && { 'kafka-producer-perf-test, 1,000 B': java(libs) }),
  }
}
