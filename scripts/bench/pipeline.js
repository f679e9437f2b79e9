/** `npm run bench -- pipeline`: how fast log lines go from stage to stage. Each stage is a row of `stages`. */
import { spawn } from 'node:child_process'
import { closeSync, mkdtempSync, openSync, writeFileSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, here, machine, median, MiB, Processes, runToEnd, sleep } from './processes.js'
import { common, optionsOf } from './options.js'
import { benchProcessor } from './processor.js'

const options = optionsOf('pipeline', {
  quick: common.quick,
  json: common.json,
  stage: { value: 'shipper|processor', words: ['shipper', 'processor'], list: true, says: 'measure only these stages' },
  compression: {
    value: 'CODEC',
    words: ['none', 'gzip', 'snappy', 'lz4', 'zstd'],
    says: 'of the batches that the shipper sends (default: lz4)',
  },
  profile: { value: 'FOLDER', says: 'write CPU profiles of the stages to this folder' },
})
const lineCount = options.quick ? 500_000 : 3_000_000
const rounds = options.quick ? 1 : 3
const processes = new Processes(mkdtempSync(join(tmpdir(), 'ottla-bench-')))
const { folder } = processes

/** Lines as nginx writes them. */
function writeLog(path) {
  const log = openSync(path, 'w')
  for (let from = 0; from < lineCount; from += 50_000) {
    const lines = []
    for (let line = from; line < from + 50_000; line++)
      lines.push(
        `192.0.2.${line % 250} - - [18/Dec/2026:13:${10 + (line % 50)}:36 +0000] "GET /shop/item/${line} HTTP/1.1" 200 ${line % 5000} "-" "Mozilla/5.0 (X11; Linux x86_64; rv:120.0) Gecko/20100101 Firefox/120.0"\n`,
      )
    writeSync(log, lines.join(''))
  }
  closeSync(log)
}
/** Runs a tool to its end. `userCPU` and `maxRSS` are the kernel's own figures. */
async function measured(tool, args) {
  const report = join(folder, 'usage.json')
  const reporting = `process.on('exit',()=>require('fs').writeFileSync(${JSON.stringify(report)},JSON.stringify(process.resourceUsage())))`
  const preload = join(folder, 'usage.cjs')
  writeFileSync(preload, reporting)
  const profiling = options.profile ? ['--cpu-prof', `--cpu-prof-dir=${options.profile}`] : []
  const begin = performance.now()
  const child = spawn(process.execPath, [...profiling, '--require', preload, join(here, '../../dist/cli', tool), ...args], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const code = await new Promise((done) => child.once('exit', done))
  if (code !== 0) throw new Error(`${tool} ended with ${code}`)
  const seconds = (performance.now() - begin) / 1000
  const { default: usage } = await import(`${report}?${begin}`, { with: { type: 'json' } })
  return { seconds, cpuSeconds: (usage.userCPUTime + usage.systemCPUTime) / 1e6, memory: (usage.maxRSS * 1024) / MiB }
}

const stages = {
  async shipper(broker, round) {
    const config = join(folder, 'filebeat.yml')
    writeFileSync(
      config,
      `filebeat.inputs: [{type: filestream, id: a, paths: ['${folder}/access.log']}]\noutput.kafka: {hosts: ['${broker}'], topic: 'lines-${round}', compression: ${options.compression ?? 'lz4'}}\n`,
    )
    return measured('pipeline/filebeat.js', ['--once', '-c', config, '--path.data', join(folder, `shipper-${round}`)])
  },
}

if (options.stage?.includes('processor') ?? true) await benchProcessor(options)
const measuredStages = options.stage?.filter((name) => name !== 'processor') ?? Object.keys(stages)
if (measuredStages.length > 0)
  await runToEnd(processes, async () => {
    const [kafkaPort, zookeeperPort] = [await freePort(), await freePort()]
    const up = [
      'up',
      '--data-dir',
      join(folder, 'data'),
      '--kafka-port',
      kafkaPort,
      '--zookeeper-port',
      zookeeperPort,
      '--host',
      '127.0.0.1',
    ]
    processes.start(process.execPath, [join(here, '../../dist/cli/ottla.js'), ...up.map(String)])
    writeLog(join(folder, 'access.log'))
    await sleep(1_000)
    console.log(`${machine}\n${lineCount} lines of nginx\n`)
    const figures = {}
    for (const name of measuredStages) {
      const runs = []
      for (let round = 0; round < rounds; round++) runs.push(await stages[name](`127.0.0.1:${kafkaPort}`, round))
      const of = (key) => median(runs.map((run) => run[key]))
      figures[name] = {
        linesPerSecond: Math.round(lineCount / of('seconds')),
        microsecondsOfCpuPerLine: (of('cpuSeconds') / lineCount) * 1e6,
        memory: of('memory'),
      }
      const { linesPerSecond, microsecondsOfCpuPerLine, memory } = figures[name]
      console.log(
        `${name.padEnd(12)}${linesPerSecond.toLocaleString('en-US')} lines/s, ${microsecondsOfCpuPerLine.toFixed(2)} µs of CPU for a line, ${Math.round(memory)} MiB at most`,
      )
    }
    if (options.json) writeFileSync(options.json, `${JSON.stringify({ machine, lineCount, figures }, undefined, 2)}\n`)
  })
