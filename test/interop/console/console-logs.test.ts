/**
 * The console's page of logs in a real browser, one test for each thing that people do there. `ELASTICSEARCH=host:port` names a real
 * Elasticsearch or OpenSearch to search instead of Ottla's.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { writeJson } from '../../../src/text/json.ts'
import { floatOf } from '../../../src/text/numbers.ts'
import { openBrowser } from '../browser.ts'
import { describeWith, unique } from '../programs.ts'

const ottla = fileURLToPath(new URL('../../../bin/ottla', import.meta.url))
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
const folder = mkdtempSync(join(tmpdir(), 'ottla-console-logs-'))
const stem = unique('lines')
const index = `${stem}-2026.05.01`
const startMs = Date.now()
const count = 3_000
const timeoutMs = Number(process.env['WAIT'] ?? 30_000)
const trace = [
  'Order 1 failed',
  'java.lang.IllegalStateException: stock is negative',
  ...Array.from({ length: 30 }, (_, at) => `\tat shop.Stock.take(Stock.java:${at})`),
  'Caused by: deadlock',
].join('\n')
const script = '<img src=x onerror="window.hasRun = true"><b>bold</b>'

/** A line each second, the newest now. Every tenth is an error. */
function lineAt(number: number): Record<string, unknown> {
  const isError = number % 10 === 0
  const message = number === 100 ? trace : number === 200 ? script : `${isError ? 'cannot reach' : 'reached'} the host ${number}`
  return {
    '@timestamp': new Date(startMs - number * 1_000).toISOString(),
    message,
    'level': isError ? 'ERROR' : 'INFO',
    'status': isError ? 500 : 200,
    'file': `/var/log/${number % 3 === 0 ? 'shop' : 'stock'}.log`,
    'http': { path: `/api/${number % 4}`, isSecure: number % 2 === 0 },
  }
}

describeWith(['chromium'], 'the page of logs', () => {
  const children: ChildProcess[] = []
  let searchUrl = `http://${process.env['ELASTICSEARCH'] ?? ''}`
  let consoleUrl = ''
  let browser: Browser

  /** Starts Ottla, and resolves with the addresses that it prints. */
  const start = (...args: string[]): Promise<string> =>
    new Promise((resolve, reject) => {
      const child = spawn(ottla, args, { stdio: ['ignore', 'pipe', 'pipe'] })
      children.push(child)
      let text = ''
      const read = (chunk: Buffer): void => {
        text += chunk.toString()
        if (/http:\/\/localhost:\d+[^]*\n/.test(text)) resolve(text)
      }
      child.stdout.on('data', read)
      child.stderr.on('data', read)
      child.on('exit', () => reject(new Error(`ottla ${args.join(' ')} ended: ${text}`)))
    })
  const add = async (lines: readonly Record<string, unknown>[]): Promise<void> => {
    const body = lines.flatMap((line) => [JSON.stringify({ index: {} }), writeJson(line)]).join('\n')
    const headers = { 'content-type': 'application/x-ndjson' }
    const answer = await fetch(`${searchUrl}/${index}/_bulk?refresh=true`, { method: 'POST', headers, body: `${body}\n` })
    expect(await answer.json()).toMatchObject({ errors: false })
  }
  const forget = async (word: string): Promise<void> => {
    const headers = { 'content-type': 'application/json' }
    const body = JSON.stringify({ query: { match: { message: word } } })
    const answer = await fetch(`${searchUrl}/${index}/_delete_by_query?refresh=true`, { method: 'POST', headers, body })
    expect(await answer.json()).toMatchObject({ deleted: 1 })
  }
  beforeAll(async () => {
    const any = ['--console-port', '0']
    if (process.env['ELASTICSEARCH'] === undefined) {
      const printed = await start('up', '--kafka-port', '0', '--zookeeper-port', '0', '--search-port', '0', '--data-dir', folder, ...any)
      searchUrl = /Search\s+(\S+)/.exec(printed)![1]
      consoleUrl = /Console\s+(\S+)/.exec(printed)![1]
    } else consoleUrl = /http:\/\/localhost:\d+/.exec(await start('console', '--elasticsearch', searchUrl, ...any))![0]
    await add(Array.from({ length: count }, (_, number) => lineAt(number)))
    browser = await openBrowser()
  })
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close()
  })
  afterAll(async () => {
    await browser?.close()
    if (process.env['ELASTICSEARCH'] !== undefined) await fetch(`${searchUrl}/${index}`, { method: 'DELETE' })
    for (const child of children) {
      child.removeAllListeners('exit')
      const ended = new Promise((done) => child.once('exit', done))
      child.kill('SIGTERM')
      await ended
    }
    rmSync(folder, { recursive: true, force: true })
  })

  /** The page with some of its address, in a browser of its own. */
  const open = async (address: Record<string, string> = {}, { width = 1280, isDark = false } = {}): Promise<Page> => {
    const context = await browser.newContext({
      viewport: { width, height: 800 },
      colorScheme: isDark ? 'dark' : 'light',
      acceptDownloads: true,
    })
    context.setDefaultTimeout(timeoutMs)
    const page = await context.newPage()
    await page.goto(`${consoleUrl}/logs?${new URLSearchParams({ index: `${stem}-*`, ...address })}`)
    return page
  }
  /** Waits until so many lines are found. */
  const total = (page: Page, lines: string): Promise<void> =>
    page
      .getByRole('region', { name: 'Lines over time' })
      .getByText(new RegExp(`^${lines} lines?$`))
      .waitFor()
  const rows = (page: Page) => page.getByRole('table', { name: 'Lines' }).locator('.log-item')
  const ask = async (page: Page, query: string): Promise<void> => {
    await page.getByLabel('Query', { exact: true }).fill(query)
    await page.keyboard.press('Enter')
  }

  test('a KQL query finds lines and marks its matches', async () => {
    const page = await open()
    await total(page, '3,000')
    await ask(page, 'status >= 500 and message: cannot')
    await total(page, '298')
    expect(await rows(page).first().locator('mark').first().textContent()).toBe('cannot')
  })
  test('a 64-bit id is shown, filtered and downloaded with all its digits', async () => {
    const line = { '@timestamp': new Date(startMs).toISOString(), 'took': floatOf(2) }
    await add([
      { ...line, message: 'exactly one', trace: 1234567890123456789n },
      { ...line, message: 'exactly another', trace: 1234567890123456788n },
    ])
    try {
      const page = await open()
      await ask(page, 'message: exactly')
      await total(page, '2')
      await ask(page, 'trace: 1234567890123456789')
      await total(page, '1')
      await rows(page).first().getByRole('button').first().click()
      const fields = page.getByRole('table', { name: 'Fields of the line' })
      expect(await fields.textContent()).toMatch(/took2\.0.*trace1234567890123456789/)
      await fields.getByRole('button', { name: 'Filter for this trace' }).click()
      await page.getByText('trace: 1234567890123456789', { exact: true }).last().waitFor()
      expect(decodeURIComponent(page.url())).toContain('"trace","1234567890123456789"')
      await total(page, '1')
      await page.getByRole('button', { name: 'Download' }).click()
      const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('menuitem', { name: 'JSON' }).click()])
      expect(readFileSync(await file.path(), 'utf8')).toContain('"took":2.0,"message":"exactly one","trace":1234567890123456789')
    } finally {
      for (const word of ['one', 'another']) await forget(word)
    }
  })
  test('a Lucene query finds lines', async () => {
    const page = await open()
    await page.getByText('Lucene').click()
    await ask(page, 'status:[500 TO *] AND NOT message:cannot')
    await total(page, '2')
  })
  test('a syntax error is marked at its position before the query is sent', async () => {
    const page = await open({ query: 'level: (ERROR or' })
    const alert = page.getByRole('alert')
    await alert.waitFor()
    expect(await alert.textContent()).toMatch(/^level: \(ERROR or.*Expected/s)
    await page.getByText('Lucene').click()
    await ask(page, 'level:(ERROR')
    await page.getByText(/Encountered/).waitFor()
  })
  test("the search server's own message explains a refused query", async () => {
    const page = await open({ query: 'status: abc' })
    await page
      .getByRole('alert')
      .getByText(/For input string: .*abc/)
      .waitFor()
  })
  test('fields and values are completed with the keyboard alone', async () => {
    const page = await open()
    await total(page, '3,000')
    await page.getByLabel('Query', { exact: true }).focus()
    await page.keyboard.type('lev')
    await page.getByRole('option', { name: /level/ }).waitFor()
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('Enter')
    await page.keyboard.type('E')
    await page.getByRole('option', { name: /ERROR/ }).waitFor()
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('Enter')
    expect(await page.getByLabel('Query', { exact: true }).inputValue()).toBe('level: ERROR ')
    await page.keyboard.press('Enter')
    await total(page, '300')
  })
  test('a line opens with all fields, each with buttons that filter by it', async () => {
    const page = await open({ query: 'message: 1717' })
    await total(page, '1')
    await page.getByRole('button', { name: 'Details' }).click()
    await page.getByLabel('Query', { exact: true }).fill('')
    await page.keyboard.press('Enter')
    await total(page, '3,000')
    await rows(page).first().getByRole('button', { name: 'Details' }).click()
    await page.getByRole('button', { name: 'Filter for this level' }).click()
    await total(page, '300')
    await page.getByRole('button', { name: 'Filter for lines with status' }).click()
    await page.getByRole('button', { name: 'Filter status exists' }).waitFor()
    await page.getByText('JSON', { exact: true }).click()
    await page.getByText('"_source": {').waitFor()
    await page.getByText('Table', { exact: true }).click()
    await page.getByRole('button', { name: 'Filter out this http.path' }).click()
    await total(page, '150')
  })
  test('a filter is made, negated, disabled and removed', async () => {
    const page = await open()
    await page.getByRole('button', { name: 'Add filter' }).click()
    await page.getByRole('combobox', { name: 'Field' }).fill('status')
    await page.getByRole('option', { name: 'status' }).click()
    await page.getByRole('combobox', { name: 'Condition' }).click()
    await page.getByRole('option', { name: 'is between', exact: true }).click()
    const form = page.getByRole('dialog')
    await form.getByLabel('From').fill('400')
    await form.getByLabel('To', { exact: true }).fill('599')
    await form.getByRole('button', { name: 'Add filter' }).click()
    await total(page, '300')
    const choose = async (item: string | RegExp): Promise<void> => {
      await page.getByRole('button', { name: /^Filter .*status/ }).click()
      await page.getByRole('menuitem', { name: item }).click()
    }
    await choose('Exclude instead')
    await total(page, '2,700')
    await choose('Disable')
    await total(page, '3,000')
    await choose('Remove')
    await page.getByRole('button', { name: /^Filter .*status/ }).waitFor({ state: 'detached' })
  })
  test('a drag over the histogram zooms in', async () => {
    const page = await open({ from: 'now-1h' })
    await total(page, '3,000')
    const box = (await page.getByRole('slider').boundingBox())!
    await page.mouse.move(box.x + box.width / 2, box.y + 20)
    await page.mouse.down()
    await page.mouse.move(box.x + box.width - 1, box.y + 20, { steps: 4 })
    await page.mouse.up()
    await total(page, String.raw`(1,\d{3}|\d{3})`)
    expect(page.url()).toMatch(/from=2/)
  })
  test('quick, relative and absolute time ranges', async () => {
    const page = await open()
    const time = page.getByRole('button', { name: /^Time range/ })
    // A picker that is still fading away may lose what is typed when it opens again.
    const faded = () => page.getByRole('button', { name: 'Last 15 minutes', exact: true }).waitFor({ state: 'hidden' })
    await time.click()
    await page.getByRole('button', { name: 'Last 15 minutes' }).click()
    await faded()
    // The lines get older during the test, so fewer of them are in a range.
    await total(page, String.raw`\d{1,3}`)
    await time.click()
    await page.getByRole('textbox', { name: /^Last/ }).fill('45')
    await page.getByRole('button', { name: 'Apply' }).first().click()
    await faded()
    await total(page, String.raw`[12],\d{3}`)
    await time.click()
    await page.getByLabel(/^From/).fill('2020-01-01T00:00:00')
    await page.getByLabel(/^To( \*)?$/).fill('2020-01-02T00:00:00')
    await page.getByRole('button', { name: 'Apply' }).last().click()
    await page.getByText('No line matches in this time range.').waitFor()
    await page.getByRole('button', { name: /^Show the newest/ }).click()
    await total(page, '3,000')
  })
  test('columns can be added, moved and sorted, and a link reproduces them', async () => {
    const page = await open()
    await total(page, '3,000')
    for (const name of ['status', 'http.path']) await page.getByRole('button', { name: `Add column ${name}` }).click()
    const menu = async (column: string, item: string): Promise<void> => {
      await page.getByRole('button', { name: `Column ${column}`, exact: true }).click()
      await page.getByRole('menuitem', { name: item }).click()
      await page.getByRole('menu').waitFor({ state: 'detached' })
    }
    await menu('http.path', 'Move left')
    await menu('status', 'Sort descending')
    const first = rows(page).first()
    await expect.poll(() => first.textContent()).toMatch(/\/api\/0500$/)
    const friend = await browser.newPage()
    await friend.goto(page.url())
    await expect.poll(() => rows(friend).first().textContent()).toBe(await first.textContent())
    expect(await friend.getByRole('columnheader').allTextContents()).toEqual(['Details', 'Time', 'http.path', 'status ↓'])
  })
  test('all lines can be reached by scrolling, although only the visible ones are rendered', async () => {
    const page = await open({ lines: '1' })
    await total(page, '3,000')
    const seen = new Set<string>()
    let shownMax = 0
    await expect
      .poll(
        async () => {
          const table = page.locator('.logs-table')
          const texts = await table.evaluate(async (element) => {
            const found: string[][] = []
            for (let step = 0; step < 20; step++) {
              found.push([...element.querySelectorAll('.log-item .clamped')].map((cell) => cell.textContent))
              element.scrollBy(0, element.clientHeight + 200)
              await new Promise((done) => setTimeout(done, 40))
            }
            return found
          })
          shownMax = Math.max(shownMax, ...texts.map(({ length }) => length))
          for (const text of texts.flat()) seen.add(text)
          return seen.size
        },
        { interval: 1, timeout: timeoutMs },
      )
      .toBe(count)
    expect(shownMax).toBeLessThan(100)
  })
  test('a stack trace is shown whole, and markup as text', async () => {
    const page = await open({ query: 'deadlock', lines: '0' })
    await total(page, '1')
    expect(await rows(page).locator('.clamped').textContent()).toBe(trace)
    await ask(page, 'onerror')
    await expect.poll(() => rows(page).locator('.clamped').textContent()).toBe(script)
    await rows(page).getByRole('button', { name: 'Details' }).click()
    expect(await page.evaluate('window.hasRun')).toBeUndefined()
    expect(await page.locator('.logs-table img, .logs-table b').count()).toBe(0)
  })
  test('a field shows its most frequent values with their share', async () => {
    const page = await open()
    await page.getByRole('button', { name: 'level', exact: true }).click()
    await page.getByText('90 %').waitFor()
    await page.getByRole('button', { name: /^Filter out level\S*: INFO/ }).click()
    await total(page, '300')
  })
  test('the lines around a line include those that the query excludes', async () => {
    const page = await open({ query: 'deadlock' })
    await total(page, '1')
    await page.getByRole('button', { name: 'Details' }).click()
    await page.getByRole('button', { name: 'Surrounding lines' }).click()
    await page.locator('.anchor').waitFor()
    expect(await page.locator('.anchor').textContent()).toContain('Order 1 failed')
    await page.getByText('reached the host 99', { exact: true }).waitFor()
    await page.getByText('reached the host 101', { exact: true }).waitFor()
    await page.getByRole('button', { name: 'Back to the search' }).click()
    await total(page, '1')
  })
  test('new lines appear by themselves while following', async () => {
    const page = await open({ query: 'newcomer' })
    await page.getByText(/No line matches/).waitFor()
    await page.getByRole('switch', { name: 'Live' }).click()
    await add([{ ...lineAt(1), '@timestamp': new Date().toISOString(), 'message': 'a newcomer' }])
    await page.getByText('a newcomer', { exact: true }).waitFor()
    await forget('newcomer')
  })
  test('new lines wait above while the user reads older ones', async () => {
    const page = await open({ live: 'true' })
    await total(page, '3,000')
    await page.locator('.logs-table').evaluate((table) => table.scrollTo(0, 1_000))
    await add([{ ...lineAt(1), '@timestamp': new Date().toISOString(), 'message': 'a latecomer' }])
    await page.getByRole('button', { name: '1 new line above' }).click()
    await page.getByText('a latecomer', { exact: true }).waitFor()
    await page.locator('.logs-table').evaluate((table) => table.scrollTo(0, 1_000))
    await ask(page, 'deadlock')
    await total(page, '1')
    await expect.poll(() => rows(page).count()).toBe(1)
    await forget('latecomer')
  })
  test('the lines can be saved as CSV and as JSON', async () => {
    const page = await open({ query: 'level: ERROR' })
    await total(page, '300')
    const save = async (format: string): Promise<string> => {
      await page.getByRole('button', { name: 'Download' }).click()
      const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('menuitem', { name: format }).click()])
      return readFileSync(await download.path(), 'utf8')
    }
    const csv = await save('CSV')
    expect(csv.split('\r\n')[0]).toBe('\ufeff@timestamp,file,http.isSecure,http.path,level,message,status')
    expect(csv).toContain(`"${trace}"`)
    const documents = JSON.parse(await save('JSON')) as { _source: Record<string, unknown> }[]
    expect(documents).toHaveLength(300)
    expect(documents[0]._source).toEqual(lineAt(0))
  })
  test('the CSV has no formula in its header, or behind another separator', async () => {
    await add([{ '@timestamp': new Date(startMs).toISOString(), '=1+1': 'a;=3+3;b', 'message': 'Grüße' }])
    const page = await open({ query: 'Grüße' })
    await total(page, '1')
    await page.getByRole('button', { name: 'Download' }).click()
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('menuitem', { name: 'CSV' }).click()])
    const csv = readFileSync(await download.path(), 'utf8')
    await forget('Grüße')
    expect(csv).toBe(`\ufeff'=1+1,@timestamp,message\r\n"a;'=3+3;b",${new Date(startMs).toISOString()},Grüße\r\n`)
  })
  test('a search can be saved under a name and opened again', async () => {
    const page = await open({ query: 'level: ERROR' })
    await total(page, '300')
    const saved = page.getByRole('button', { name: 'Saved searches' })
    await saved.click()
    await page.getByRole('menuitem', { name: 'Save this search…' }).click()
    await page.getByRole('dialog').getByLabel(/^Name/).fill('errors')
    await page.keyboard.press('Enter')
    await ask(page, '')
    await total(page, '3,000')
    await saved.click()
    await page.getByRole('menuitem', { name: 'errors', exact: true }).click()
    await total(page, '300')
  })
  test('a new search cancels the running one', async () => {
    const page = await open()
    await total(page, '3,000')
    const cancelled: string[] = []
    page.on('requestfailed', (request) => cancelled.push(request.postData() ?? ''))
    await page.route('**/api/logs/search', (route) => (route.request().postData()!.includes('slow') ? undefined : route.continue()))
    await ask(page, 'slow')
    await page.getByRole('button', { name: 'Cancel' }).waitFor()
    await ask(page, 'deadlock')
    await total(page, '1')
    expect(cancelled.filter((body) => body.includes('slow')).length).toBeGreaterThan(0)
  })
  for (const width of [1280, 390])
    for (const isDark of [false, true])
      test(`axe finds nothing serious at ${width} pixels ${isDark ? 'in the dark' : 'in the light'}`, async () => {
        const page = await open({ query: 'level: ERROR', filter: '["exists","status"]', column: 'message' }, { width, isDark })
        await total(page, '300')
        await rows(page).nth(1).getByRole('button', { name: 'Details' }).click()
        await page.evaluate(axe)
        const { violations } = (await page.evaluate('axe.run()')) as {
          violations: { impact: string; help: string; nodes: { html: string }[] }[]
        }
        const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical')
        expect(serious.map(({ help, nodes }) => `${help}: ${nodes.map(({ html }) => html.slice(0, 200)).join('\n')}`)).toEqual([])
      })
})
