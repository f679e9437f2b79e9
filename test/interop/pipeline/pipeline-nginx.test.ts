/**
 * The usual pipeline for the logs of a real web server: nginx → `filebeat` → Kafka → `logstash` → two indices. `ELASTICSEARCH=host:port`
 * uses a real server instead of a small one in this process.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { spawn, type ChildProcess } from 'node:child_process'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { endAll, succeed } from '../process.ts'
import { describeWith, unique, where } from '../programs.ts'
import { useCluster } from '../target.ts'

const bin = (name: string) => fileURLToPath(new URL(`../../../bin/${name}`, import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'ottla-nginx-'))
const topic = unique('nginx')
const programs: ChildProcess[] = []
let store: Server | undefined
let address = process.env['ELASTICSEARCH'] ?? ''
/** The documents by index. */
const kept = new Map<string, unknown[]>()

async function until<T>(what: string, find: () => Promise<T | undefined>): Promise<T> {
  for (const end = Date.now() + 60_000; ;) {
    const found = await find().catch(() => undefined)
    if (found !== undefined) return found
    if (Date.now() > end) throw new Error(`${what} did not come about`)
    await new Promise((done) => setTimeout(done, 100))
  }
}
async function countIn(index: string): Promise<number> {
  if (store) return [...kept].filter(([name]) => name.startsWith(index)).reduce((sum, [, documents]) => sum + documents.length, 0)
  await fetch(`http://${address}/${index}*/_refresh`, { method: 'POST' })
  const answer = await fetch(`http://${address}/${index}*/_count`)
  return ((await answer.json()) as { count: number }).count
}

describeWith(['nginx'], 'nginx to two indices', () => {
  const cluster = useCluster()
  let port: number
  beforeAll(async () => {
    if (address === '') {
      store = createServer((request, response) => {
        const chunks: Buffer[] = []
        request.on('data', (chunk: Buffer) => chunks.push(chunk))
        request.on('end', () => {
          const lines = Buffer.concat(chunks).toString().split('\n').filter(Boolean)
          const items = lines.flatMap((line, number) => {
            if (number % 2 === 1) return []
            const [{ _index: name }] = Object.values(JSON.parse(line) as Record<string, { _index: string }>)
            kept.set(name, [...(kept.get(name) ?? []), JSON.parse(lines[number + 1])])
            return [{ index: { status: 201 } }]
          })
          response.setHeader('content-type', 'application/json').end(JSON.stringify({ errors: false, items }))
        })
      })
      await new Promise<void>((done) => store!.listen(0, '127.0.0.1', done))
      address = `127.0.0.1:${(store.address() as AddressInfo).port}`
    }
    port = await freePort()
    writeFileSync(
      join(folder, 'nginx.conf'),
      `daemon off; pid ${folder}/pid; error_log ${folder}/error.log; events {}\nhttp { access_log ${folder}/access.log; client_body_temp_path ${folder}; root ${folder}; server { listen 127.0.0.1:${port}; location = /ok { return 200 "ok"; } } }\n`,
    )
    const input = (name: string) => `- {type: filestream, id: ${name}, paths: ['${folder}/${name}.log'], tags: [${name}]}\n`
    writeFileSync(
      join(folder, 'filebeat.yml'),
      `filebeat.inputs:\n${input('access')}${input('error')}output.kafka: {hosts: ['${cluster.kafka.address}'], topic: ${topic}}\n`,
    )
    const output = (name: string) =>
      `  if "${name}" in [tags] { elasticsearch { hosts => ["${address}"] index => "${topic}_${name}-%{+YYYY.MM.dd}" } }\n`
    writeFileSync(
      join(folder, 'pipeline.conf'),
      `input { kafka { bootstrap_servers => "${cluster.kafka.address}" topics => "${topic}" codec => "json" auto_offset_reset => "earliest" } }\noutput {\n${output('access')}${output('error')}}\n`,
    )
  })
  afterAll(async () => {
    await endAll(programs)
    store?.close()
    rmSync(folder, { recursive: true, force: true })
  })
  const start = (command: string, ...args: string[]) => void programs.push(spawn(command, args, { stdio: 'ignore' }))

  test('every request and every error is one document', async () => {
    await succeed(bin('filebeat'), ['test', 'config', '-c', join(folder, 'filebeat.yml')])
    await succeed(bin('filebeat'), ['test', 'output', '-c', join(folder, 'filebeat.yml')])
    start(where('nginx'), '-p', folder, '-c', join(folder, 'nginx.conf'))
    start(bin('filebeat'), '-e', '-c', join(folder, 'filebeat.yml'), '--path.data', join(folder, 'shipper'))
    start(bin('logstash'), '-f', join(folder, 'pipeline.conf'), '--path.data', join(folder, 'processor'))
    await until('nginx', async () => ((await fetch(`http://127.0.0.1:${port}/ok`)).ok ? true : undefined))
    for (let round = 0; round < 20; round++)
      await Promise.all(
        Array.from({ length: 50 }, (_, number) =>
          fetch(`http://127.0.0.1:${port}/${number % 5 === 0 ? `missing-${round}-${number}` : 'ok'}`).then((answer) => answer.text()),
        ),
      )
    const written = (name: string) => readFileSync(join(folder, `${name}.log`), 'utf8').split('\n').length - 1
    expect(written('access')).toBeGreaterThan(1_000)
    expect(written('error')).toBe(200)
    for (const name of ['access', 'error'])
      await until(`${written(name)} documents of ${name}.log`, async () =>
        (await countIn(`${topic}_${name}`)) >= written(name) ? true : undefined,
      )
    expect([await countIn(`${topic}_access`), await countIn(`${topic}_error`)]).toEqual([written('access'), written('error')])
  })
})
