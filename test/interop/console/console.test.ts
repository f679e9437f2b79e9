/** What people do with the console, in a real browser. `TARGET=apache` shows Apache's servers. */
import { execFile, spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { openBrowser } from '../browser.ts'
import { describeWith, unique } from '../programs.ts'
import { kafkaMaker, useCluster } from '../target.ts'

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
const topic = unique('orders')

describeWith(['chromium'], 'console', () => {
  const cluster = useCluster()
  let server: ChildProcess
  let folder: string
  let browser: Browser
  let page: Page
  let address: string
  const errors: string[] = []
  beforeAll(async () => {
    const ottla = fileURLToPath(new URL('../../../bin/ottla', import.meta.url))
    const servers = { 'bootstrap-server': cluster.kafka.address, 'zookeeper': cluster.zookeeper.address }
    folder = mkdtempSync(join(tmpdir(), 'ottla-console-'))
    const file = join(folder, 'console.yml')
    writeFileSync(file, JSON.stringify({ clusters: ['first', 'the same'].map((name) => ({ name, ...servers })) }))
    server = spawn(ottla, ['console', '--console-port', '0', '--config', file], { stdio: ['ignore', 'pipe', 'inherit'] })
    address = await new Promise((done) =>
      server.stdout!.on('data', (data: Buffer) => {
        const found = /http:\S+/.exec(data.toString())
        if (found) done(found[0])
      }),
    )
    browser = await openBrowser()
    page = await browser.newPage({ viewport: { width: 1280, height: 800 } })
    page.setDefaultTimeout(20_000)
    page.on('pageerror', (error) => errors.push(error.message))
    page.on('dialog', (dialog) => {
      errors.push(`a dialog: ${dialog.message()}`)
      void dialog.dismiss()
    })
  })
  afterAll(async () => {
    await browser?.close()
    server?.kill('SIGTERM')
    rmSync(folder, { recursive: true, force: true })
    expect(errors).toEqual([])
  })

  const open = (path: string): Promise<unknown> => page.goto(address + path)
  const button = (name: string) => page.getByRole('button', { name, exact: true })
  const dialog = () => page.getByRole('dialog')
  /** A field that must be filled has a star behind its label. */
  const field = (label: string) => dialog().getByLabel(new RegExp(`^${label}( \\*)?$`))
  /** Opens a dialog, fills it and sends it. */
  async function act(name: string, verb: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
    await button(name).first().click()
    for (const [label, value] of Object.entries(fields)) await field(label).fill(value)
    await dialog().getByRole('button', { name: verb, exact: true }).click()
    await dialog().waitFor({ state: 'hidden' })
  }
  const seen = (text: string) => page.getByText(text, { exact: false }).first().waitFor()

  test('the overview reports a healthy cluster', async () => {
    await open('/')
    await seen('Everything is in order.')
    await page.getByRole('table', { name: 'ZooKeeper servers' }).getByText('standalone').waitFor()
  })

  test('a topic is created and filled, and its messages are found', async () => {
    await open('/topics')
    await act('Create topic', 'Create', { Name: topic, Partitions: '2' })
    await page.getByRole('link', { name: topic }).click()
    await seen('There is no message here.')
    await act('Produce', 'Send', { Value: '{"item":"tea","note":"<img src=x onerror=alert(1)>"}' })
    await act('Produce', 'Send', { Value: 'second' })
    await button('Show').click()
    await seen('second')
    await page.getByLabel('Search in key, value and headers').fill('TEA')
    await page.keyboard.press('Enter')
    await page.getByText('second').waitFor({ state: 'hidden' })
    await page.getByRole('cell', { name: /"item":"tea"/ }).click()
    // As JSON, and as text: nothing of it runs.
    await dialog().getByText('"note": "<img src=x onerror=alert(1)>"').waitFor()
    await page.keyboard.press('Escape')
  })

  test('new messages appear while following, and a message can be sent again', async () => {
    await open(`/topics/${topic}`)
    await seen('second')
    await page.getByRole('switch', { name: 'Follow' }).click()
    await act('Produce', 'Send', { Value: 'followed' })
    await seen('followed')
    await page.getByRole('cell', { name: 'followed' }).first().click()
    await button('Send again…').click()
    // The details behind the new dialog have a part called Value, too.
    await page
      .getByRole('textbox', { name: /^Value/ })
      .last()
      .fill('followed twice')
    await button('Send').last().click()
    await page.getByRole('cell', { name: 'followed twice' }).waitFor()
  })

  test('a setting is changed and reset; partitions are added', async () => {
    await open(`/topics/${topic}`)
    await page.getByRole('tab', { name: 'Settings' }).click()
    await page.getByLabel('Filter settings').fill('flush.messages')
    await act('Change', 'Change', { 'flush.messages': '123456' })
    await page.getByRole('cell', { name: '123456' }).waitFor()
    await act('Reset', 'Reset')
    await page.getByRole('cell', { name: '123456' }).waitFor({ state: 'hidden' })
    await act('Add partitions', 'Add', { Partitions: '3' })
    await page.getByRole('tab', { name: 'Partitions' }).click()
    await expect.poll(() => page.getByRole('table', { name: 'Partitions' }).getByRole('row').count()).toBe(4)
  })

  test('the dialog of a refused change stays open and shows the reason', async () => {
    await open('/topics')
    await button('Create topic').click()
    await field('Name').fill('not a name')
    await dialog().getByRole('button', { name: 'Create' }).click()
    await dialog().getByRole('alert').waitFor()
    await page.keyboard.press('Escape')
  })

  test("a topic's consumer group gets new offsets after a preview, and is deleted", async () => {
    const group = unique('shop')
    const args = [
      '--bootstrap-server',
      cluster.kafka.address,
      '--reset-offsets',
      '--group',
      group,
      '--topic',
      topic,
      '--to-latest',
      '--execute',
    ]
    await promisify(execFile)(fileURLToPath(new URL('../../../bin/kafka-consumer-groups.sh', import.meta.url)), args)
    await open(`/topics/${topic}`)
    await page.getByRole('tab', { name: 'Groups' }).click()
    await page.getByRole('link', { name: group }).click()
    await seen('Empty, 0 members, 0 messages behind.')
    await button('Reset offsets').click()
    await dialog().getByRole('table', { name: 'Preview' }).getByText(`${topic}-0`).waitFor()
    await dialog().getByRole('button', { name: 'Reset', exact: true }).click()
    await seen('Empty, 0 members, 4 messages behind.')
    // Only Ottla's brokers keep a history.
    if (kafkaMaker === 'ottla') await page.getByRole('region', { name: 'What happened' }).getByText('offsets moved').nth(1).waitFor()
    await act('Delete', 'Delete group')
    await expect.poll(() => page.url()).toMatch(/\/groups$/)
    await page.getByRole('link', { name: group }).waitFor({ state: 'hidden' })
  })

  test('a setting of a running broker is changed and reset', async () => {
    await open('/brokers')
    await page.getByLabel('Filter settings').fill('message.max.bytes')
    await act('Change', 'Change', { 'message.max.bytes': '1234567' })
    await page.getByRole('row', { name: /1234567 this broker/ }).waitFor()
    await act('Reset', 'Reset')
    await page.getByRole('cell', { name: '1234567' }).waitFor({ state: 'hidden' })
  })

  test('znodes are created, changed and deleted', async () => {
    await open('/znodes')
    await act('Create child', 'Create', { 'Name below /': topic, 'Data': '{"a":1}' })
    await page.getByRole('link', { name: topic }).click()
    await seen('"a": 1')
    await act('Change data', 'Save', { Data: 'changed' })
    await seen('changed')
    await act('Delete', 'Delete')
    await expect.poll(() => page.url()).toContain('path=%2F')
    await page.getByRole('link', { name: topic }).waitFor({ state: 'hidden' })
  })

  test('another cluster has addresses of its own', async () => {
    await open('/')
    await page.getByRole('link', { name: 'the same' }).click()
    await page.getByRole('link', { name: 'Topics' }).first().click()
    await page.getByRole('link', { name: topic }).click()
    await page.getByRole('heading', { name: topic }).waitFor()
    expect(new URL(page.url()).pathname).toBe(`/@the%20same/topics/${topic}`)
  })

  test('a topic is emptied and deleted', async () => {
    await open(`/topics/${topic}`)
    await act('Empty', 'Delete all messages')
    await button('Show').click()
    await seen('There is no message here.')
    await act('Delete', 'Delete topic')
    await expect.poll(() => page.url()).toMatch(/\/topics$/)
    await page.getByRole('link', { name: topic }).waitFor({ state: 'hidden' })
  })

  test.each(['light', 'dark'] as const)(
    'axe finds no serious accessibility problem on any page, %s',
    { timeout: 120_000 },
    async (colorScheme) => {
      await page.emulateMedia({ colorScheme })
      for (const path of ['/', '/topics', '/topics/__consumer_offsets', '/groups', '/brokers', '/permissions', '/znodes']) {
        await open(path)
        await page.getByRole('heading', { level: 1 }).waitFor()
        await page.waitForLoadState('networkidle')
        const found = await page.evaluate(`${axe}; axe.run().then(({ violations }) => violations
        .filter(({ impact }) => impact === 'serious' || impact === 'critical')
        .map(({ id, nodes }) => id + ': ' + nodes.map(({ html }) => html.slice(0, 200)).join(' | ')))`)
        expect([path, found]).toEqual([path, []])
      }
    },
  )
})
