/** The console's page of the log pipeline in a real browser. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { openBrowser } from '../browser.ts'
import { describeWith } from '../programs.ts'

describeWith(['chromium'], 'the page of the pipeline', () => {
  test('an event that an output has refused is shown with its reason, and is sent again', { timeout: 180_000 }, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ottla-console-pipeline-'))
    const file = join(folder, 'shop.log')
    // The first line makes `shop` an object, and the second one has a text there.
    writeFileSync(file, '{"message":"fine","shop":{"id":1}}\n{"message":"odd","shop":"a text"}\n')
    const ports = ['kafka', 'zookeeper', 'search', 'console'].flatMap((server) => [`--${server}-port`, '0'])
    const ottla = fileURLToPath(new URL('../../../bin/ottla', import.meta.url))
    const up = spawn(ottla, ['up', '--data-dir', join(folder, 'data'), '--logs', file, ...ports], { stdio: ['ignore', 'pipe', 'inherit'] })
    let printed = ''
    up.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()))
    const browser = await openBrowser()
    try {
      await expect.poll(() => printed, { timeout: 60_000 }).toMatch(/Console .*\n/)
      const address = /Console\s+(\S+)/.exec(printed)![1]
      const page = await browser.newPage()
      page.setDefaultTimeout(60_000)
      await page.goto(`${address}/pipeline`)
      await page.getByText(/object mapping for \[shop\]/).waitFor()
      await page.getByRole('button', { name: 'Send again' }).click()
      await page.getByRole('dialog').getByRole('button', { name: 'Send', exact: true }).click()
      await page.getByRole('dialog').waitFor({ state: 'hidden' })
      // The pipeline reads it once more, and the output refuses it once more.
      await page.getByText('2 events', { exact: true }).waitFor()
    } finally {
      await browser.close()
      up.kill('SIGTERM')
      await once(up, 'exit')
      rmSync(folder, { recursive: true, force: true })
    }
  })
})
