import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { liveIo, port, start, temporaryFolder } from './live.ts'
import { Store } from './store.ts'

const store = new Store()
beforeAll(() => store.start())
afterAll(() => store.stop())

test('an event that the index rejects can be read from the dead letter queue', async () => {
  const folder = temporaryFolder()
  const io = liveIo(folder)
  const sender = start(
    `input { generator { lines => ["refuse me", "fine"] count => 1 } } output { opensearch { hosts => ["${store.url}"] index => "x" } null { } }`,
    { io },
  )
  await sender.ended
  expect([...store.documents.values()].map(({ source }) => source['message'])).toEqual(['fine'])
  const reader = start(
    `input { dead_letter_queue { path => "${join(folder, 'dead_letter_queue')}" } } filter { mutate { copy => { "[@metadata][dead_letter_queue][reason]" => "reason" } } }`,
    { io },
  )
  expect(await reader.arrival(1)).toMatchObject([{ message: 'refuse me', reason: expect.stringContaining('mapper_parsing_exception') }])
})

test('an event whose fields make upsert invalid JSON is a dead letter', async () => {
  const io = liveIo(temporaryFolder())
  const settings = `hosts => ["${store.url}"] index => "x" action => "update" document_id => "1" upsert => '{"a":%{message}}'`
  await start(`input { generator { lines => ["no number"] count => 1 } } output { opensearch { ${settings} } }`, { io }).ended
  expect(readFileSync(io.deadLetters.path, 'utf8')).toContain('the event cannot become a document')
})

test('the output http sends events to the input http, with an id from the filter uuid', async () => {
  const at = await port()
  const receiver = start(`input { http { host => "127.0.0.1" port => ${at} } }`)
  start(
    `input { generator { message => "tea" count => 1 } } filter { uuid { target => "id" } } output { http { url => "http://127.0.0.1:${at}/" http_method => post } }`,
  )
  expect(await receiver.arrival(1)).toMatchObject([{ message: 'tea', id: expect.stringMatching(/^[0-9a-f-]{36}$/) }])
})
