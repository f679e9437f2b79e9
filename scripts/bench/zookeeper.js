/**
 * `npm run bench -- zookeeper`: a standalone server and an ensemble of three. Apache's servers run at the same time, and every round
 * measures Apache and Ottla in turns. Apache's jars come from KAFKA_LIBS or from Debian's package. Prints a table in Markdown. `--help`
 * lists the options. CPU is that of all servers per operation. On a busy machine it is more reliable than the rates.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { common, optionsOf } from './options.js'
import { atTheEnd, machine, MiB, sleep, touchPages } from './processes.js'
import { quantiles } from './wire.js'
import { byNumber, Client, mixed, PatientWriter, pipeline, requests, sequential } from './zookeeper-load.js'
import { apacheClassPath, Ensemble, killServers } from './zookeeper-servers.js'

const options = optionsOf('zookeeper', {
  quick: { says: 'one short round' },
  json: common.json,
  only: { value: 'WORDS', says: 'only rows whose names contain these words' },
  rounds: { value: 'N', number: true, says: 'number of rounds (3)' },
  ottla: { says: 'measure only Ottla' },
})
const { quick, json: jsonFile, only, rounds = quick ? 1 : 3 } = options
const ms = quick ? 700 : 1000
const warmMs = quick ? 200 : 250
const latencyTurnMs = 100
/** The p99 needs some thousand samples. */
const latencyTurnCount = quick ? 4 : 30
const znodes = 1000
const inFlight = 100
const folder = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const apache = options.ottla ? undefined : apacheClassPath()
const makers = apache ? ['ottla', 'apache'] : ['ottla']

/** By row: the unit, whether less is better, and the runs of Apache and of Ottla. */
const rows = new Map()
function note(name, maker, unit, value, { cpu, isLessBetter = false } = {}) {
  let row = rows.get(name)
  if (!row) rows.set(name, (row = { unit, isLessBetter, runs: { ottla: [], apache: [] }, cpu: { ottla: [], apache: [] } }))
  row.runs[maker].push(value)
  if (cpu !== undefined) row.cpu[maker].push(cpu)
  process.stderr.write(
    `  ${maker.padEnd(6)} ${name}: ${digits(value)} ${unit}${cpu === undefined ? '' : `, ${cpu.toFixed(0)} µs CPU each`}\n`,
  )
}
const median = (values) => (values.length === 0 ? NaN : values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) / 2)])
const digits = (value) =>
  Number.isNaN(value) ? '–' : value < 10 ? value.toFixed(2) : value < 100 ? value.toFixed(1) : Math.round(value).toLocaleString('en')
const isWanted = (name) => only === undefined || name.includes(only)

/** CPU time and clock of the load process itself, to see whether it is the bottleneck. */
let loadCpu = 0
let loadSeconds = 0
let loadBusiest = 0

/** Apache and Ottla in an order that changes with each round. */
const turns = (round) => (round % 2 === 0 ? makers : makers.toReversed())

async function opened(ensemble, count) {
  const { ports } = ensemble
  return Promise.all(Array.from({ length: count }, (_, index) => Client.open(ports[index % ports.length])))
}
function check(clients, what) {
  for (const { refused } of clients)
    if (refused.size > 0)
      throw new Error(`${what}: the server refused with ${[...refused].map(([code, count]) => `${code} (${count} times)`).join(', ')}`)
}
async function prepare(ensemble) {
  const client = await Client.open(ensemble.ports[0])
  await client.ask(requests.create('/b'))
  await client.ask(requests.create('/c'))
  for (let index = 0; index < 64; index++) await client.ask(requests.create(`/c/${String(index).padStart(2, '0')}`))
  await pipeline(
    [client],
    byNumber(requests.create, '/b', (index) => index),
    { count: znodes },
  )
  check([client], 'preparation')
  await client.close()
}

const spread = (index) => (index * 7919) % znodes
const loads = {
  create: (client, from) => byNumber(requests.create, `/c/${String(client).padStart(2, '0')}`, (index) => from + index),
  delete: (client, from) => byNumber(requests.delete, `/c/${String(client).padStart(2, '0')}`, (index) => from + index),
  set: () => byNumber(requests.set, '/b', spread),
  get: () => byNumber(requests.get, '/b', spread),
  mix: () => mixed(byNumber(requests.get, '/b', spread), byNumber(requests.set, '/b', spread), 30),
}
const names = { create: 'create', set: 'set', get: 'get', mix: '30 % set, 70 % get' }
let createdFrom = 1

async function throughput(ensemble, kind, count, name, { record = true, duration = ms } = {}) {
  const clients = await opened(ensemble, count)
  const from = createdFrom
  let cpu = 0
  let own = 0
  const result = await pipeline(clients, (index) => loads[kind](index, from), {
    inFlight,
    warmMs,
    ms: duration,
    atStart: () => {
      cpu = ensemble.cpuSeconds()
      own = process.cpuUsage()
    },
    atEnd: () => {
      cpu = ensemble.cpuSeconds() - cpu
      own = process.cpuUsage(own)
    },
  })
  check(clients, name)
  if (record) {
    const ownSeconds = (own.user + own.system) / 1e6
    loadCpu += ownSeconds
    loadSeconds += result.seconds
    loadBusiest = Math.max(loadBusiest, ownSeconds / result.seconds)
    note(name, ensemble.maker, '/s', result.perSecond, { cpu: (cpu / result.answered) * 1e6 })
  }
  if (kind === 'create') {
    createdFrom += Math.max(...result.sent)
    // The tree keeps its size, however many znodes each ensemble could create.
    await Promise.all(clients.map((client, index) => pipeline([client], loads.delete(index, from), { count: result.sent[index] })))
    check(clients, 'deleting')
  }
  await Promise.all(clients.map((client) => client.close()))
}
/** The delays of a disk and of a virtual machine come in bursts. With short turns, Apache and Ottla meet the same ones. */
async function latency(ensembles, kind, name, { isAtLeader, turnCount, record = true }) {
  const sides = {}
  for (const maker of makers) {
    const leader = await ensembles[maker].leader()
    const { port } = isAtLeader ? leader : ensembles[maker].servers.find((one) => one !== leader)
    sides[maker] = { client: await Client.open(port), took: [] }
  }
  const from = createdFrom
  for (let turn = 0; turn < turnCount; turn++)
    for (const maker of turns(turn)) {
      const side = sides[maker]
      side.took = side.took.concat(await sequential(side.client, loads[kind](0, from + side.took.length), latencyTurnMs))
    }
  for (const [maker, { client, took }] of Object.entries(sides)) {
    createdFrom = Math.max(createdFrom, from + took.length)
    if (record)
      for (const [quantile, value] of Object.entries(quantiles(took)))
        note(`${name}, ${quantile}`, maker, 'ms', value, { isLessBetter: true })
    if (kind === 'create') await pipeline([client], loads.delete(0, from), { count: took.length })
    check([client], name)
    await client.close()
  }
}

async function measure(size, ensembles) {
  const where = size === 1 ? '1 server' : `${size} servers`
  for (const maker of makers) await prepare(ensembles[maker])
  const kinds = size === 1 ? ['create', 'set', 'get'] : ['create', 'set', 'get', 'mix']
  // The compilers of Java and Node optimize every path before the first measurement.
  for (const maker of makers)
    for (const kind of kinds) await throughput(ensembles[maker], kind, 8, 'warm-up', { record: false, duration: quick ? 1000 : 2000 })
  for (const kind of kinds)
    for (const count of [1, 8, 32]) {
      const name = `${where}, ${names[kind]}, ${count} × ${inFlight} in flight`
      if (!isWanted(name)) continue
      for (let round = 0; round < rounds; round++) for (const maker of turns(round)) await throughput(ensembles[maker], kind, count, name)
    }
  const places = size === 1 ? [''] : [', at the leader', ', at a follower']
  for (const kind of ['create', 'set', 'get'])
    for (const place of kind === 'get' ? [places[0]] : places) {
      const name = `${where}, ${kind}, one at a time${kind === 'get' ? '' : place}`
      if (!isWanted(name)) continue
      const isAtLeader = place !== ', at a follower'
      await latency(ensembles, kind, name, { isAtLeader, turnCount: latencyTurnCount / 2, record: false })
      for (let round = 0; round < rounds; round++) await latency(ensembles, kind, name, { isAtLeader, turnCount: latencyTurnCount })
    }
}

/**
 * Kills the leader with `kill -9` and measures when clients of the other servers are disconnected, when the election ends, and when a write
 * is acknowledged.
 */
async function failover(ensemble) {
  const leader = await ensemble.leader()
  const others = ensemble.servers.filter((server) => server !== leader)
  const logs = others.map((server) => ensemble.logSize(server))
  const watchers = await Promise.all(others.map(({ port }) => Client.open(port)))
  let detectedAt = Infinity
  for (const watcher of watchers) watcher.onClose = () => (detectedAt = Math.min(detectedAt, performance.now()))
  await watchers[0].ask(requests.set('/b'))
  const killedAt = performance.now()
  leader.child.kill('SIGKILL')
  let writtenAt
  // Opening a session is a write, too, and the first one to be acknowledged.
  for (let attempt = 0; writtenAt === undefined; attempt++) {
    if (performance.now() - killedAt > 60_000)
      throw new Error(`${ensemble.maker}: no write was acknowledged within a minute after the leader was killed`)
    const client = await Client.open(others[attempt % others.length].port, { timeoutMs: 10_000 }).catch(() => undefined)
    if (client) {
      await client.ask(requests.set('/b')).then(
        () => (writtenAt = performance.now()),
        () => {},
      )
      client.destroy()
    } else await sleep(2)
  }
  // Ottla logs `leader elected … tookMs=N`, Apache `LEADER ELECTION TOOK - N MS`. The longer one of the two servers counts.
  const elections = others.map((server, index) =>
    Number(
      /LEADER ELECTION TOOK - (\d+)|leader elected .*tookMs=(\d+)/.exec(ensemble.logSince(server, logs[index]))?.slice(1).find(Boolean) ??
        NaN,
    ),
  )
  const election = Math.max(...elections.filter((value) => !Number.isNaN(value)))
  for (const watcher of watchers) watcher.destroy()
  const detection = detectedAt - killedAt
  const less = { isLessBetter: true }
  note('leader killed, to the next acknowledged write', ensemble.maker, 'ms', writtenAt - killedAt, less)
  note('… of it detection', ensemble.maker, 'ms', detection, less)
  if (Number.isFinite(election)) {
    note('… of it election', ensemble.maker, 'ms', election, less)
    note(
      '… of it the rest: epoch, synchronization, session, write',
      ensemble.maker,
      'ms',
      Math.max(0, writtenAt - killedAt - detection - election),
      less,
    )
  }
  await leader.child.gone
  ensemble.run(leader)
  await ensemble.serving()
  await sleep(300)
}

/** Restarts one server after the other, the leader last, during writes. */
async function rollingRestart(ensemble) {
  const writers = Array.from({ length: 6 }, (_, index) => new PatientWriter(ensemble.ports, index, `/b/${String(index).padStart(8, '0')}`))
  const running = writers.map((writer) => writer.run())
  await sleep(1000)
  for (const writer of writers) writer.longestMs = 0
  const leader = await ensemble.leader()
  for (const server of [...ensemble.servers.filter((one) => one !== leader), leader]) {
    await ensemble.stopOne(server)
    ensemble.run(server)
    await ensemble.serving()
    await sleep(1000)
  }
  const now = performance.now()
  for (const writer of writers) {
    writer.longestMs = Math.max(writer.longestMs, now - writer.lastAt)
    writer.isStopping = true
  }
  await Promise.all(running)
  note('rolling restart, longest pause of a writer', ensemble.maker, 'ms', Math.max(...writers.map(({ longestMs }) => longestMs)), {
    isLessBetter: true,
  })
}
const memory = (ensemble, name) => {
  const resident = ensemble.resident()
  note(name, ensemble.maker, 'MiB', resident.reduce((sum, one) => sum + one, 0) / resident.length, { isLessBetter: true })
}

function table() {
  const side = (values) =>
    values.length === 0
      ? ''
      : values.length === 1
        ? digits(values[0])
        : `${digits(median(values))} (${digits(Math.min(...values))}–${digits(Math.max(...values))})`
  const lines = [...rows].map(([name, { unit, isLessBetter, runs, cpu }]) => {
    const ratio = median(runs.ottla) / median(runs.apache)
    const cpus = cpu.ottla.length === 0 ? '' : `${digits(median(cpu.ottla))}${apache ? ` / ${digits(median(cpu.apache))}` : ''}`
    return `| ${name}, ${unit} | ${side(runs.ottla)} |${apache ? ` ${side(runs.apache)} | ${ratio.toFixed(2)}${isLessBetter ? ' (less is better)' : ''} |` : ''} ${cpus} |`
  })
  return [
    `| what | Ottla |${apache ? ' Apache | ratio |' : ''} CPU µs each |`,
    `| --- | --: |${apache ? ' --: | --: |' : ''} --: |`,
    ...lines,
  ].join('\n')
}

const all = []
async function main() {
  const began = performance.now()
  if (!apache && !options.ottla) process.stderr.write('neither KAFKA_LIBS nor /usr/share/java/zookeeper.jar: Apache is not measured\n')
  touchPages(folder, (quick ? 1 : 2) * 1024 * MiB)
  for (const size of [1, 3]) {
    if (only !== undefined && !only.includes(size === 1 ? '1 server' : '3 servers') && (/\d servers?/.test(only) || size === 1)) continue
    const ensembles = {}
    for (const maker of makers) all.push((ensembles[maker] = await Ensemble.start(maker, size, folder)))
    await sleep(quick ? 500 : 2000)
    const where = size === 1 ? '1 server' : `${size} servers`
    for (const maker of makers) memory(ensembles[maker], `${where}, memory of each at rest`)
    await measure(size, ensembles)
    for (const maker of makers) memory(ensembles[maker], `${where}, memory of each after the load`)
    if (size > 1) {
      for (let round = 0; isWanted('leader killed') && round < rounds; round++)
        for (const maker of turns(round)) await failover(ensembles[maker])
      for (let round = 0; isWanted('rolling restart') && round < Math.min(rounds, 2); round++)
        for (const maker of turns(round)) await rollingRestart(ensembles[maker])
    }
    for (const maker of makers) {
      await ensembles[maker].stop()
      ensembles[maker].remove()
    }
  }
  const version = apache
    ? ` Apache ZooKeeper from ${apache.from}, ${execFileSync('java', ['--version'], { encoding: 'utf8' }).split('\n')[0]}.`
    : ''
  const where = `${machine}, load average ${loadavg()
    .map((value) => value.toFixed(1))
    .join(' ')}.${version}`
  const load = `The load took ${((loadCpu / loadSeconds) * 100).toFixed(0)} % of one core (at most ${(loadBusiest * 100).toFixed(0)} %). `
  const own = `${loadSeconds > 0 ? load : ''}Everything took ${((performance.now() - began) / 60_000).toFixed(1)} minutes.`
  console.log(`${where}\n${own}\n\n${table()}`)
  if (jsonFile) writeFileSync(jsonFile, `${JSON.stringify({ machine: where, rows: Object.fromEntries(rows) }, null, 2)}\n`)
}

atTheEnd(() => {
  killServers()
  rmSync(folder, { recursive: true, force: true })
})
let failed = false
try {
  await main()
} catch (error) {
  failed = true
  console.error(error)
  for (const ensemble of all)
    for (const server of ensemble.servers) console.error(`${ensemble.maker} ${server.id}: ${ensemble.tail(server)}`)
} finally {
  killServers()
  await Promise.all(all.flatMap(({ servers }) => servers.map(({ child }) => child?.gone)))
  rmSync(folder, { recursive: true, force: true })
}
process.exit(failed ? 1 : 0)
