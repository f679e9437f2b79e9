import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from 'vitest'

const tests = resolve(import.meta.dirname, '..')

// A worker loads a module once, so its hook would serve only the first test file that imports it. `onTestFinished` serves all.
test('modules that tests share set no hook while they load', () => {
  const found = readdirSync(tests, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts') && !path.endsWith('.test.ts') && !path.includes('node_modules'))
    .filter((path) => /^(?:before|after)(?:Each|All)\(/m.test(readFileSync(join(tests, path), 'utf8')))
  expect(found).toEqual([])
})
