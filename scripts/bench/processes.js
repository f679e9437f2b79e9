/** Shared code of the benchmarks: processes of servers and of their load, and the system's figures about them. */
import { spawn } from 'node:child_process'
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { createServer } from 'node:net'
import { availableParallelism, cpus, totalmem } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

// Node 20 reads these certificates before it runs a program, which can take a tenth of a second. No server here needs them.
delete process.env['NODE_EXTRA_CA_CERTS']

export const MiB = 1024 * 1024
export const here = fileURLToPath(new URL('.', import.meta.url))
export const onLinux = existsSync('/proc/self/stat')
/** Both servers run under it. BBR spaces the packets of loopback with timers, which slows large responses. */
const congestionFile = '/proc/sys/net/ipv4/tcp_congestion_control'
const congestion = existsSync(congestionFile) ? `, ${readFileSync(congestionFile, 'utf8').trim()}` : ''
const processors = `${availableParallelism()} × ${cpus()[0]?.model ?? 'CPU'}`
export const machine = `Node ${process.version}, ${processors}, ${Math.round(totalmem() / 1e9)} GB${congestion}`

export const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]
export const sleep = (ms) => new Promise((done) => setTimeout(done, ms))
export const freePort = () =>
  new Promise((done) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address()
      server.close(() => done(port))
    })
  })

/**
 * Runs `last` once before this process ends: at its last line, after an error or a signal, or when the reader of its output is gone (`|
 * head`). `last` must be synchronous.
 */
export function atTheEnd(last) {
  process.once('exit', () => {
    for (const child of loads) child.kill('SIGKILL')
    last()
  })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1))
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => process.exit(1))
}

/** Starts processes that `killAll` ends. Their output goes to `servers.log` in `folder`. */
export class Processes {
  #running = new Set()
  constructor(folder) {
    this.folder = folder
  }
  start(command, args, options = {}) {
    const log = openSync(join(this.folder, 'servers.log'), 'a')
    const child = spawn(command, args, { stdio: ['ignore', log, log], ...options })
    closeSync(log)
    this.#running.add(child)
    child.on('exit', () => this.#running.delete(child))
    return child
  }
  lastWords(lines = 30) {
    const log = join(this.folder, 'servers.log')
    return existsSync(log) ? readFileSync(log, 'utf8').split('\n').slice(-lines).join('\n') : ''
  }
  killAll() {
    for (const child of this.#running) child.kill('SIGKILL')
  }
}
/**
 * Runs a benchmark. An error is printed with the last output of the servers. Processes and folder are removed, also after an interruption.
 * If `main` returns false, it has reported a failure itself. `last` can save files before the folder is removed.
 */
export async function runToEnd(processes, main, last = () => {}) {
  atTheEnd(() => {
    processes.killAll()
    last()
    rmSync(processes.folder, { recursive: true, force: true })
  })
  let failed = false
  try {
    failed = (await main()) === false
  } catch (error) {
    failed = true
    console.error(error)
    console.error(processes.lastWords())
  }
  process.exit(failed ? 1 : 0)
}
export async function stop(child, signal = 'SIGTERM') {
  if (child.exitCode !== null || child.signalCode !== null) return
  const gone = new Promise((done) => child.once('exit', done))
  child.kill(signal)
  const timer = setTimeout(() => {
    process.stderr.write(`process ${child.pid} had not ended ${stopPatienceMs / 1000} s after ${signal}: killed\n`)
    child.kill('SIGKILL')
  }, stopPatienceMs)
  await gone
  clearTimeout(timer)
}
const stopPatienceMs = 60_000

/** Other programs change every figure, and not by the same share for each server. */
export async function warnIfBusy() {
  const times = () => cpus().map(({ times: { idle, ...rest } }) => ({ idle, rest: Object.values(rest).reduce((sum, ms) => sum + ms, 0) }))
  const before = times()
  await sleep(1_000)
  const used = times().map(({ idle, rest }, index) => (rest - before[index].rest) / (rest - before[index].rest + idle - before[index].idle))
  const share = used.reduce((sum, each) => sum + each, 0) / used.length
  if (share > 0.1)
    process.stderr.write(
      `WARNING: other programs use ${Math.round(share * 100)} % of this machine. End them first, or trust only the CPU figures and large ratios\n`,
    )
}

/** The running load processes. */
const loads = new Set()
/**
 * Runs one job in a load process, `program`, and rejects with its error output. `armed` is called when the process is ready, with a
 * function that ends an endless job.
 */
export function load(job, armed = () => {}, program = 'load.js') {
  return new Promise((done, failed) => {
    const child = spawn(process.execPath, [join(here, program), JSON.stringify(job)], { stdio: ['pipe', 'pipe', 'pipe'] })
    loads.add(child)
    let out = ''
    let errors = ''
    child.stdin.on('error', () => {})
    child.stdout.on('data', (text) => {
      out += text
      if (out.startsWith('armed\n')) {
        out = out.slice('armed\n'.length)
        armed(() => child.stdin.end())
      }
    })
    child.stderr.on('data', (text) => (errors += text))
    child.on('exit', () => loads.delete(child))
    child.on('exit', (code) =>
      code === 0 ? done(JSON.parse(out)) : failed(new Error(`${job.kind}: ${errors.trim() || `exit code ${code}`}`)),
    )
  })
}

/** Names and jobs that read a partition of `bytes`. Java's consumer and librdkafka request 1 MiB of a partition by default. */
export const fetchJobs = (bytes) =>
  [1, 8].map((size) => [
    `consume ${size} MiB a request`,
    { kind: 'fetch', bytes: bytes * 0.99, bytesMax: size * MiB, bufferSize: 2 * size * MiB },
  ])

export const residentMiB = ({ pid }) => Number(/VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? NaN) / 1024
/** Resets the process's peak of resident memory. */
export const startPeak = ({ pid }) => writeFileSync(`/proc/${pid}/clear_refs`, '5')
export const peakMiBSince = ({ pid }) => Number(/VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? NaN) / 1024
/** The CPU seconds that a process has used. Linux counts them in hundredths. */
export function cpuSeconds({ pid }) {
  const words = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /s, '')
    .split(' ')
  return (Number(words[11]) + Number(words[12])) / 100
}
/**
 * On virtual machines, memory pages are slow when they are first used. This uses the pages that the page cache will need, and frees them.
 */
export function touchPages(folder, bytes) {
  const path = join(folder, 'pages')
  const file = openSync(path, 'w')
  const piece = Buffer.alloc(16 * MiB, 1)
  for (let written = 0; written < bytes; written += piece.length) writeSync(file, piece)
  closeSync(file)
  rmSync(path)
}

/** The options of Apache's own start scripts. */
export const javaOptions = (libs, log4j) => [
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-Djava.awt.headless=true',
  '-cp',
  `${libs}/*`,
  `-Dlog4j.configuration=file:${log4j}`,
]
export const log4jText =
  'log4j.rootLogger=WARN, stdout\nlog4j.appender.stdout=org.apache.log4j.ConsoleAppender\nlog4j.appender.stdout.layout=org.apache.log4j.PatternLayout\n'
