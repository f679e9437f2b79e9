import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { waitsForItsCommand } from '../../src/cli/tool/npm-shell.ts'

const root = join(import.meta.dirname, '../..')
let folder: string
const groups: number[] = []
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ottla-npm-'))
})
afterAll(() => {
  for (const id of groups) {
    try {
      process.kill(-id, 'SIGKILL')
    } catch {
      // The whole process group has ended, as it should.
    }
  }
  rmSync(folder, { recursive: true, force: true })
})

test.each([
  [['npm start --data-dir x'], true],
  [['sh', '-c', "'ottla' up"], true],
  [['/bin/sh', '-c', 'npm run build && ottla up 2>&1 >&3 &>log'], true],
  [['sh', '-c', 'ottla up & sleep 1'], false],
  [['sh', '-c', 'ottla up&'], false],
  [['bash', 'start.sh'], false],
  [['/sbin/init'], false],
  [[], false],
])('%j waits for its command: %s', (words, waits) => {
  expect(waitsForItsCommand(words)).toBe(waits)
})

/** Starts a server below another program and sends SIGTERM to that program alone. Resolves when no process holds its output any more. */
async function endedFromOutside(
  program: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  signal: NodeJS.Signals = 'SIGTERM',
): Promise<{ code: number | null; text: string }> {
  const child: ChildProcess = spawn(program, args, {
    cwd: root,
    detached: true,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  groups.push(child.pid!)
  let text = ''
  return new Promise((done) => {
    for (const stream of [child.stdout!, child.stderr!])
      stream.on('data', (chunk: Buffer) => {
        const wasReady = text.includes('Ctrl-C')
        text += chunk.toString()
        if (!wasReady && text.includes('Ctrl-C')) child.kill(signal)
      })
    child.once('close', (code) => done({ code, text }))
  })
}
const anyPorts = ['--host', '127.0.0.1', '--kafka-port', '0', '--zookeeper-port', '0']

test('SIGTERM to `npm start` alone stops the servers, and npm ends after them', async () => {
  const { code, text } = await endedFromOutside('npm', ['start', '--', '--data-dir', join(folder, 'start'), ...anyPorts])
  expect(text).toContain('SIGTERM: stopping')
  expect(code).toBe(0)
})
test('SIGTERM to the shell of npx stops the servers', async () => {
  const script = `bin/ottla up --data-dir ${join(folder, 'npx')} ${anyPorts.join(' ')}; exit $?`
  expect((await endedFromOutside('sh', ['-c', script], { npm_lifecycle_script: script })).text).toContain('SIGTERM: stopping')
})
test('killing npx stops the servers, although their shell keeps running', async () => {
  const run = `ottla up --data-dir ${join(folder, 'killed')} ${anyPorts.join(' ')}`
  const { text } = await endedFromOutside('npm', ['exec', '-c', `PATH="$PWD/bin:$PATH"; ${run}; exit $?`], {}, 'SIGKILL')
  expect(text).toContain('SIGTERM: stopping')
})
test('every script of bin/ replaces itself with its program, so that the program receives signals', () => {
  for (const name of readdirSync(join(root, 'bin'))) {
    const lines = readFileSync(join(root, 'bin', name), 'utf8')
      .trimEnd()
      .split('\n')
    const forShell = name === 'ottla' ? lines.filter((line) => line.startsWith("':' //;")) : lines
    expect(forShell.at(-1), name).toMatch(/(^| )exec node /)
  }
})
