/** Kafka Connect in distributed mode, with exactly-once sources. */
import { spawn, type ChildProcess } from 'node:child_process'
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { kafkaAt } from '../kafkajs.ts'
import { killGroup, until } from '../process.ts'
import { describeWith, smallJava, where } from '../programs.ts'
import { Reader } from '../reader.ts'
import { useCluster } from '../target.ts'

describeWith(['kafka-connect'], 'Kafka Connect', () => {
  const cluster = useCluster()
  const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-connect-'))
  const [input, output] = [join(folder, 'in.txt'), join(folder, 'out.txt')]
  let worker: ChildProcess | undefined
  let said = ''
  let address = ''

  beforeAll(async () => {
    address = `http://127.0.0.1:${await freePort()}`
    const settings = {
      'bootstrap.servers': cluster.kafka.address,
      'group.id': 'connect-cluster',
      'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
      'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
      'offset.storage.topic': 'connect-offsets',
      'offset.storage.replication.factor': 1,
      'config.storage.topic': 'connect-configs',
      'config.storage.replication.factor': 1,
      'status.storage.topic': 'connect-status',
      'status.storage.replication.factor': 1,
      'exactly.once.source.support': 'enabled',
      'listeners': address,
      // Otherwise it looks at every class for several seconds.
      'plugin.discovery': 'service_load',
    }
    const file = join(folder, 'connect-distributed.properties')
    writeFileSync(
      file,
      Object.entries(settings)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    )
    const log = '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn'
    const main = 'org.apache.kafka.connect.cli.ConnectDistributed'
    worker = spawn('java', [...smallJava, log, '-cp', where('kafka-connect'), main, file], { detached: true })
    for (const stream of [worker.stdout!, worker.stderr!]) stream.on('data', (text: Buffer) => (said += text.toString()))
  })
  afterAll(() => {
    killGroup(worker?.pid)
    rmSync(folder, { recursive: true, force: true })
  })

  /** The body of the response. A worker refuses requests while its group is rebalanced. */
  async function ask(method: string, path: string, body?: object): Promise<unknown> {
    let text = ''
    await until(`${method} ${path}`, async () => {
      const response = await fetch(address + path, {
        method,
        headers: { 'content-type': 'application/json' },
        body: body && JSON.stringify(body),
      }).catch(() => undefined)
      text = (await response?.text()) ?? ''
      return response?.ok
    }).catch((cause: Error) => {
      throw new Error(`${text}\n${said.slice(-4_000)}`, { cause })
    })
    return text && JSON.parse(text)
  }
  const reaches = (connector: string, state: string) =>
    until(`${connector} is ${state}`, async () => {
      const { connector: own, tasks } = (await ask('GET', `/connectors/${connector}/status`)) as Record<'connector', { state: string }> & {
        tasks: { state: string }[]
      }
      return own.state === state && (state === 'STOPPED') === (tasks.length === 0) && tasks.every((task) => task.state === state)
    })
  let count = 0
  const lines = () => Array.from({ length: count }, (_, index) => `line ${index}`)
  const write = () => {
    const before = count
    count += 300
    appendFileSync(input, lines().slice(before).join('\n') + '\n')
  }
  /** A sink may write a line again after a restart. */
  const written = () => new Set(existsSync(output) ? readFileSync(output, 'utf8').split('\n').slice(0, -1) : [])
  const arrives = () => until(`${count} lines in ${output}`, () => written().size === count)

  test('copies a file through a topic exactly once, while connectors pause and the broker restarts', async () => {
    write()
    const file = 'org.apache.kafka.connect.file.FileStream'
    const exactlyOnce = { 'exactly.once.support': 'required', 'transaction.boundary': 'poll' }
    await ask('PUT', '/connectors/source/config', {
      'connector.class': `${file}SourceConnector`,
      'file': input,
      'topic': 'lines',
      ...exactlyOnce,
    })
    await ask('PUT', '/connectors/sink/config', { 'connector.class': `${file}SinkConnector`, 'file': output, 'topics': 'lines' })
    await arrives()

    await ask('PUT', '/connectors/source/pause')
    await reaches('source', 'PAUSED')
    write()
    await ask('PUT', '/connectors/source/resume')
    await cluster.kafka.stop()
    await cluster.kafka.start()
    await arrives()
    await ask('POST', '/connectors/source/restart?includeTasks=true')
    write()
    await arrives()

    await ask('PUT', '/connectors/source/stop')
    await reaches('source', 'STOPPED')
    const position = readFileSync(input).length
    expect(await ask('GET', '/connectors/source/offsets')).toEqual({ offsets: [{ partition: { filename: input }, offset: { position } }] })
    await ask('DELETE', '/connectors/source/offsets')
    expect(await ask('GET', '/connectors/source/offsets')).toEqual({ offsets: [] })
    const reader = await Reader.open(kafkaAt([cluster.kafka.address]), 'lines')
    await until('all records', () => reader.records.length >= count).finally(() => reader.close())
    expect(reader.values()).toEqual(lines())

    for (const connector of ['source', 'sink']) await ask('DELETE', `/connectors/${connector}`)
    expect(await ask('GET', '/connectors')).toEqual([])
  })
})
