/**
 * The stage `processor` of `npm run bench -- pipeline`: an access log through `grok` and `date`, first the filters alone, then a whole run.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const filter = 'grok { match => { "message" => "%{COMBINEDAPACHELOG}" } } date { match => ["timestamp", "dd/MMM/yyyy:HH:mm:ss Z"] }'

/** An access log of a hundred requests a second. */
function accessLog(count) {
  const agents = [
    'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/120.0 Safari/537.36',
    'curl/8.1',
    'Mozilla/5.0 (iPhone; CPU iPhone OS 17_0 like Mac OS X)',
  ]
  const two = (number) => String(number).padStart(2, '0')
  return Array.from({ length: count }, (_, index) => {
    const second = Math.floor(index / 100)
    const time = `18/Dec/2026:${two(Math.floor(second / 3600) % 24)}:${two(Math.floor(second / 60) % 60)}:${two(second % 60)} +0000`
    const address = `10.${index % 250}.${(index * 7) % 250}.${(index * 13) % 250}`
    const request = `GET /path/${index}/index.html?x=${index} HTTP/1.1`
    const referrer = index % 4 ? '-' : 'http://example.com/start'
    return `${address} - ${index % 3 ? '-' : 'frank'} [${time}] "${request}" ${index % 9 ? 200 : 404} ${index * 17} "${referrer}" "${agents[index % 3]}"`
  })
}
const figure = (events, seconds) => Math.round(events / seconds).toLocaleString('en')

export async function benchProcessor({ quick }) {
  const dist = (path) => import(new URL(`../../dist/${path}`, import.meta.url).href)
  const { Event } = await dist('pipeline/processor/event/event.js')
  const { FieldReferences } = await dist('pipeline/processor/event/field-reference.js')
  const { parsePipeline } = await dist('pipeline/processor/language/parse.js')
  const { Section } = await dist('pipeline/processor/section.js')
  const { filterOf } = await dist('pipeline/processor/filter-plugin.js')
  const { TimeZones } = await dist('text/time-zones.js')
  const { silentLogger } = await dist('host/logger.js')
  const context = {
    references: new FieldReferences(),
    zones: new TimeZones(),
    localZone: 'UTC',
    logger: silentLogger,
    nowMs: Date.now,
    monotonicMs: () => performance.now(),
    random: Math.random,
    shared: new Map(),
    ecs: true,
  }
  const { filter: statements } = parsePipeline([{ file: 'bench.conf', text: `filter { ${filter} }` }])
  const section = new Section(statements, context, (node, index) => filterOf(node, context, index))
  const lines = accessLog(5_000)
  const count = quick ? 100_000 : 500_000
  const run = (events) => {
    const before = process.cpuUsage()
    for (let done = 0; done < events; done += lines.length) {
      for (const message of lines) section.add(new Event(context.references, { message, event: { original: message } }, 0))
      section.work(() => {})
    }
    const { user, system } = process.cpuUsage(before)
    return (user + system) / 1e6
  }
  run(100_000)
  console.log(`processor: grok COMBINEDAPACHELOG + date: ${figure(count, run(count))} events/s a core`)

  const folder = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
  try {
    const log = join(folder, 'access.log')
    writeFileSync(log, `${accessLog(count).join('\n')}\n`)
    const config = `input { file { path => "${log}" mode => "read" exit_after_read => true file_completed_action => "log" file_completed_log_path => "${folder}/done" } } filter { ${filter} } output { null { } }`
    const program = fileURLToPath(new URL('../../dist/cli/pipeline/logstash.js', import.meta.url))
    const since = performance.now()
    const child = spawn(process.execPath, [program, '-e', config, '--path.data', folder, '--api.enabled=false', '--log.level', 'error'], {
      stdio: 'inherit',
    })
    await new Promise((done) => child.on('exit', done))
    console.log(
      `processor: the same from a file, whole program with its start: ${figure(count, (performance.now() - since) / 1000)} events/s`,
    )
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
