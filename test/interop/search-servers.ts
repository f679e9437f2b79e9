/** Starts Elastic's and Ottla's search servers on free loopback ports. */
import { spawn, type ChildProcess } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { openSync, closeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll } from 'vitest'
import { freePort } from '../free-port.ts'
import { where } from './programs.ts'

export interface SearchServer {
  url: string
  port: number
  stop(): Promise<void>
}
const startMsMax = 120_000

/** `elastic` is Elasticsearch 7.17. */
export async function startSearchServer(maker: 'ottla' | 'elastic'): Promise<SearchServer> {
  const folder = mkdtempSync(join(tmpdir(), `ottla-search-${maker}-`))
  const port = await freePort()
  const log = join(folder, 'log')
  const output = openSync(log, 'a')
  const child: ChildProcess =
    maker === 'ottla'
      ? spawn(
          fileURLToPath(new URL('../../bin/ottla', import.meta.url)),
          ['up', '--brokers', '0', '--zookeepers', '0', '--search-port', String(port), '--data-dir', folder],
          { stdio: ['ignore', output, output] },
        )
      : spawn('java', elasticArguments(folder, port, await freePort()), { stdio: ['ignore', output, output] })
  closeSync(output)
  const ended = new Promise<void>((done) => child.once('exit', () => done()))
  const url = `http://127.0.0.1:${port}`
  for (const end = Date.now() + startMsMax; ;) {
    if (
      await fetch(url)
        .then((answer) => answer.ok)
        .catch(() => false)
    )
      break
    if (Date.now() > end || child.exitCode !== null)
      throw new Error(`${maker} does not answer at ${url}\n${existsSync(log) ? readFileSync(log, 'utf8').slice(-3_000) : ''}`)
    await new Promise((done) => setTimeout(done, 100))
  }
  return {
    url,
    port,
    stop: async () => {
      child.kill('SIGTERM')
      await ended
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
function elasticArguments(folder: string, port: number, transportPort: number): string[] {
  for (const name of ['config', 'temporary']) mkdirSync(join(folder, name))
  return [
    '-Xmx512m',
    '-Des.distribution.flavor=default',
    '-Des.distribution.type=tar',
    '-Djava.locale.providers=SPI,COMPAT',
    `-Djava.io.tmpdir=${join(folder, 'temporary')}`,
    '-cp',
    where('elasticsearch'),
    'Elasticsearch',
    `path.home=${folder}`,
    'node.name=original',
    `http.port=${port}`,
    `transport.port=${transportPort}`,
    'network.host=127.0.0.1',
    'discovery.type=single-node',
    'transport.type=netty4',
    'http.type=netty4',
  ]
}

/** One server for all tests of a file. `TARGET=elastic` uses Elasticsearch. */
export function useSearch(): { readonly url: string; readonly port: number } {
  let server: SearchServer | undefined
  beforeAll(async () => {
    server = await startSearchServer(process.env['TARGET'] === 'elastic' ? 'elastic' : 'ottla')
  }, startMsMax)
  afterAll(() => server?.stop())
  return {
    get url() {
      return server!.url
    },
    get port() {
      return server!.port
    },
  }
}
