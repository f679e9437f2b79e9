/** `npm test` runs the same cases in every copy of the repository, whatever lies beside it. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { expect, test } from 'vitest'

const root = resolve(import.meta.dirname, '../..')
const own = 'test/house/alone.test.ts'
const sources = ['test', 'scripts'].flatMap((folder) =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .map((path) => `${folder}/${path}`)
    .filter((path) => /\.[cm]?[jt]s$/.test(path) && !path.includes('node_modules') && path !== own),
)
const ofNpmTest = sources.filter((path) => path.startsWith('test/') && !path.startsWith('test/interop/'))
const foundIn = (paths: readonly string[], find: (text: string, path: string) => string[]): string[] =>
  paths.flatMap((path) => find(readFileSync(join(root, path), 'utf8'), path).map((found) => `${path}: ${found}`))

/** Paths that begin at the file and end outside of the repository. */
const escapes = (text: string, path: string): string[] =>
  [...text.matchAll(/(?:new URL\(|import\.meta\.dirname, |from |import\()\s*['`]((?:\.\.\/)*\.\.[^'`]*)/g)]
    .map(([, target]) => target)
    .filter((target) => join(dirname(path), target).startsWith('..'))

/** Conditions on files or variables that decide whether a test runs. A test may depend on what the platform can do. */
const optional = (text: string): string[] =>
  text.match(/\b(?:runIf|skipIf)\([^\n]*(?:existsSync|process\.env)|existsSync\(\w+\) \? \[|\bhomedir\(/g) ?? []

/** These choose the number or the seed of generated cases, or a test sets them for the program under test. None names an input. */
const variables =
  /^(?:\w*(?:SEEDS?|CASES)|BAD_FRAMES|SOAK|VITEST_POOL_ID|PATH|NODE_OPTIONS|OTTLA_LOG_FORMAT|OTTLA_SYSTEM_CALLS|KAFKA_OPTS|ZOOCFGDIR)$/
const otherVariables = (text: string): string[] =>
  [...text.matchAll(/\bprocess\.env(?:\.|\[')(\w+)/g)].map(([, name]) => name).filter((name) => !variables.test(name))

test('no test or script names a path beside the repository', () => {
  expect(foundIn(sources, escapes)).toEqual([])
  expect(escapes("new URL('../../../data.txt', import.meta.url), new URL('../../docs', import.meta.url)", own)).toEqual([
    '../../../data.txt',
  ])
})

test('no file or variable of the machine decides which tests of npm test run', () => {
  expect(foundIn(ofNpmTest, (text) => [...optional(text), ...otherVariables(text)])).toEqual([])
  expect(optional('test.skipIf(!existsSync(file))()\nconst files = existsSync(more) ? [more] : []')).toHaveLength(2)
  expect(otherVariables("process.env['RECORDINGS'] ?? process.env.SEED")).toEqual(['RECORDINGS'])
})
