import { readdirSync, readFileSync, existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { doors } from './doors.ts'
import { kafkaTools } from '../../src/cli/kafka/kafka-tools.ts'
import { consoleOptions } from '../../src/cli/console/console-options.ts'
import { deployOptions } from '../../src/cli/deploy/deploy-options.ts'
import { doctorOptions } from '../../src/cli/doctor/doctor.ts'
import { whyOptions } from '../../src/cli/kafka/why-options.ts'
import { auditOptions } from '../../src/cli/pipeline/audit-options.ts'
import { searchOptions } from '../../src/cli/pipeline/search-options.ts'
import { statusOptions } from '../../src/cli/up/status-options.ts'
import { upOptions } from '../../src/cli/up/up-options.ts'
import { commands, usageOf } from '../../src/cli/zookeeper/zk-cli/commands.ts'
import { handlers } from '../../src/kafka/broker/handlers/table.ts'
import { brokerConfigs } from '../../src/kafka/config/broker-configs.ts'
import { authorizerConfigs } from '../../src/kafka/config/broker/security.ts'
import { topicConfigs, topicSynonyms } from '../../src/kafka/config/topic-configs.ts'
import { errors } from '../../src/kafka/protocol/errors.ts'
import { codecs } from '../../src/pipeline/processor/codecs/table.ts'
import { filters } from '../../src/pipeline/processor/filters/table.ts'
import { inputs } from '../../src/pipeline/processor/inputs/table.ts'
import { outputs } from '../../src/pipeline/processor/outputs/table.ts'
import { configKeys } from '../../src/zookeeper/server/config-table.ts'
import { words } from '../../src/zookeeper/server/four-letter-words.ts'

const root = resolve(import.meta.dirname, '../..')
const pages = (await import(new URL('../../scripts/pages.js', import.meta.url).href)) as {
  configurationPage(tables: unknown): string
  protocolPage(tables: unknown): string
  toolsPage(tables: unknown): string
}

test.each([
  [
    'docs/configuration.md',
    () =>
      pages.configurationPage({
        brokerConfigs: { ...brokerConfigs, ...authorizerConfigs },
        topicConfigs,
        topicSynonyms,
        zookeeperKeys: configKeys,
      }),
  ],
  ['docs/protocol.md', () => pages.protocolPage({ handlers, errors, words })],
  [
    'docs/tools.md',
    () =>
      pages.toolsPage({
        options: kafkaTools,
        zkCli: commands,
        usageOf,
        ottla: upOptions,
        own: {
          'ottla status': statusOptions,
          'ottla deploy [FILE.yml]': deployOptions,
          'ottla search [QUERY]': searchOptions,
          'ottla console': consoleOptions,
          'ottla doctor': doctorOptions,
          'ottla why GROUP|TOPIC': whyOptions,
          'ottla pipeline audit': auditOptions,
        },
      }),
  ],
])('%s is what `npm run docs` writes now', (path, page) => {
  expect(readFileSync(join(root, path), 'utf8') === page()).toBe(true)
})

test('links between the documents have a target', () => {
  const documents = [
    'README.md',
    'CHANGELOG.md',
    ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.md'))
      .map((path) => `docs/${path}`),
  ]
  const broken = documents.flatMap((document) => {
    const links = [...readFileSync(join(root, document), 'utf8').matchAll(/\]\((?!https?:|#)([^)#\s]+)(?:#[^)]*)?\)/g)].map(
      ([, target]) => target,
    )
    return links.filter((target) => !existsSync(join(root, dirname(document), target))).map((target) => `${document} → ${target}`)
  })
  expect(broken).toEqual([])
})

test('no page has a section twice', () => {
  const pages = readdirSync(join(root, 'docs')).filter((name) => name.endsWith('.md'))
  const sections = pages.flatMap((page) =>
    [...readFileSync(join(root, 'docs', page), 'utf8').matchAll(/^## .*/gm)].map(([heading]) => `${page}: ${heading}`),
  )
  expect(sections.filter((section, index) => sections.indexOf(section) !== index)).toEqual([])
})

test('the log lines that the manual explains exist in the source', () => {
  const source = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => readFileSync(join(root, 'src', path), 'utf8'))
    .join('')
  const table = /\| line \| meaning and remedy \|\n.*\n((?:\|.*\n)+)/.exec(readFileSync(join(root, 'docs/operations.md'), 'utf8'))![1]
  const lines = [...table.matchAll(/^\| `([^`]+)`/gm)].map(([, line]) => line)
  expect(lines.length).toBeGreaterThan(5)
  expect(lines.filter((line) => !source.includes(`'${line}'`))).toEqual([])
})

test('the manual lists every plugin of the log pipeline', () => {
  const page = readFileSync(join(root, 'docs/pipeline.md'), 'utf8')
  const listed = (kind: string) =>
    [...new RegExp(`^\\| ${kind} \\| (.*) \\|$`, 'm').exec(page)![1].matchAll(/`(\w+)`/g)].map(([, name]) => name)
  // It is refused, so the manual does not list it.
  expect(listed('filters')).toEqual(
    Object.keys(filters)
      .filter((name) => name !== 'ruby')
      .sort(),
  )
  expect(listed('inputs')).toEqual(Object.keys(inputs).sort())
  expect(listed('outputs')).toEqual(Object.keys(outputs).sort())
  expect(listed('codecs')).toEqual(Object.keys(codecs).sort())
})

test.each([
  ['Ottla', 'OttlaOptions'],
  ['OttlaCluster', 'OttlaClusterOptions'],
])('the manual lists every option of %s.start', (name, type) => {
  const source = readFileSync(join(root, 'src/ottla.ts'), 'utf8')
  const [, head, body] = new RegExp(`^export interface ${type} (.*)\\{\\n([^]*?)^\\}`, 'm').exec(source)!
  const current = body.replace(/\/\*\* @deprecated.*\n.*/g, '')
  const declared = [...head.matchAll(/'(\w+)'/g), ...current.matchAll(/^ {2}(\w+)\??:/gm)].map(([, option]) => option)
  const [, table] = readFileSync(join(root, 'docs/testing.md'), 'utf8').split(`\`${name}.start(options)\`:\n\n`)
  const firstColumn = table.split('\n\n')[0].replace(/^\|([^|]*).*/gm, '$1')
  expect([...firstColumn.matchAll(/`(\w+)`/g)].map(([, option]) => option).sort()).toEqual(declared.sort())
})

test('every command of the README exists', () => {
  const readme = readFileSync(join(root, 'README.md'), 'utf8')
  const scripts = (JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { scripts: Record<string, string> }).scripts
  for (const [, name] of readme.matchAll(/npm run ([\w-]+)/g)) expect(scripts).toHaveProperty([name])
  for (const [, name] of readme.matchAll(/\bbin\/([\w.-]+)/g)) expect(existsSync(join(root, 'bin', name)), `bin/${name}`).toBe(true)
})

test('the README lists every page, and its transcript is one that the manual runs', () => {
  const readme = readFileSync(join(root, 'README.md'), 'utf8')
  const listed = [...readme.matchAll(/^\| \[([\w-]+)\]\(docs\/\1\.md\) \|/gm)].map(([, page]) => `${page}.md`)
  const pages = readdirSync(join(root, 'docs')).filter((name) => name.endsWith('.md'))
  expect(listed.sort()).toEqual(pages.sort())
  const [transcript] = /^\$ [^`]+/m.exec(readme)!
  expect(readFileSync(join(root, 'docs/getting-started.md'), 'utf8')).toContain(transcript)
})

test('the manual describes every long run', () => {
  const page = readFileSync(join(root, 'docs/contributing.md'), 'utf8')
  const files = readdirSync(join(root, 'test/interop'), { recursive: true, withFileTypes: true }).flatMap(({ name }) =>
    name.endsWith('.soak.test.ts') ? [name] : [],
  )
  expect(files.filter((name) => !page.includes(`\`${name.replace('.soak.test.ts', '')}\``))).toEqual([])
})

test('the tests that the manual names exist', () => {
  const files = readdirSync(join(root, 'test/interop'), { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.test.ts'))
  const pages = readdirSync(join(root, 'docs')).filter((name) => name.endsWith('.md'))
  const manual = pages.map((page) => readFileSync(join(root, 'docs', page), 'utf8')).join('')
  const commands = [...manual.matchAll(/npm run (?:interop --|soak -- servers)((?: [a-z][a-z0-9-]*)+)`/g)]
  const [table] = /^\| \| works with \| tests \|\n(?:\|.*\n)+/m.exec(manual)!
  const names = [...commands.flatMap(([, words]) => words.trim().split(' ')), ...table.match(/(?<=`)[a-z]+-[a-z0-9-]+(?=`)/g)!]
  expect(names.length).toBeGreaterThan(20)
  expect(names.filter((name) => !files.some((path) => path.includes(`/${name}.`)))).toEqual([])
})

test('the map in the manual has every room', () => {
  const page = readFileSync(join(root, 'docs/architecture.md'), 'utf8')
  const missing = doors.filter(({ room }) => !page.includes(room.endsWith('.ts') ? `\`${room}\`` : `](../src/${room}/README.md)`))
  expect(missing.map(({ room }) => room)).toEqual([])
})
