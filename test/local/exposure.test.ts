/** Who can reach the servers of `ottla up`: what its message says about other machines, and what its HTTP ports answer to web pages. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rm, writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../src/host/node.ts'
import { Cors } from '../../src/search/api/cors.ts'
import { freePort } from '../free-port.ts'

const program = fileURLToPath(new URL('../../bin/ottla', import.meta.url))
const up = ['up', '--kafka-port', '0', '--zookeeper-port', '0', '--console-port', '0']

/** Returns all that it prints at its start. */
async function started(args: readonly string[], env: Record<string, string> = {}, files: Record<string, string> = {}): Promise<string> {
  const cwd = await temporaryDirectory('ottla-exposure-')
  for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text)
  const child = spawn(program, args, { cwd, env: { ...process.env, ...env } })
  const ended = once(child, 'exit')
  onTestFinished(async () => {
    child.kill()
    await ended
    await rm(cwd, { recursive: true, force: true })
  })
  let printed = ''
  return new Promise((done, failed) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => /Ctrl-C/.test((printed += String(text))) && done(printed))
    void ended.then(() => failed(new Error(printed)))
  })
}
/** `fetch` does not send every header. */
function ask(url: string, headers: Record<string, string>, method = 'GET', body?: string) {
  return new Promise<{ status: number; text: string; headers: Record<string, unknown> }>((done, failed) => {
    const sent = request(url, { method, headers, agent: false }, async (response) =>
      done({ status: response.statusCode!, text: (await response.toArray()).join(''), headers: response.headers }),
    )
    sent.on('error', failed).end(body)
  })
}

test.each<[string[], string[], string | undefined]>([
  [[], ['Kafka', 'ZooKeeper'], 'Kafka and ZooKeeper without a login. Start with --host 127.0.0.1, or with --secure.'],
  [['--host', '127.0.0.1'], [], undefined],
  [['--secure'], ['Kafka'], undefined],
  [['--override', 'listeners=PLAINTEXT://localhost:0'], ['ZooKeeper'], 'connect to ZooKeeper without'],
  [['--host', '0.0.0.0', '--search-port', '0'], ['Kafka', 'ZooKeeper', 'Search', 'Console'], 'the search server and the console without'],
  [['--brokers', '0', '--zookeepers', '0', '--search-port', '0', '--host', '0.0.0.0'], ['Search'], 'to the search server without'],
  [['--brokers', '0', '--zookeepers', '1'], ['ZooKeeper'], 'connect to ZooKeeper without'],
])('ottla up %j says what listens on every interface, and warns', async (args, everywhere, warning) => {
  const printed = await started([...up, ...args])
  expect([...printed.matchAll(/^ +(\w+) .*every interface/gm)].map(([, part]) => part)).toEqual(everywhere)
  expect(printed.match(/^Warning.*/gm) ?? []).toEqual(warning === undefined ? [] : [expect.stringContaining(warning)])
})

test.each([
  ['127.0.0.1', '', false],
  ['0.0.0.0', '', true],
  ['0.0.0.0', 'users: [{ name: tea, password: "green" }]', false],
])('ottla console on %s with "%s" warns: %s', async (host, users, warns) => {
  const files = { 'console.yml': `clusters: [{ name: a, zookeeper: "127.0.0.1:${await freePort()}" }]\n${users}` }
  const printed = await started(['console', '--console-port', '0', '--host', host, '--config', 'console.yml'], {}, files)
  expect(printed.includes('Warning: other machines can use the console without a login')).toBe(warns)
})

test('search server, console and metrics refuse foreign pages and names, except those that settings allow', async () => {
  const page = 'http://localhost:8080'
  const metricsPort = await freePort()
  const settings = ['http.cors.enabled=true', `http.cors.allow-origin=${page}`].flatMap((one) => ['--search-setting', one])
  const printed = await started([...up, '--host', '127.0.0.1', '--search-port', '0', '--metrics-port', String(metricsPort), ...settings], {
    OTTLA_ALLOWED_HOSTS: 'other.example, logs.example',
  })
  expect(printed).toContain(`Metrics    port ${metricsPort}   (listens on every interface)`)
  const [search, console] = ['Search', 'Console'].map((part) => new RegExp(`${part} +(\\S+)`).exec(printed)![1])
  const browser = { 'user-agent': 'Mozilla/5.0' }
  for (const url of [search, console, `http://127.0.0.1:${metricsPort}/metrics`]) {
    const headers: Record<string, string>[] = [
      browser,
      { origin: 'http://evil.example' },
      { ...browser, host: 'evil.example' },
      { ...browser, host: 'logs.example' },
    ]
    const answers = await Promise.all(headers.map((one) => ask(url, one)))
    expect(
      answers.map(({ status }) => status),
      url,
    ).toEqual([200, 403, 403, 200])
    expect(answers[2].text).toContain('OTTLA_ALLOWED_HOSTS')
    expect((await ask(url, { host: 'any.example' })).status).toBe(url === console ? 403 : 200)
  }
  const untyped = await ask(`${search}/a/_doc`, {}, 'POST', '{}')
  expect(JSON.parse(untyped.text)).toEqual({ error: 'Content-Type header is missing', status: 406 })
  expect(await ask(`${search}/a`, { 'origin': page, 'access-control-request-method': 'PUT' }, 'OPTIONS')).toMatchObject({
    status: 200,
    headers: { 'access-control-allow-origin': page, 'access-control-allow-methods': 'OPTIONS,HEAD,GET,POST,PUT,DELETE' },
  })
  expect(await ask(`${search}/a`, { origin: page })).toMatchObject({ status: 404, headers: { 'access-control-allow-origin': page } })
})

test.each([
  ['*', true, true],
  ['http://b.example, http://localhost:3000/', true, false],
  ['/https?:\\/\\/localhost(:[0-9]+)?/', true, false],
  ['', false, false],
])('http.cors.allow-origin=%s', (origins, own, longer) => {
  const { allowsOrigin } = new Cors({ 'http.cors.enabled': 'true', 'http.cors.allow-origin': origins })
  expect(['http://localhost:3000', 'http://localhost:3000.evil.example'].map(allowsOrigin!)).toEqual([own, longer])
  expect(new Cors({ 'http.cors.enabled': 'false', 'http.cors.allow-origin': origins }).allowsOrigin).toBeUndefined()
})
test.each([
  [{ 'http.cors.enable': 'true' }, 'did you mean http.cors.enabled?'],
  [{ 'http.cors.enabled': 'yes' }, 'true or false'],
  [{ 'http.cors.allow-origin': '*' }, 'needs http.cors.enabled=true'],
  [{ 'http.cors.enabled': 'true', 'http.cors.allow-origin': 'localhost:3000' }, 'is not an origin'],
  [{ 'http.cors.enabled': 'true', 'http.cors.allow-origin': '/a)|(b/' }, 'Invalid regular expression'],
])('%j is refused', (settings, message) => {
  expect(() => new Cors(settings)).toThrow(message)
})
