/** Searchable log files with one command: `ottla up --logs`, and then `ottla search`. */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { checkLogs } from '../../src/local/logs-option.ts'

const ottla = join(import.meta.dirname, '../../bin/ottla')
const folder = mkdtempSync(join(tmpdir(), 'ottla-logs-'))
let server: ChildProcess
let url: string
const search = (...args: string[]): string =>
  execFileSync(ottla, ['search', '--url', url, ...args], { encoding: 'utf8', env: { ...process.env, TZ: 'UTC' } })
const documents = (...args: string[]): Record<string, unknown>[] =>
  search('--json', '--count', '100', ...args)
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Record<string, unknown>)
async function until(isDone: () => boolean): Promise<void> {
  for (const end = Date.now() + 60_000; !isDone();) {
    if (Date.now() > end) throw new Error(`not all lines are searchable: ${search()}`)
    await new Promise((done) => setTimeout(done, 200))
  }
}

const lines: Readonly<Record<string, readonly string[]>> = {
  'access.log': [
    '192.0.2.1 - - [24/Dec/2026:06:01:02 +0000] "GET /api/tea?x=1 HTTP/1.1" 200 12 "-" "curl/8.1"',
    '192.0.2.1 - frank [24/Dec/2026:07:01:03 +0100] "GET /api/tea HTTP/1.1" 503 0',
  ],
  'error.log': [
    '2026/12/24 06:01:04 [error] 42#42: *1 open() "/x" failed (2: No such file or directory), client: 192.0.2.2, server: _',
    '[Thu Dec 24 06:01:05.123456 2026] [core:warn] [pid 7:tid 8] [client 192.0.2.3:4000] File does not exist: /favicon.ico',
  ],
  'syslog': ['2026-12-24T06:01:06.5+00:00 web-1 sshd[12]: Accepted publickey for root'],
  'app.log': [
    '{"time":1798092067000,"level":40,"msg":"low on tea","host":{"name":"web-2"},"status":"low"}',
    '2026-12-24 06:01:08,250 ERROR [main] shop.Tea - failed',
    'java.lang.IllegalStateException: no water',
    '\tat shop.Tea.brew(Tea.java:3)',
    'a line without a time',
    '{"message":{"an":"object"}}',
  ],
}

beforeAll(async () => {
  for (const [name, text] of Object.entries(lines)) writeFileSync(join(folder, name), `${text.join('\n')}\n`)
  const ports = ['--kafka-port', '0', '--zookeeper-port', '0', '--search-port', '0', '--host', '127.0.0.1']
  const logs = ['--logs', join(folder, '*log'), '--logs', 'self']
  server = spawn(ottla, ['up', ...ports, ...logs, '--data-dir', join(folder, 'data')], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, TZ: 'UTC' },
  })
  let said = ''
  url = await new Promise((done, fail) => {
    server.once('exit', () => fail(new Error(`ottla up ended: ${said}`)))
    server.stdout!.on('data', (data: Buffer) => {
      said += data.toString()
      const found = /Search +(http:\S+)[^]*Ctrl-C/.exec(said)
      if (found) done(found[1])
    })
  })
})
afterAll(async () => {
  const ended = new Promise((done) => server.once('exit', done))
  server.kill('SIGTERM')
  expect(await ended).toBe(0)
  rmSync(folder, { recursive: true, force: true })
})

test('every line is found, with the fields of its format', async () => {
  await until(() => documents('not file: *ottla.log').length === 9)
  expect(documents('status >= 500 and path: "/api"')).toMatchObject([
    { '@timestamp': '2026-12-24T06:01:03.000Z', 'client': '192.0.2.1', 'user': 'frank', 'method': 'GET', 'status': 503, 'bytes': 0 },
  ])
  expect(documents('level: error')).toMatchObject([
    { '@timestamp': '2026-12-24T06:01:04.000Z', 'client': '192.0.2.2', 'pid': 42 },
    { '@timestamp': '2026-12-24T06:01:08.250Z', 'message': lines['app.log'].slice(1, 4).join('\n') },
  ])
  expect(documents('level: warn and not file: *ottla.log')).toMatchObject([
    { '@timestamp': '2026-12-24T06:01:05.123Z', 'client': '192.0.2.3', 'module': 'core' },
    { '@timestamp': '2026-12-24T06:01:07.000Z', 'message': 'low on tea', 'host': 'web-2', 'status': 'low' },
  ])
  expect(documents('program: sshd')).toMatchObject([{ '@timestamp': '2026-12-24T06:01:06.500Z', 'host': 'web-1', 'pid': 12 }])
  expect(documents('"a line without"')).toHaveLength(1)
  // The index rejects the event's fields, so only the line itself is indexed.
  expect(documents('object')).toMatchObject([{ message: '{"message":{"an":"object"}}', tags: ['refused'] }])
  expect(documents('file: *ottla.log and "elected as controller"')).toHaveLength(1)
})

test('a new line is found soon, and the newest lines are printed with a histogram', async () => {
  appendFileSync(join(folder, 'access.log'), '192.0.2.1 - - [24/Dec/2026:06:03:02 +0000] "GET /api/cake\u001b[31m HTTP/1.1" 200 12\n')
  await until(() => documents('cake').length === 1)
  expect(search('path: api', '--count', '1', '--from', '2026-12-24T06:00Z', '--to', '2026-12-24T06:05Z')).toBe(
    `06:03:02.000  access.log  192.0.2.1 - - [24/Dec/2026:06:03:02 +0000] "GET /api/cake\\x1b[31m HTTP/1.1" 200 12

3 lines, the newest 1 shown. One bar is 10 seconds, the highest 2:
      █           ▄           ${' '}
06:00:00               06:05:00
`,
  )
  expect(search('nothing', '--last', '1h')).toBe('No line matches\n')
  expect(() => search('status >=')).toThrow(/The query is not valid KQL[^]*-\^/)
  expect(() => search('a', 'b')).toThrow(/Put it in quotes/)
})

test('--logs refuses files that can never be read', () => {
  expect(() => checkLogs([folder])).toThrow(`is a folder. Name its files, for example --logs '${folder}/*.log'`)
  expect(() => checkLogs([join(folder, 'none.log'), join(folder, '*.log'), 'self'])).not.toThrow()
})
