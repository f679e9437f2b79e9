/** A foreign page in a real browser tries every port of Ottla that takes HTTP or lines. All servers and pages are on loopback. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { freePort } from '../../free-port.ts'
import { openBrowser } from '../browser.ts'
import { describeWith } from '../programs.ts'

describeWith(['chromium'], 'a foreign page', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-web-pages-'))
  const names = ['site', 'search', 'console', 'metrics', 'admin', 'prometheus', 'client', 'api', 'http', 'open', 'tcp', 'syslog'] as const
  const ports = {} as Record<(typeof names)[number], number>
  const children: ChildProcess[] = []
  const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<title>A page</title>'))
  let printed = ''
  let browser: Browser
  const at = (name: keyof typeof ports, host = '127.0.0.1'): string => `http://${host}:${ports[name]}`
  const paths = { search: '/', console: '/', metrics: '/metrics', admin: '/commands/ruok', prometheus: '/metrics', api: '/', http: '/' }
  const httpPorts = Object.entries(paths) as [keyof typeof paths, string][]

  beforeAll(async () => {
    for (const name of names) ports[name] = await freePort()
    const start = (program: string, ...args: (string | number)[]): void => {
      const child = spawn(fileURLToPath(new URL(`../../../bin/${program}`, import.meta.url)), args.map(String), {
        cwd: folder,
        env: { ...process.env, OTTLA_ALLOWED_HOSTS: 'named.test' },
      })
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (printed += String(text)))
      children.push(child)
    }
    const cors = ['enabled=true', `allow-origin=${at('site', 'friend.test')}`].map((one) => `--search-setting=http.cors.${one}`)
    const own = (['search', 'console', 'metrics'] as const).map((name) => `--${name}-port=${ports[name]}`)
    start('ottla', 'up', '--host=127.0.0.1', '--kafka-port=0', '--zookeeper-port=0', ...own, ...cors)
    const zookeeper = [
      `dataDir=${folder}/zookeeper`,
      `clientPort=${ports.client}`,
      `admin.serverPort=${ports.admin}`,
      `metricsProvider.httpPort=${ports.prometheus}`,
      'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
    ]
    writeFileSync(join(folder, 'zoo.cfg'), zookeeper.join('\n'))
    start('zookeeper-server-start.sh', 'zoo.cfg')
    const inputs = (['http', 'tcp', 'syslog'] as const).map((name) => `${name} { port => ${ports[name]} }`).join(' ')
    const open = `http { port => ${ports.open} response_headers => { "Access-Control-Allow-Origin" => "${at('site', 'friend.test')}" } }`
    const pipeline = `input { ${inputs} ${open} } output { stdout { codec => json_lines } }`
    start('logstash', '--path.data', join(folder, 'logstash'), `--api.http.port=${ports.api}`, '-e', pipeline)
    await once(site.listen(ports.site, '127.0.0.1'), 'listening')
    // The browser resolves every name to loopback, as it does after DNS rebinding.
    browser = await openBrowser('--host-resolver-rules=MAP *.test 127.0.0.1', '--no-proxy-server')
    const waiting = { timeout: 60_000, interval: 200 }
    for (const [name, path] of httpPorts) await vi.waitFor(() => fetch(at(name) + path), waiting)
    await vi.waitFor(() => expect(printed.match(/listening for (?:lines|syslog|HTTP)/g)).toHaveLength(4), waiting)
  })
  afterAll(async () => {
    await browser?.close()
    site.close()
    for (const child of children) if (child.kill()) await once(child, 'exit')
    rmSync(folder, { recursive: true, force: true })
  })
  async function pageAt(url: string): Promise<Page> {
    const page = await browser.newPage()
    await page.goto(url)
    return page
  }
  /** The status that the browser has received, which the page itself cannot see. Undefined without a response. */
  async function send(page: Page, url: string, body?: string): Promise<number | undefined> {
    const sent = page.waitForRequest(url)
    const request = async ([target, text]: readonly [string, string?]): Promise<void> =>
      void (await fetch(target, { mode: 'no-cors', ...(text && { method: 'POST', body: new Blob([text]) }) }).catch(() => {}))
    await page.evaluate(request, [url, body] as const)
    return (await (await sent).response())?.status()
  }

  test('cannot remove an index, or send anything to an HTTP port', async () => {
    await fetch(`${at('search')}/web`, { method: 'PUT' })
    const page = await pageAt(at('site', 'evil.test'))
    expect(await send(page, `${at('search')}/_aliases`, '{"actions":[{"remove_index":{"index":"web"}}]}')).toBe(403)
    expect((await fetch(`${at('search')}/web`)).status).toBe(200)
    for (const [name, path] of httpPorts) expect(await send(page, at(name) + path), name).toBe(403)
  })
  test('reads nothing under its own name, while a named host and localhost work', async () => {
    const page = await browser.newPage()
    for (const [name, path] of httpPorts)
      for (const [host, status] of Object.entries({ 'evil.test': 403, 'named.test': 200, 'localhost': 200 })) {
        expect((await page.goto(at(name, host) + path))!.status(), `${name} as ${host}`).toBe(status)
        // The page of a refusal has the origin that a rebound page has.
        if (status === 403) expect(await page.evaluate(async (own) => (await fetch(own, { referrer: '' })).status, path)).toBe(403)
      }
  })
  test('cannot send events to logstash, unless response_headers allow it', async () => {
    const page = await pageAt(at('site', 'evil.test'))
    const statuses = []
    for (const name of ['http', 'open', 'tcp', 'syslog'] as const) statuses.push(await send(page, `${at(name)}/`, 'forged\n'))
    expect(statuses).toEqual([403, 403, undefined, undefined])
    expect(await send(await pageAt(at('site', 'friend.test')), `${at('open')}/`, 'welcome')).toBe(200)
    await expect.poll(() => printed).toContain('welcome')
    expect(printed).not.toContain('forged')
  })
  test('writes and reads documents if http.cors.allow-origin names it', async () => {
    const write = async (url: string): Promise<unknown> =>
      (await fetch(url, { method: 'PUT', headers: { 'content-type': 'application/json' }, body: '{}' })).json()
    const url = `${at('search')}/teas/_doc/1`
    await expect((await pageAt(at('site', 'evil.test'))).evaluate(write, url)).rejects.toThrow('Failed to fetch')
    expect(await (await pageAt(at('site', 'friend.test'))).evaluate(write, url)).toMatchObject({ result: 'created' })
  })
  test('may link to the console, but not to a command of ZooKeeper', async () => {
    for (const [url, status] of [
      [`${at('console')}/`, 200],
      [`${at('admin')}/commands/stat_reset`, 403],
    ] as const) {
      const page = await pageAt(at('site', 'evil.test'))
      const [response] = await Promise.all([page.waitForResponse(url), page.evaluate(`location.href = '${url}'`)])
      expect(response.status()).toBe(status)
    }
  })
})
