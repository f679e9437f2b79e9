/** Today's programs open the folder of each earlier release, find all of its content, and continue with it. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import kafkajs from 'kafkajs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Installation, type Started } from './installation.ts'

describe.each(['4adee6c'])('a folder of release %s', (release) => {
  let today: Installation
  let up: Started
  let oldRecord: string
  const textOf = (file: string): string => readFileSync(today.path(file), 'utf8')

  beforeAll(async () => {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'ottla-upgrade-')))
    today = await Installation.of(join(import.meta.dirname, '../..'), folder)
    execFileSync('tar', ['-xmzf', join(import.meta.dirname, `${release}.tar.gz`), '-C', folder])
    today.placeholders('fill')
    oldRecord = textOf('data/ottla.json')
    up = await today.up()
  })
  afterAll(async () => {
    await today.killAll()
    rmSync(today.folder, { recursive: true, force: true })
  })

  test('ottla status finds the servers by the old ottla.json', async () => {
    writeFileSync(today.path('data/ottla.json'), oldRecord)
    const status = await today.run('ottla', 'status', '--timeout', '60000')
    for (const port of [today.ports.kafka, today.ports.zookeeper]) expect(status).toContain(`:${port}`)
  })

  test('ZooKeeper has the znodes of snapshot and log, and continues their sequence', async () => {
    expect(await today.zkCli('get', '/shop')).toContain('in the snapshot')
    await today.zkCli('create', '-s', '/shop/ticket-', 'new')
    expect(await today.zkCli('get', '/shop/ticket-0000000000')).toContain('in the log')
    expect(await today.zkCli('ls', '/shop')).toContain('[ticket-0000000000, ticket-0000000001]')
  })

  test('topics have their records and settings, and take new records', async () => {
    const producer = today.kafka().producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
    await producer.connect()
    for (const topic of ['orders', 'prices']) await producer.send({ topic, messages: [{ key: 'milk', value: 'new' }] })
    await producer.disconnect()
    expect(await today.records('orders', 'new')).toEqual(['0 a green tea', '1 b thé noir', '2 c coffee', '3 milk new'])
    expect(await today.records('prices', 'new')).toEqual(['1 coffee 3', '2 tea 2', '3 water 0', '4 milk new'])
    const described = await today.run('kafka-topics.sh', '--bootstrap-server', today.broker, '--describe', '--topic', 'prices')
    expect(described).toContain('cleanup.policy=compact')
  })

  test('a group has its offset and its history', async () => {
    const admin = today.kafka().admin()
    await admin.connect()
    const [{ partitions }] = await admin.fetchOffsets({ groupId: 'kitchen', topics: ['orders'] }).finally(() => admin.disconnect())
    expect(partitions).toEqual([{ partition: 0, offset: '2', metadata: 'two are served' }])
    expect(await today.run('ottla', 'why', 'kitchen', '--bootstrap-server', today.broker)).toMatch(/a member joined[^]*a member left/)
  })

  test('an aborted transaction stays hidden, and the next producer aborts the open one', async () => {
    const till = today.kafka().producer({ transactionalId: 'till', createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
    await till.connect()
    const transaction = await till.transaction()
    await transaction.send({ topic: 'payments', messages: [{ value: 'new' }] })
    await transaction.commit()
    await till.disconnect()
    expect(await today.records('payments', 'new')).toEqual(['0 - committed', '6 - new'])
  })

  test('a user logs in with the stored password, and has the stored rights', async () => {
    const sasl = { mechanism: 'scram-sha-256', username: 'alice', password: 'alice-secret' } as const
    const alice = { brokers: [`127.0.0.1:${today.ports.logins}`], sasl }
    expect(await today.records('orders', 'coffee', alice)).toContain('0 a green tea')
    await expect(today.records('prices', '0', alice)).rejects.toThrow(/Not authorized to access topics/)
  })

  test('an index has the documents of its segment and its log, without the deleted ones, and its aliases', async () => {
    const ids = async (index: string, query: object): Promise<string[]> =>
      (await today.ask(`POST /${index}/_search`, { query, sort: 'day' })).hits.hits.map(({ _id }: { _id: string }) => _id)
    expect(await ids('drinks', { match_all: {} })).toEqual(['sencha', 'assam', 'matcha'])
    expect(await ids('green', { match_all: {} })).toEqual(['sencha', 'matcha'])
    expect(await ids('teas', { match_phrase: { message: 'green leaves' } })).toEqual(['sencha'])
    expect(await today.ask('GET /teas/_doc/assam')).toMatchObject({ _version: 2, _source: { message: 'strong black leaves' } })

    expect(await today.ask('POST /drinks/_update/sencha?refresh=true', { doc: { cups: 4 } })).toMatchObject({ _version: 2, _seq_no: 9 })
    const aggs = { kinds: { terms: { field: 'kind' }, aggs: { cups: { sum: { field: 'cups' } } } } }
    expect((await today.ask('POST /teas/_search', { aggs })).aggregations.kinds.buckets).toEqual([
      { key: 'green', doc_count: 2, cups: { value: 5 } },
      { key: 'black', doc_count: 1, cups: { value: 7 } },
    ])
  })

  test('a data stream rolls over, and templates, policies and settings still apply', async () => {
    expect((await today.ask('POST /events/_rollover')).new_index).toMatch(/^\.ds-events-.*000003$/)
    await today.ask('POST /events/_doc', { '@timestamp': '2026-01-03T00:00:00Z', 'level': 'info', 'message': 'event 3' })
    expect(await today.messages('events')).toEqual(['event 1', 'event 2', 'event 3'])
    expect(Object.keys((await today.ask('GET /events/_field_caps?fields=level')).fields.level)).toEqual(['keyword'])
    await today.ask('PUT /old-1')
    expect((await today.ask('GET /old-1/_mapping'))['old-1'].mappings.properties).toEqual({ address: { type: 'ip' } })
    expect((await today.ask('GET /_ilm/policy/month')).month.policy.phases.delete.min_age).toBe('30d')
    expect((await today.ask('GET /_cluster/settings?flat_settings=true')).persistent).toEqual({ 'search.max_buckets': '1000' })
  })

  test('filebeat sends no line twice: neither those of its registry nor those of its journal', async () => {
    appendFileSync(today.path('logs/shipped.log'), 'shipped 5\n')
    await today.run('filebeat', '--once', '-c', 'config/filebeat.yml')
    expect(await today.records('shipped', 'shipped 5')).toEqual([1, 2, 3, 4, 5].map((line) => `${line - 1} - shipped ${line}`))
  })

  test('logstash continues behind its sincedb, delivers its queue, and reads its dead letters', async () => {
    appendFileSync(today.path('logs/read.log'), '{"message":"read 3","cups":3}\n{"message":"refused, too","cups":"few"}\n')
    const logstash = today.logstash()
    const letters = (): string[] => textOf('data/logstash/dead_letter_queue/main.jsonl').trim().split('\n')
    await logstash.until('the queue is delivered', async () => (await today.messages('queued*')).length >= 2)
    await logstash.until('the new lines are read', async () => (await today.messages('read')).includes('read 3') && letters().length >= 2)
    await logstash.end('SIGTERM')
    expect(await today.messages('queued')).toEqual(['queued 1', 'queued 2'])
    expect(await today.messages('read')).toEqual(['read 1', 'read 2', 'read 3'])
    // A line that is read again would replace its document, or be refused once more.
    const { hits } = await today.ask('GET /read/_search?version=true')
    expect(hits.hits.map(({ _version }: { _version: number }) => _version)).toEqual([1, 1, 1])
    expect(letters()).toHaveLength(2)

    const config = `input { dead_letter_queue { path => "data/logstash/dead_letter_queue" } }
      output { elasticsearch { hosts => ["127.0.0.1:${today.ports.search}"] index => "letters" } }`
    const reader = today.start('logstash', ['-e', config, '--pipeline.id', 'letters', '--api.enabled=false'])
    await reader.until('the dead letters are read', async () => (await today.messages('letters*')).length >= 2)
    expect(await today.messages('letters')).toEqual(['refused', 'refused, too'])
    await reader.end('SIGTERM')
  })

  test('the servers have reported no damage, and start again on the mixed files', async () => {
    const content = async (): Promise<unknown[]> => [await today.messages('*'), await today.records('orders', 'new')]
    const before = await content()
    expect(await up.end('SIGTERM')).toBe(0)
    expect(up.said()).not.toMatch(/\b(?:warn|error)\b/i)
    up = await today.up()
    expect(await content()).toEqual(before)
  })
})
