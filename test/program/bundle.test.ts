import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { afterEach, beforeEach, expect, test } from 'vitest'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ottla-bundle-'))
  write('main.cjs', "const part = require('./part.cjs')\nconsole.log(part.greeting(), require('node:path').basename(__filename))")
  write('part.cjs', "exports.greeting = () => 'hello'")
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const write = (name: string, text: string): void => writeFileSync(join(folder, name), text)
const loader = new URL('../../dist/program/bundle.js', import.meta.url).href
const run = (): string => {
  const program = `import { runBundle } from '${loader}'; runBundle(new URL('${pathToFileURL(join(folder, 'main.cjs'))}'))`
  return execFileSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' })
}
const code = (): string => join(folder, 'code/part.cjs')

test('keeps the compiled code, and takes it at the next start', () => {
  expect(run()).toBe('hello main.cjs\n')
  const kept = statSync(code()).ino
  expect(run()).toBe('hello main.cjs\n')
  // Code that V8 refuses is replaced by a new file.
  expect(statSync(code()).ino).toBe(kept)
})

test('code of another source, of the same length, is compiled again', () => {
  run()
  const kept = readFileSync(code())
  write('part.cjs', "exports.greeting = () => 'salut'")
  expect(run()).toBe('salut main.cjs\n')
  expect(readFileSync(code()).equals(kept)).toBe(false)
})

test('damaged code is compiled again', () => {
  run()
  const kept = readFileSync(code())
  const damaged = Buffer.from(kept)
  damaged[damaged.length >> 1] ^= 1
  for (const bytes of [damaged, kept.subarray(0, 100), Buffer.alloc(0)]) {
    writeFileSync(code(), bytes)
    expect(run()).toBe('hello main.cjs\n')
    expect(readFileSync(code()).length).toBe(kept.length)
  }
})

test('runs where no code can be written', () => {
  write('code', 'a file where the folder belongs')
  expect(run()).toBe('hello main.cjs\n')
  expect(readdirSync(folder).toSorted()).toEqual(['code', 'main.cjs', 'part.cjs'])
})

test('the programs that scripts/bundle.js makes use only names that exist', () => {
  const start = fileURLToPath(new URL('../../dist/start', import.meta.url))
  const files = readdirSync(start).filter((name) => name.endsWith('.cjs'))
  expect(files).toContain('ottla.cjs')
  write(
    'rules.json',
    '{ "categories": { "correctness": "off" }, "rules": { "no-undef": "error" }, "env": { "node": true, "es2024": true } }',
  )
  const check = (paths: readonly string[]) => spawnSync('npx', ['oxlint', '-c', join(folder, 'rules.json'), ...paths], { encoding: 'utf8' })
  expect(check(files.map((name) => join(start, name))).stdout).toContain('Found 0 warnings and 0 errors')
  write('wrong.cjs', 'missing()')
  expect(check([join(folder, 'wrong.cjs')]).stdout).toContain("'missing' is not defined")
})
