/** `npm run bench -- search`: the search server beside Elasticsearch, with log lines by `_bulk` and the searches of Kibana's Discover. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { common, optionsOf } from './options.js'
import { freePort, here, machine, median, peakMiBSince, Processes, residentMiB, runToEnd, sleep, stop } from './processes.js'

const options = optionsOf('search', {
  quick: { says: '200,000 lines instead of a million' },
  lines: { value: 'N', number: true, says: 'this many lines' },
  json: common.json,
  maker: { value: 'ottla|elastic', words: ['ottla', 'elastic'], says: 'measure only one of the two' },
})
const count = options.lines ?? (options.quick ? 200_000 : 1_000_000)
const libs = process.env.ELASTICSEARCH_LIBS
const batch = 5_000
const processes = new Processes(mkdtempSync(join(tmpdir(), 'ottla-bench-')))
const agent = new Agent({ keepAlive: true, maxSockets: 4 })

function ask(port, method, path, body, type = 'application/json') {
  return new Promise((done, fail) => {
    const headers = body === undefined ? {} : { 'content-type': type, 'content-length': Buffer.byteLength(body) }
    const sent = request({ host: '127.0.0.1', port, method, path, agent, headers }, (response) => {
      const chunks = []
      response.on('data', (chunk) => chunks.push(chunk))
      response.on('end', () => done(JSON.parse(Buffer.concat(chunks).toString())))
    })
    sent.on('error', fail)
    sent.end(body)
  })
}

const begin = Date.parse('2026-12-18T00:00:00Z')
const paths = ['/', '/shop/item/', '/api/orders/', '/login', '/static/app.js', '/images/logo.png', '/search?q=']
const words = [
  'upstream',
  'timeout',
  'connection',
  'reset',
  'served',
  'cache',
  'user',
  'order',
  'checkout',
  'payment',
  'failed',
  'retry',
  'session',
]
const keyword = { type: 'keyword' }
const mappings = {
  properties: {
    '@timestamp': { type: 'date' },
    'message': { type: 'text' },
    'host': { properties: { name: keyword } },
    'http': { properties: { status: { type: 'integer' }, bytes: { type: 'long' }, method: keyword } },
    'url': { properties: { path: keyword } },
    'client': { properties: { ip: { type: 'ip' } } },
    'user_agent': keyword,
  },
}
/** 370 bytes, as a shipper makes them of a line of nginx. */
function document(n) {
  const path = paths[n % 7] + (n % 7 === 1 || n % 7 === 2 ? n % 5_000 : '')
  const status = [200, 200, 200, 200, 304, 404, 500][(n * 7 + (n >> 3)) % 7]
  const ip = `192.0.${n % 3}.${n % 250}`
  const time = new Date(begin + n * 100).toISOString()
  const says = [words[n % 13], words[(n >> 4) % 13], words[(n >> 8) % 13]].join(' ')
  return `{"@timestamp":"${time}","message":"${ip} - - [${time}] \\"GET ${path} HTTP/1.1\\" ${status} ${n % 5_000} ${says}","host":{"name":"web-${n % 12}"},"http":{"status":${status},"bytes":${n % 50_000},"method":"GET"},"url":{"path":"${path}"},"client":{"ip":"${ip}"},"user_agent":"Mozilla/5.0 (X11; Linux x86_64; rv:${n % 20}.0) Gecko/20100101 Firefox/120.0"}`
}

const newest = [{ '@timestamp': 'desc' }]
const day = { date_histogram: { field: '@timestamp', fixed_interval: '30m' } }
const searches = {
  'newest 50 of a term': { size: 50, sort: newest, query: { term: { 'http.status': 500 } } },
  'newest 50 with a word': { size: 50, sort: newest, query: { match: { message: 'timeout' } } },
  'histogram over everything': { size: 0, aggs: { day } },
  'histogram by status': { size: 0, aggs: { day: { ...day, aggs: { status: { terms: { field: 'http.status' } } } } } },
  'most frequent paths': { size: 0, aggs: { paths: { terms: { field: 'url.path' } } } },
  'Discover: 500 hits and a histogram': { size: 500, sort: newest, track_total_hits: true, aggs: { day } },
}

function startServer(maker, port, transportPort) {
  const folder = join(processes.folder, maker)
  mkdirSync(join(folder, 'config'), { recursive: true })
  if (maker === 'ottla') {
    const up = ['up', '--brokers', 0, '--zookeepers', 0, '--search-port', port, '--data-dir', folder]
    return processes.start(process.execPath, [join(here, '../../dist/cli/ottla.js'), ...up.map(String)])
  }
  // Its own launcher also gives the heap one size from the start and touches all of it. By default that is half of the machine's memory.
  const heap = ['-Xms1g', '-Xmx1g', '-XX:+AlwaysPreTouch']
  const flags = [...heap, '-Des.distribution.flavor=default', '-Des.distribution.type=tar', '-Djava.locale.providers=SPI,COMPAT']
  const settings = [`path.home=${folder}`, `http.port=${port}`, `transport.port=${transportPort}`, 'network.host=127.0.0.1']
  const kinds = ['discovery.type=single-node', 'transport.type=netty4', 'http.type=netty4', 'node.name=original']
  return processes.start('java', [...flags, '-cp', libs, 'Elasticsearch', ...settings, ...kinds])
}

/** The first start after a build takes longer, because V8 compiles the code. */
const startRounds = 3

/** Returns the server, its port, and the seconds until its first response. */
async function startMeasured(maker) {
  const port = await freePort()
  const started = performance.now()
  const server = startServer(maker, port, await freePort())
  while (!(await ask(port, 'GET', '/').catch(() => undefined))) {
    if (server.exitCode !== null) throw new Error(`${maker} ended with ${server.exitCode}`)
    await sleep(10)
  }
  return { server, port, seconds: (performance.now() - started) / 1000 }
}
async function measure(maker) {
  const starts = []
  let running
  for (let round = 0; round < startRounds; round++) {
    if (running) await stop(running.server)
    running = await startMeasured(maker)
    starts.push(running.seconds)
  }
  const { server, port } = running
  const figures = { 'start (s)': median(starts), 'memory at rest (MiB)': residentMiB(server) }
  await ask(port, 'PUT', '/logs', JSON.stringify({ settings: { number_of_replicas: 0 }, mappings }))
  let next = 0
  const writer = async () => {
    while (next < count) {
      const from = next
      next += batch
      let body = ''
      for (let n = from; n < Math.min(from + batch, count); n++) body += `{"create":{"_index":"logs"}}\n${document(n)}\n`
      const answer = await ask(port, 'POST', '/_bulk?filter_path=errors,items.*.error', body, 'application/x-ndjson')
      if (answer.errors !== false) throw new Error(`${maker} refused documents: ${JSON.stringify(answer).slice(0, 500)}`)
    }
  }
  const loading = performance.now()
  await Promise.all([writer(), writer()])
  figures['bulk (documents/s)'] = count / ((performance.now() - loading) / 1000)
  await ask(port, 'POST', '/logs/_refresh')
  for (const [name, body] of Object.entries(searches)) {
    const times = []
    for (let round = 0; round < 15; round++) {
      const requested = performance.now()
      const answer = await ask(port, 'POST', '/logs/_search?request_cache=false', JSON.stringify(body))
      if (answer.hits === undefined) throw new Error(`${maker}: ${JSON.stringify(answer).slice(0, 500)}`)
      // The first ones warm the caches and the compilers of both.
      if (round >= 5) times.push(performance.now() - requested)
    }
    figures[`${name} (ms)`] = median(times)
  }
  figures['memory at most (MiB)'] = peakMiBSince(server)
  await stop(server)
  return figures
}

await runToEnd(processes, async () => {
  const makers = options.maker ? [options.maker] : libs ? ['ottla', 'elastic'] : ['ottla']
  if (makers.includes('elastic') && !libs) throw new Error('ELASTICSEARCH_LIBS must have the class path of Elasticsearch')
  console.log(`${machine}\n${count.toLocaleString('en-US')} log lines of 370 bytes\n`)
  const figures = {}
  for (const maker of makers) figures[maker] = await measure(maker)
  const shown = (value) => (value === undefined ? '' : value.toLocaleString('en-US', { maximumSignificantDigits: 3 })).padStart(12)
  console.log(''.padEnd(44) + makers.map((maker) => maker.padStart(12)).join('') + (makers.length > 1 ? 'ratio'.padStart(12) : ''))
  for (const name of Object.keys(figures[makers[0]])) {
    const row = makers.map((maker) => figures[maker][name])
    console.log(name.padEnd(44) + row.map(shown).join('') + (row.length > 1 ? shown(row[0] / row[1]) : ''))
  }
  if (options.json) writeFileSync(options.json, `${JSON.stringify({ machine, count, figures }, undefined, 2)}\n`)
})
agent.destroy()
