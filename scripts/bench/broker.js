/**
 * `npm run bench`, or `npm run bench -- broker`: start-up, memory at rest, throughput, and requests with a single record. Every figure is
 * the median of several runs after a warm-up, and the servers take turns. KAFKA_LIBS=<folder with the jars of Kafka 3.9> also measures
 * Apache's broker and ZooKeeper, `--against FOLDER` another build of Ottla. `--help` lists the options.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Figures } from './figures.js'
import { common, kafkaLibs, makersOf, optionsOf, refuse } from './options.js'
import {
  cpuSeconds,
  fetchJobs,
  freePort,
  here,
  javaOptions,
  load,
  log4jText,
  machine,
  MiB,
  onLinux,
  Processes,
  residentMiB,
  runToEnd,
  sleep,
  stop,
  touchPages,
} from './processes.js'
import { hasKcat, producers } from './clients.js'
import { undisturbed } from './stolen.js'

const parts = ['start', 'batches', 'single', 'clients']
const {
  quick,
  only = parts,
  rounds,
  json: jsonFile,
  against,
  floor,
} = optionsOf('broker', {
  quick: common.quick,
  json: common.json,
  only: { value: parts.join(), words: parts, list: true, says: 'measure these rows' },
  rounds: { value: 'N', number: true, says: 'runs of Apache and of Ottla (5, or 3 with --quick); a shared machine needs more' },
  against: { value: 'FOLDER', says: 'compare with the build in this checkout; a row that is a tenth worse is an error' },
  floor: { says: 'also measure bare sockets and files that only copy' },
})
if (against && !existsSync(join(against, 'dist/cli'))) refuse(`${against} has no build of Ottla; run npm run build there`)
const libs = kafkaLibs()
const makers = [...makersOf({}, libs), ...(against ? ['before'] : []), ...(floor ? ['floor'] : [])]
const runs = rounds ?? (quick ? 3 : 5)
const folder = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const processes = new Processes(folder)
const start = (command, args) => processes.start(command, args)
const figures = new Figures()

/** Starts both services on a new folder and returns how to reach and stop them. */
async function startServers(maker, name, port) {
  if (maker === 'floor') return copier(port)
  const zookeeperPort = await freePort()
  return maker === 'apache' ? apache(name, port, zookeeperPort) : ottla(name, port, zookeeperPort, maker === 'before' ? against : undefined)
}
function copier(port) {
  const began = Date.now()
  const child = start(process.execPath, [join(here, 'floor.js'), String(port), folder])
  return { port, began, processes: [child], broker: child, stop: () => stop(child) }
}
function ottla(name, port, zookeeperPort, checkout = join(here, '../..')) {
  const ports = ['--kafka-port', port, '--zookeeper-port', zookeeperPort].map(String)
  const began = Date.now()
  const child = start(resolve(checkout, 'bin/ottla'), ['up', '--data-dir', join(folder, name), '--host', '127.0.0.1', ...ports])
  return { port, began, processes: [child], broker: child, stop: () => stop(child) }
}
function apache(name, port, zookeeperPort) {
  const data = join(folder, name)
  mkdirSync(data, { recursive: true })
  writeFileSync(join(data, 'log4j.properties'), log4jText)
  writeFileSync(
    join(data, 'zoo.cfg'),
    `dataDir=${join(data, 'zookeeper')}\nclientPort=${zookeeperPort}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\nmaxClientCnxns=0\n`,
  )
  writeFileSync(
    join(data, 'server.properties'),
    `broker.id=0\nlisteners=PLAINTEXT://127.0.0.1:${port}\nlog.dirs=${join(data, 'kafka')}\nzookeeper.connect=127.0.0.1:${zookeeperPort}\noffsets.topic.replication.factor=1\n`,
  )
  const options = javaOptions(libs, join(data, 'log4j.properties'))
  const began = Date.now()
  const zookeeper = start('java', [
    '-Xmx512M',
    '-Xms512M',
    ...options,
    'org.apache.zookeeper.server.quorum.QuorumPeerMain',
    join(data, 'zoo.cfg'),
  ])
  const broker = start('java', ['-Xmx1G', '-Xms1G', ...options, 'kafka.Kafka', join(data, 'server.properties')])
  const stopBoth = async () => {
    await stop(broker)
    await stop(zookeeper)
  }
  return { port, began, processes: [zookeeper, broker], broker, stop: stopBoth }
}

async function measureStart(maker, run) {
  const name = `${maker}-start-${run}`
  const port = await freePort()
  let starting
  const { at } = await load({ kind: 'ready', port, topic: 'first', patienceMs: 60_000 }, () => (starting = startServers(maker, name, port)))
  const server = await starting
  figures.note('start to first acknowledged record', 's', maker, (at - server.began) / 1000)
  if (onLinux) {
    await sleep(quick ? 2_000 : 5_000)
    const resident = server.processes.reduce((sum, child) => sum + residentMiB(child), 0)
    figures.note('memory at rest, both services', 'MiB', maker, resident)
  }
  await server.stop()
  rmSync(join(folder, name), { recursive: true, force: true })
}

/** Runs `job` and adds the CPU seconds of the broker. */
function withCpu({ port, broker }, job, prepare) {
  return undisturbed(async () => {
    const before = onLinux ? cpuSeconds(broker) : NaN
    const result = await (typeof job === 'function' ? job() : load({ ...job, port }))
    return { ...result, cpu: (onLinux ? cpuSeconds(broker) : NaN) - before }
  }, prepare)
}
async function measureBatches(maker, server, run, words, records, size) {
  const bytes = (quick ? 256 : 512) * MiB
  const note = (name, unit, value, better) => run >= 0 && figures.note(`${name}, ${words}`, unit, maker, value, better)
  const ports = [server.port]
  let topic
  const newTopic = async (tries) => {
    if (topic) await load({ kind: 'deleted', ports, topic })
    topic = `t-${records}-${run + 2}-${tries}`
    await load({ kind: 'created', ports, topic, configs: { 'file.delete.delay.ms': 0 } })
    // A virtual machine gives free memory back to its host soon.
    touchPages(folder, bytes * 1.5)
  }
  const produce = () => load({ kind: 'produce', port: server.port, topic, records, size, bytes, inFlight: 10, connections: 2 })
  const written = await withCpu(server, produce, newTopic)
  note('produce', 'MB/s', written.bytes / 1e6 / written.seconds, 'more')
  note('produce, CPU', 's/GB', written.cpu / (written.bytes / 1e9))
  note('produce, p99', 'ms', written.p99)
  for (const [name, job] of fetchJobs(bytes)) {
    const read = await withCpu(server, { ...job, topic })
    note(name, 'MB/s', read.bytes / 1e6 / read.seconds, 'more')
    note(`${name}, CPU`, 's/GB', read.cpu / (read.bytes / 1e9))
  }
  if (hasKcat && maker !== 'floor') {
    const consumed = await withCpu(server, () => consumeWithKcat(server.port, topic, written.records))
    note('consume with librdkafka', 'MB/s', written.bytes / 1e6 / consumed.seconds, 'more')
    note('consume with librdkafka, CPU', 's/GB', consumed.cpu / (written.bytes / 1e9))
  }
  await load({ kind: 'deleted', ports, topic })
}
function consumeWithKcat(port, topic, count) {
  const began = performance.now()
  // Prints nothing for a record, so that the time is that of librdkafka. With `-e` instead of a count, it would wait half a second for an
  // empty response at the end.
  const args = ['-C', '-b', `127.0.0.1:${port}`, '-t', topic, '-o', 'beginning', '-c', String(count), '-q', '-f', '']
  const { status, stderr } = spawnSync('kcat', args, { stdio: ['ignore', 'ignore', 'pipe'] })
  if (status !== 0) throw new Error(`kcat ended with ${status}: ${stderr}`)
  return { seconds: (performance.now() - began) / 1000 }
}
async function measureRequests(maker, server, run, connections, inFlight) {
  const topic = `small-${connections}-${inFlight}`
  if (run < 0) await load({ kind: 'ready', port: server.port, topic, patienceMs: 10_000 })
  const job = { kind: 'requests', topic, size: 100, connections, inFlight, seconds: quick ? 1 : 2 }
  const { requests, seconds, p99, cpu } = await withCpu(server, job)
  if (run < 0) return
  const name = `single records, ${connections} × ${inFlight}`
  figures.note(name, '/s', maker, requests / seconds, 'more')
  // The load also runs for a quarter of its time before it counts.
  figures.note(`${name}, CPU`, 'µs', maker, (cpu * 1e6) / (requests * 1.25))
  figures.note(`${name}, p99`, 'ms', maker, p99)
}

async function measureClient(maker, { port }, run, name, produce) {
  if (maker === 'floor') return
  const topic = `client-${name.replace(/\W+/g, '-')}-${run + 1}`
  await load({ kind: 'created', ports: [port], topic, configs: { 'file.delete.delay.ms': 0 } })
  const { records, seconds } = await undisturbed(() => produce(port, topic))
  if (run >= 0) figures.note(name, '/s', maker, records / seconds, 'more')
  await load({ kind: 'deleted', ports: [port], topic })
}

async function main() {
  if (only.includes('start')) for (let run = 0; run < runs; run++) for (const maker of makers) await measureStart(maker, run)
  const servers = new Map()
  for (const maker of makers) {
    const port = await freePort()
    servers.set(maker, await startServers(maker, `${maker}-load`, port))
    await load({ kind: 'ready', port, topic: 'warm', patienceMs: 60_000 })
  }
  const takeTurns = async (warmUps, measure) => {
    for (let run = -warmUps; run < runs; run++) for (const [maker, server] of servers) await measure(maker, server, run)
  }
  if (only.includes('batches')) {
    await takeTurns(2, (maker, server, run) => measureBatches(maker, server, run, '500 × 1,000 B', 500, 1000))
    await takeTurns(1, (maker, server, run) => measureBatches(maker, server, run, '5,000 × 100 B', 5000, 100))
  }
  if (only.includes('single')) {
    await takeTurns(1, (maker, server, run) => measureRequests(maker, server, run, 1, 1))
    await takeTurns(1, (maker, server, run) => measureRequests(maker, server, run, 64, 1))
    await takeTurns(1, (maker, server, run) => measureRequests(maker, server, run, 64, 5))
  }
  for (const [name, produce] of only.includes('clients') ? Object.entries(producers(libs, folder)) : [])
    await takeTurns(1, (maker, server, run) => measureClient(maker, server, run, name, produce))
  for (const server of servers.values()) await server.stop()

  console.log(`${machine}\n\n${figures.table('one broker')}`)
  if (jsonFile) writeFileSync(jsonFile, `${JSON.stringify({ machine, ...figures.all }, null, 2)}\n`)
  const regressions = figures.regressions()
  for (const line of regressions) console.error(line)
  return regressions.length === 0
}

await runToEnd(processes, main)
