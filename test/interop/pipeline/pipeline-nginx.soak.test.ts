/**
 * nginx under load with logrotate → `filebeat` → three brokers → `logstash` → the search server. Each stage is killed, the topic is deleted
 * and created again, the store answers errors, and disks fill up. Each request has a number, and must become one document. `SOAK=minutes`
 * sets the duration; each fault happens at least once. `FAULTS='killed|disk'` chooses faults, and
 * `PATTERN='*'` lets `filebeat` match the rotated files, too.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { useBrokers } from '../brokers.ts'
import { FaultyProxy, type Trouble } from './faulty-proxy.ts'
import { run, succeed, until } from '../process.ts'
import { describeWith, unique, where } from '../programs.ts'
import { Stage } from './stage.ts'
import { program } from '../target.ts'
import { viewOf } from '../topics.ts'

const soakMs = Number(process.env.SOAK || '1') * 60_000
const chosen = new RegExp(process.env['FAULTS'] ?? '')
const noMounts = process.getuid?.() === 0 ? undefined : 'a small disk needs root'
/** Each user sends a request, and the next one after a pause. */
const [users, pauseMs] = [8, 10]
const rotateEveryMs = 4_000
const index = 'access'

describeWith(['nginx', 'logrotate'], 'nginx to an index', () => {
  const cluster = useBrokers(['ottla', 'ottla', 'ottla'], { config: { 'group.min.session.timeout.ms': 1_000, 'min.insync.replicas': 2 } })
  const topic = unique('nginx')
  let folder = ''
  const stages: Stage[] = []
  const mounts: string[] = []
  let proxy: FaultyProxy | undefined
  let isOver = false
  afterAll(async () => {
    isOver = true
    // The master process of nginx ends its workers.
    for (const stage of stages) await stage.kill(stage.name === 'nginx' ? 'SIGTERM' : 'SIGKILL')
    proxy?.close()
    for (const path of mounts) execFileSync('umount', [path])
    if (folder !== '') rmSync(folder, { recursive: true, force: true })
  })
  function smallDisk(name: string, size: string): string {
    const path = join(folder, name)
    mkdirSync(path)
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'none', path])
    mounts.push(path)
    return path
  }
  function written(name: string, text: string): string {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }

  test.skipIf(noMounts)(
    `each request becomes one document${noMounts ? ` (SKIPPED: ${noMounts})` : ''}`,
    async () => {
      const { brokers } = cluster
      folder = mkdtempSync(join(tmpdir(), 'ottla-nginx-'))
      // The workers of nginx run as another user, and open the log themselves after a rotation.
      chmodSync(folder, 0o755)
      mkdirSync(join(folder, 'logs'))
      const log = join(folder, 'logs', 'access.log')
      const [storeDisk, dataDisk] = [smallDisk('store', `${Math.ceil(512 + soakMs / 1_000)}m`), smallDisk('data', '16m')]
      const [webPort, storePort] = [await freePort(), await freePort()]
      const storeUrl = `http://127.0.0.1:${storePort}`
      proxy = new FaultyProxy(storePort)
      const servers = brokers.addresses.join()

      const nginxConf = written(
        'nginx.conf',
        `daemon off; worker_processes 2; pid ${folder}/pid; error_log ${folder}/error.log; events {}
         http { access_log ${log}; client_body_temp_path ${folder}/body; server { listen 127.0.0.1:${webPort}; return 200 "ok"; } }`,
      )
      // Debian's rules for nginx. The audit needs every file, so none is removed.
      const rules = ['missingok', 'rotate 10000', 'compress', 'delaycompress', 'notifempty', 'create 0640 www-data adm', 'sharedscripts']
      const rotateConf = written(
        'logrotate.conf',
        `${log} {\n${rules.join('\n')}\npostrotate\nkill -USR1 $(cat ${folder}/pid)\nendscript\n}\n`,
      )
      const filebeatYml = written(
        'filebeat.yml',
        `filebeat.inputs: [{type: filestream, id: access, paths: ['${log}${process.env['PATTERN'] ?? ''}']}]
output.kafka: {hosts: [${brokers.addresses.map((address) => `'${address}'`).join()}], topic: ${topic}, required_acks: -1}\n`,
      )
      const pipelineConf = written(
        'pipeline.conf',
        `input { kafka { bootstrap_servers => "${servers}" topics => "${topic}" codec => json auto_offset_reset => earliest
                         session_timeout_ms => 6000 heartbeat_interval_ms => 1000 } }
         filter { grok { match => { "message" => "GET /%{INT:number:int} " } } }
         output { elasticsearch { hosts => ["${await proxy.listen()}"] index => "${index}" retry_max_interval => 2 } }`,
      )
      const stage = (command: string, ...options: string[]): Stage => stages[stages.push(new Stage(command, options, folder)) - 1]
      const nginx = stage(where('nginx'), '-p', folder, '-c', nginxConf)
      const shipper = stage(program('filebeat'), '-e', '-c', filebeatYml, '--path.data', join(dataDisk, 'filebeat'))
      const processor = stage(program('logstash'), '-f', pipelineConf, '--path.data', join(dataDisk, 'logstash'), '--api.enabled=false')
      const storeOptions = ['--brokers', '0', '--zookeepers', '0', '--host', '127.0.0.1', '--search-port', String(storePort)]
      const store = stage(program('ottla'), 'up', ...storeOptions, '--data-dir', storeDisk)

      async function ask<T>(method: string, path: string, body?: object): Promise<T | undefined> {
        const sent = body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
        const response = await fetch(`${storeUrl}${path}`, { method, ...sent }).catch(() => undefined)
        return response?.ok ? ((await response.json()) as T) : undefined
      }
      async function documentCount(): Promise<number> {
        for (const one of stages) if (one.hasEnded) throw new Error(`${one.name} has ended by itself`)
        await ask('POST', `/${index}/_refresh`)
        return (await ask<{ count: number }>('GET', `/${index}/_count`))?.count ?? 0
      }
      const createTopic = (): Promise<void> => brokers.create({ topic, numPartitions: 3, replicationFactor: 3 })

      /** The requests with the numbers below it were sent. nginx is never killed, so it answers and logs each of them. */
      let count = 0
      let isPaused = false
      let busy = 0
      async function repeat(everyMs: number, work: () => Promise<unknown>): Promise<void> {
        for (; !isOver; await sleep(everyMs)) {
          if (isPaused) continue
          busy++
          await work()
          busy--
        }
      }
      const request = async (): Promise<unknown> => (await fetch(`http://127.0.0.1:${webPort}/${count++}`)).text()
      const rotate = (): Promise<unknown> => succeed(where('logrotate'), ['--force', '--state', join(folder, 'state'), rotateConf])
      async function arrival(what: string, wanted: number): Promise<void> {
        await until(what, async () => (await documentCount()) >= wanted || sleep(300, false))
      }
      /** The number of records that were deleted with the topic. */
      let deleted = 0
      /** Pauses the load, and follows all lines. */
      async function audit(): Promise<void> {
        isPaused = true
        await until('the load has paused', () => busy === 0)
        await arrival('all lines are documents', count)
        const source = ['--bootstrap-server', servers, '--topic', topic, '--file', `${log}*`]
        const target = ['--index', index, '--hosts', storeUrl, '--dead-letters', join(dataDisk, 'logstash', 'dead_letter_queue')]
        const { code, stdout, stderr } = await run(program('ottla'), ['pipeline', 'audit', ...source, ...target, '--json'])
        const wanted = { lines: count, records: count - deleted, documents: count, deadLetters: 0, gaps: 0, named: [] }
        expect(JSON.parse(stdout || '{}'), stderr).toEqual(wanted)
        expect(code).toBe(0)
      }

      const restart = async (one: Stage, awayMs: number): Promise<void> => {
        await one.kill()
        await sleep(awayMs)
        one.start()
      }
      const killBroker = async (server: (typeof brokers.servers)[number]): Promise<void> => {
        await server.kill()
        await sleep(8_000)
        await brokers.revive(server)
        await brokers.inSync(topic, '__consumer_offsets')
      }
      const answering = (trouble: Trouble) => async (): Promise<void> => {
        const before = proxy!.troubled
        proxy!.trouble = trouble
        await until(`logstash tries again after ${trouble}`, () => proxy!.troubled >= before + 2)
        proxy!.trouble = undefined
      }
      /** Runs `action` and waits until logstash logs its result. */
      async function refused(result: RegExp, action: () => unknown): Promise<void> {
        const before = processor.output.length
        await action()
        await until(`logstash logs ${result}`, () => result.test(processor.output.slice(before)))
      }
      const fill = (disk: string): void =>
        expect(() => {
          for (const block = Buffer.alloc(1 << 20, 1); ;) appendFileSync(join(disk, 'filler'), block)
        }).toThrow('ENOSPC')
      const block = async (isBlocked: boolean): Promise<void> =>
        expect(await ask('PUT', `/${index}/_settings`, { 'index.blocks.write': isBlocked })).toEqual({ acknowledged: true })
      const faults: Readonly<Record<string, () => Promise<void>>> = {
        'filebeat is killed': () => restart(shipper, 0),
        'filebeat is killed and misses rotations': () => restart(shipper, 3 * rotateEveryMs),
        'logstash is killed': () => restart(processor, 0),
        'the search server is killed': () => restart(store, 2_000),
        'a leader is killed': async () => killBroker(await brokers.leader(topic, count % 3)),
        'the controller and filebeat are killed': async () => {
          await Promise.all([killBroker(await brokers.controller()), sleep(2_000).then(() => restart(shipper, 0))])
        },
        'ZooKeeper is killed': async () => {
          const [server] = brokers.ensemble.servers
          await server.kill()
          await server.start()
        },
        ...Object.fromEntries(([500, 408, 503, 429, 'page', 'lost'] as const).map((one) => [`the store answers ${one}`, answering(one)])),
        'the index is blocked': async () => {
          await refused(/403|cluster_block_exception/, () => block(true))
          await block(false)
        },
        'the topic is deleted and created again': async () => {
          // The records that logstash has not read would be destroyed.
          await audit()
          await brokers.admin.deleteTopics({ topics: [topic], timeout: 60_000 })
          await until('the topic is gone', async () => {
            const views = await Promise.all(brokers.running.map((address) => viewOf(address, [topic])))
            const isKnown = views.some((view) => view?.topics[0]?.partitions.length !== 0)
            return !isKnown && !(await brokers.session.exists(`/brokers/topics/${topic}`))
          })
          deleted = count
          isPaused = false
          await sleep(2_000)
          await createTopic()
        },
        'the disk of the search server is full, and it is killed': async () => {
          await refused(/429|cluster_block_exception/, () => fill(storeDisk))
          await restart(store, 0)
          await until('the search server answers on a full disk', async () => (await documentCount()) > 0)
          rmSync(join(storeDisk, 'filler'))
        },
        'the disk of filebeat and logstash is full, and they are killed': async () => {
          fill(dataDisk)
          await sleep(2 * rotateEveryMs)
          await Promise.all([restart(shipper, 0), restart(processor, 0)])
          await arrival('lines arrive while the disk is full', count)
          rmSync(join(dataDisk, 'filler'))
        },
      }

      const happened: string[] = []
      try {
        await createTopic()
        for (const one of stages) one.start()
        await until('nginx has started', () => nginx.hasEnded || readdirSync(folder).includes('pid'))
        await until('filebeat has found the log', () => existsSync(join(dataDisk, 'filebeat', 'registry.json')))
        const load = Promise.all([...Array.from({ length: users }, () => repeat(pauseMs, request)), repeat(rotateEveryMs, rotate)])
        load.catch(() => {})
        await arrival('the first documents', 1)
        for (const end = Date.now() + soakMs; Date.now() < end;)
          for (const [name, happen] of Object.entries(faults).filter(([one]) => chosen.test(one))) {
            happened.push(name)
            await happen()
            // The next fault meets a pipeline that works, and that may still have a backlog.
            await arrival(`new documents after: ${name}`, Math.min(count, (await documentCount()) + 500))
          }
        await audit()
        isOver = true
        await load

        const times = new Uint8Array(count)
        type Page = { _scroll_id: string; hits: { hits: { _source: { number: number } }[] } }
        let page = (await ask<Page>('POST', `/${index}/_search?scroll=1m`, { size: 10_000, _source: ['number'], sort: ['_doc'] }))!
        for (
          ;
          page.hits.hits.length > 0;
          page = (await ask<Page>('POST', '/_search/scroll', { scroll: '1m', scroll_id: page._scroll_id }))!
        )
          for (const { _source } of page.hits.hits) times[_source.number]++
        const wrong = [...times].flatMap((found, number) => (found === 1 ? [] : [`request ${number} has ${found} documents`]))
        expect(wrong.slice(0, 20)).toEqual([])
        expect(await documentCount()).toBe(count)
        expect(shipper.output).not.toMatch(/are lost|dropp(ing|ed=[1-9])/)
        console.log(`${count} requests, ${readdirSync(join(folder, 'logs')).length} files, ${happened.length} faults`)
      } catch (error) {
        console.log([happened.join('\n'), ...stages.map(({ name, output }) => `--- ${name}\n${output.slice(-6_000)}`)].join('\n'))
        throw error
      }
    },
    soakMs + 1_800_000,
  )
})
