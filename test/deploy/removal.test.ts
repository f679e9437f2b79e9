/** What `ottla deploy` removes from a host, for folders that lie inside one another. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { hostOperations } from '../../src/deploy/host-operations.ts'
import type { Installation } from '../../src/deploy/removal.ts'

const host = hostOperations()
const [old, next] = ['0.1.0-0123456789', '0.2.0-abcdef0123']
let root: string
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'ottla-removal-'))))
afterEach(() => rmSync(root, { recursive: true }))

const at = (path: string): string => join(root, path)
function write(path: string, text = 'kept'): void {
  mkdirSync(dirname(at(path)), { recursive: true })
  writeFileSync(at(path), text)
}
const filesLeft = (): string[] =>
  readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => name)
    .sort()
function unpack(program: string, release: string): Promise<void> {
  const files = ['bin/ottla', 'dist/cli/x.js', 'package.json'].map((path) => ({ path, size: 1, mode: 0o644 }))
  return host.unpack({ folder: at(`${program}/releases/${release}`), files }, gzipSync('abc'))
}
async function installed({ program = 'opt', config = 'etc', data = 'var', logs = 'log' }): Promise<Installation> {
  await unpack(program, old)
  write(`${config}/server.properties`, '# Written by `ottla deploy`, which replaces changes.\n')
  write(`${data}/kafka/t-0/0.log`)
  write(`${data}/zookeeper/myid`)
  write(`${logs}/kafka/kafka.log`)
  const installation = {
    folders: { program: at(program), config: at(config), data: at(data), logs: at(logs) },
    dataFolders: [at(`${data}/zookeeper`), at(`${data}/kafka`)],
    packageNames: ['package.json', 'bin', 'dist'],
  }
  await host.tidy({ installation, release: old })
  return installation
}
async function upgradeAndUninstall(installation: Installation, program = 'opt'): Promise<string[]> {
  await unpack(program, next)
  await host.tidy({ installation, release: next })
  expect(filesLeft().filter((name) => name === 'x.js')).toHaveLength(1)
  return host.remove({ installation, withData: false })
}

const layouts = [
  {},
  { data: 'opt/data' },
  { data: 'opt', config: 'opt', logs: 'opt/log' },
  { data: 'etc/data', logs: 'etc/log' },
  { program: 'var/program', config: 'var/program/etc' },
  { data: 'opt/releases' },
  { data: `opt/releases/${old}/data` },
  { data: `opt/releases/${old}/dist` },
]
test.each(layouts)('data and logs outlive an upgrade and the uninstallation with %j', async (layout) => {
  await upgradeAndUninstall(await installed(layout), layout.program)
  expect(filesLeft()).toEqual(['0.log', 'kafka.log', 'myid'])
})
test.each(layouts)('--delete-data leaves no file with %j', async (layout) => {
  expect(await host.remove({ installation: await installed(layout), withData: true })).toEqual([])
  expect(filesLeft()).toEqual([])
})

test('data stays that is linked into a release or out of the folder, or that the file does not name', async () => {
  const installation = await installed({})
  write(`opt/releases/${old}/dist/moved/1.log`)
  symlinkSync(at(`opt/releases/${old}/dist/moved`), at('var/kafka/t-1'))
  write('disk/t-2/2.log')
  symlinkSync(at('disk'), at('opt/data'))
  write(`opt/releases/${old}/bin/forgotten/meta.properties`)
  expect(await upgradeAndUninstall(installation)).toEqual([at('opt')])
  for (const path of ['var/kafka/t-1/1.log', 'opt/data/t-2/2.log', `opt/releases/${old}/bin/forgotten/meta.properties`])
    expect(readFileSync(at(path), 'utf8')).toBe('kept')
})

test('files of other programs stay in shared folders, also with --delete-data', async () => {
  const installation = await installed({})
  for (const path of ['opt/other/a', 'opt/releases/2024/bin/b', 'etc/zoo.cfg', 'etc/keys.jks', 'log/syslog', 'var/c']) write(path)
  expect(await host.remove({ installation, withData: true })).toEqual([at('opt'), at('etc')])
  expect(filesLeft()).toEqual(['a', 'b', 'c', 'keys.jks', 'syslog', 'zoo.cfg'])
})

test('--delete-data empties a data folder that is a link', async () => {
  mkdirSync(at('disk'))
  mkdirSync(at('var'))
  symlinkSync(at('disk'), at('var/kafka'))
  await host.remove({ installation: await installed({}), withData: true })
  expect(filesLeft()).toEqual([])
})

test('a release is installed again around the data in its folder', async () => {
  const data = `opt/releases/${old}/data`
  await host.remove({ installation: await installed({ data }), withData: false })
  expect(existsSync(at(`opt/releases/${old}/package.json`))).toBe(false)
  await unpack('opt', old)
  expect(filesLeft()).toEqual(['0.log', 'kafka.log', 'myid', 'ottla', 'package.json', 'x.js'])
})
