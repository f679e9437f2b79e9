import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { liveIo, start, temporaryFolder } from './live.ts'

const messages = (events: readonly Record<string, unknown>[]): unknown[] => events.map(({ message }) => message)
/** Checks files often, so that tests are fast. */
const quick = 'stat_interval => "10 ms" discover_interval => 1 sincedb_write_interval => "1 ms"'

test('follows a file through rotation by rename and by truncation', async () => {
  const folder = temporaryFolder()
  const log = join(folder, 'a.log')
  writeFileSync(log, 'one\r\ntwo\nthr')
  const live = start(`input { file { path => "${folder}/*.log" start_position => "beginning" ${quick} } }`)
  await live.arrival(2)
  appendFileSync(log, 'ee\n')
  await live.arrival(3)
  renameSync(log, join(folder, 'a.log.1'))
  appendFileSync(join(folder, 'a.log.1'), 'late\n')
  writeFileSync(log, 'four\n')
  await live.arrival(5)
  expect(messages(live.events.slice(0, 3))).toEqual(['one', 'two', 'three'])
  expect(messages(live.events.slice(3)).sort()).toEqual(['four', 'late'])
  copyFileSync(log, join(folder, 'copy'))
  truncateSync(log)
  await new Promise((later) => setTimeout(later, 50))
  appendFileSync(log, 'x\n')
  expect(messages(await live.arrival(6)).at(-1)).toBe('x')
  expect(live.events[0]).toMatchObject({ log: { file: { path: log } }, host: { name: expect.any(String) }, event: { original: 'one' } })
})

test('continues at the positions of Logstash, and gives a line the same id again', async () => {
  const folder = temporaryFolder()
  const io = liveIo(join(folder, 'data'))
  const log = join(folder, 'a.log')
  writeFileSync(log, 'seen\nnew\n')
  const { ino, dev } = statSync(log)
  const sincedb = join(folder, 'sincedb')
  writeFileSync(sincedb, `${ino} ${(dev >> 8) & 0xfff} ${dev & 0xff} 5 ${Math.floor(Date.now() / 1000)}.25 ${log}\n`)
  const config = `input { file { path => "${log}" sincedb_path => "${sincedb}" ${quick} } }`
  const first = start(config, { io })
  expect(messages(await first.arrival(1))).toEqual(['new'])
  await first.stop()
  expect(readFileSync(sincedb, 'utf8')).toMatch(new RegExp(`^${ino} \\d+ \\d+ 9 \\d+\\.25 ${log}\n$`))
  appendFileSync(log, 'more\n')
  const second = start(config, { io })
  expect(messages(await second.arrival(1))).toEqual(['more'])
})

test('events that were not delivered are read again', async () => {
  const folder = temporaryFolder()
  const log = join(folder, 'a.log')
  writeFileSync(log, 'a\nb\n')
  let isDown = true
  const refusing = liveIo(folder)
  const io = {
    ...refusing,
    http: {
      close: () => {},
      ask: async ({ body }: { body?: unknown }) => {
        requested()
        if (isDown) throw new Error('down')
        sent.push(String(body))
        return { status: 200, headers: {}, body: Buffer.from('{"errors":false,"items":[]}') }
      },
    },
  }
  const sent: string[] = []
  let requested = (): void => {}
  const tried = new Promise<void>((done) => (requested = done))
  const config = `input { file { path => "${log}" start_position => "beginning" ${quick} } } output { elasticsearch { index => "i" } }`
  const first = start(config, { io })
  await tried
  first.pipeline.stop()
  isDown = false
  await first.ended
  expect(sent.join('').match(/"message":"a"/g)).toHaveLength(1)
  const ids = [...sent.join('').matchAll(/"_id":"([^"]+)"/g)].map(([, id]) => id)
  expect(ids).toEqual([expect.stringMatching(/-0~\w+$/), expect.stringMatching(/-2~\w+$/)])
})

test('read mode takes whole files, compressed ones too, and removes them', async () => {
  const folder = temporaryFolder()
  mkdirSync(join(folder, 'in'))
  const plain = join(folder, 'in', 'a.txt')
  const packed = join(folder, 'in', 'b.gz')
  writeFileSync(plain, 'a1\na2')
  writeFileSync(packed, Buffer.concat([gzipSync('b1\n'), gzipSync('b2\n')]))
  const done = join(folder, 'done.txt')
  const live = start(
    `input { file { path => "${folder}/in/*" mode => "read" exit_after_read => true file_sort_by => "path" file_completed_action => "log_and_delete" file_completed_log_path => "${done}" ${quick} } }`,
  )
  await live.ended
  expect(messages(live.events)).toEqual(['a1', 'a2', 'b1', 'b2'])
  expect([plain, packed].map(existsSync)).toEqual([false, false])
  expect(readFileSync(done, 'utf8')).toBe(`${plain}\n${packed}\n`)
})

test('an incomplete stack trace is read again after a restart', async () => {
  const folder = temporaryFolder()
  const io = liveIo(join(folder, 'data'))
  const log = join(folder, 'a.log')
  writeFileSync(log, 'first\nError\n  at a\n')
  const config = `input { file { path => "${log}" start_position => "beginning" codec => multiline { pattern => "^\\s" what => "previous" } ${quick} } }`
  const first = start(config, { io })
  expect(messages(await first.arrival(1))).toEqual(['first'])
  await first.stop()
  appendFileSync(log, '  at b\nend\n')
  const second = start(config, { io })
  expect(messages(await second.arrival(1))).toEqual(['Error\n  at a\n  at b'])
})

test('read mode takes equal and empty files, more than may be open, and keeps an incomplete archive', async () => {
  const folder = temporaryFolder()
  const text = 'the same line\n'.repeat(100)
  for (const name of ['a', 'a.1', 'b', 'c']) writeFileSync(join(folder, name), text)
  writeFileSync(join(folder, 'empty'), '')
  writeFileSync(join(folder, 'empty.gz'), gzipSync(''))
  writeFileSync(join(folder, 'cut.gz'), gzipSync('last\n').subarray(0, -8))
  const live = start(`input { file { path => "${folder}/*" mode => "read" exit_after_read => true max_open_files => 2 ${quick} } }`)
  await live.ended
  expect(live.events).toHaveLength(401)
  expect(readdirSync(folder)).toEqual(['cut.gz'])
})
