/** `bin/filebeat` and `bin/logstash` write into the search server, as they write into Elasticsearch (`TARGET=elastic`). */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, test } from 'vitest'
import { succeed } from '../process.ts'
import { describeWith, unique } from '../programs.ts'
import { useSearch } from '../search-servers.ts'

const bin = (name: string) => fileURLToPath(new URL(`../../../bin/${name}`, import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'ottla-writers-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

describeWith([], 'writers', () => {
  const server = useSearch()
  const found = async (index: string, query: string) => {
    await fetch(`${server.url}/${index}/_refresh`, { method: 'POST' })
    const answer = await fetch(`${server.url}/${index}/_search?size=100&q=${encodeURIComponent(query)}`)
    return ((await answer.json()) as { hits: { total: { value: number }; hits: { _source: any }[] } }).hits
  }

  test('filebeat ships the lines of a file, with its template', async () => {
    const index = unique('beat')
    const log = join(folder, 'app.log')
    writeFileSync(log, Array.from({ length: 300 }, (_, n) => `line ${n} ${n % 10 === 0 ? 'failed' : 'served'} in ${n} ms\n`).join(''))
    const config = join(folder, 'filebeat.yml')
    writeFileSync(
      config,
      `filebeat.inputs: [{type: filestream, id: app, paths: ['${log}']}]
output.elasticsearch: {hosts: ['${server.url}'], index: '${index}'}
setup.template: {name: '${index}', pattern: '${index}*'}
`,
    )
    await succeed(bin('filebeat'), ['--once', '-c', config, '--path.data', join(folder, 'filebeat')])
    const hits = await found(index, 'message:failed')
    expect(hits.total.value).toBe(30)
    expect(hits.hits[0]._source).toMatchObject({ message: expect.stringContaining('failed'), log: { file: { path: log } } })
  })

  test('logstash writes events with their ids, once each', async () => {
    const index = unique('stash')
    const config = `input { stdin { codec => json_lines } } output { elasticsearch { hosts => ["${server.url}"] index => "${index}" document_id => "%{id}" } }`
    const input = Array.from({ length: 200 }, (_, n) => `${JSON.stringify({ id: n % 100, round: Math.floor(n / 100) })}\n`).join('')
    await succeed(bin('logstash'), ['-e', config, '--path.data', join(folder, 'logstash')], { input })
    expect((await found(index, 'round:1')).total.value).toBe(100)
    expect((await found(index, '*:*')).total.value).toBe(100)
  })
})
