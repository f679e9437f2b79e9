/** Whatever the code of a js filter does with one event, `logstash` continues with the next. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryFolder } from './live.ts'

const cases: Readonly<Record<string, string>> = {
  rejects: `Promise.reject(new Error('a rejected promise'))`,
  awaits: `void (async () => { await new Promise((done) => setTimeout(done, 1)); throw 'a text after await' })()`,
  timer: `setTimeout(() => { throw new Error('a throw in a timer') })`,
  tick: `process.nextTick(() => { throw new Error('a throw in a tick') })`,
  interval: `setInterval(() => { for (;;); }, 1)`,
  late: `setTimeout(() => emit({ message: 'later' }))`,
  loop: `emit({ message: 'of the loop' }); for (;;);`,
  circle: `const a = {}; a.a = a; event.set('a', a)`,
  deep: `let a = []; for (let level = 0; level < 3000; level++) a = [a]; event.set('a', a)`,
  nothing: `throw null`,
  // The timers above are due before this one, which keeps the process alive.
  last: `setTimeout(() => process.kill(process.pid, 'SIGTERM'), 50)`,
}

test('promises, timers, loops and values of the code do not end or freeze the program', () => {
  const folder = temporaryFolder()
  const code = Object.entries(cases).map(([name, text]) => `if (event.get('message') === '${name}') { ${text} }`)
  writeFileSync(join(folder, 'code.js'), code.join('\n'))
  const config = `
    input { generator { count => 1 lines => ${JSON.stringify(Object.keys(cases))} } tcp { host => "127.0.0.1" port => 0 } }
    filter { js { path => "${join(folder, 'code.js')}" timeout_millis => 500 } }
    output { stdout { codec => line { format => "> %{message} %{tags}" } } }`
  const program = join(import.meta.dirname, '../../../bin/logstash')
  const { stdout, stderr, signal, status } = spawnSync(program, ['--path.data', folder, '--api.enabled=false', '-e', config], {
    encoding: 'utf8',
  })
  expect([signal, status], stderr).not.toContain(1)
  expect([...stdout.matchAll(/^> (.*?)(?: %\{tags\})?$/gm)].map(([, line]) => line)).toEqual([
    'rejects',
    'awaits',
    'timer',
    'tick',
    'interval',
    'late',
    'loop _jstimeout',
    'of the loop',
    'circle _jsexception',
    'deep _jsexception',
    'nothing _jsexception',
    'last',
    'later',
  ])
  for (const reason of [
    'a rejected promise',
    'a text after await',
    'a throw in a timer',
    'a throw in a tick',
    'a timer ran for',
    'contains itself',
  ])
    expect(stdout + stderr).toContain(reason)
})
test('a bug outside the code still ends the process, also after the code was stopped', () => {
  const host = (name: string): string => JSON.stringify(new URL(`../../../dist/host/${name}.js`, import.meta.url).href)
  const script = `
    import { nodeUserCode } from ${host('node-user-code')}
    import { nodeWatchdog } from ${host('node-watchdog')}
    const code = nodeUserCode(1000, () => console.log('reported'))
    nodeWatchdog()(() => code.run(() => { for (;;); }), 20)
    Promise.reject(new Error('a bug'))`
  const { stdout, stderr, status } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' })
  expect([stdout, stderr, status]).toEqual(['', expect.stringContaining('a bug'), 1])
})
