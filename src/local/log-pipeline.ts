/** `ottla up --logs`: ships log files into the broker, and from there into the search server, with two supervised processes. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeHttpClient } from '../host/node-http.ts'
import { freePort } from '../host/ports.ts'
import { absolute, filebeatYml, indexTemplate, logstashConf, logsTopic, retention, type LogPipelinePlaces } from './log-pipeline-files.ts'
import { ownLogs } from './logs-option.ts'
import { Supervisor } from './supervisor.ts'

export interface RunningLogs {
  /** For the ready message. */
  readonly summary: string
  /** The monitoring API of the processor, and its folder of dead letters. */
  readonly logstash: string
  readonly deadLetters: string
  stop(): Promise<void>
}
interface LogsOptions {
  /** The values of `--logs`. */
  readonly logs: readonly string[]
  readonly dataDir: string
  readonly bootstrapServers: string
  readonly searchUrl: string
  readonly restart: boolean
  /** The program that runs `filebeat` or `logstash`, as its first argument says. */
  readonly script: string
}

export async function startLogs({ logs, dataDir, bootstrapServers, searchUrl, restart, script }: LogsOptions): Promise<RunningLogs> {
  const folder = join(dataDir, 'pipeline')
  const places: LogPipelinePlaces = {
    files: logs.flatMap((path) =>
      path === ownLogs ? ['ottla', 'broker-*', 'coordinator-*'].map((name) => join(dataDir, 'logs', `${name}.log`)) : [absolute(path)],
    ),
    bootstrapServers,
    searchUrl,
    templateFile: join(folder, 'index-template.json'),
    deadLetterFolder: join(folder, 'logstash', 'dead_letter_queue'),
  }
  const [shipperFile, processorFile] = [join(folder, 'filebeat.yml'), join(folder, 'logstash.conf')]
  mkdirSync(folder, { recursive: true })
  writeFileSync(shipperFile, filebeatYml(places))
  writeFileSync(processorFile, logstashConf(places))
  writeFileSync(places.templateFile, indexTemplate())
  await putRetention(searchUrl)
  const apiPort = await freePort('127.0.0.1', new Set())

  const process = (name: string, args: readonly string[]) => ({
    name,
    script,
    args: [name, ...args],
    logFile: join(dataDir, 'logs', `${name}.log`),
  })
  const supervisor = new Supervisor(
    [
      process('filebeat', ['-c', shipperFile, '--path.data', join(folder, 'filebeat')]),
      process('logstash', ['-f', processorFile, '--path.data', join(folder, 'logstash'), `--api.http.port=${apiPort}`]),
    ],
    {
      restart,
      say: (line) => void globalThis.process.stderr.write(`${line}\n`),
      onAllEnded() {},
    },
  )
  await supervisor.start()
  return {
    logstash: `http://127.0.0.1:${apiPort}`,
    deadLetters: places.deadLetterFolder,
    summary: `${logs.join(', ')} → topic ${logsTopic} → indices ${logsTopic}-*`,
    // The processor stops last, so that it still receives the shipper's last lines.
    stop: () => supervisor.stop(['filebeat', 'logstash']),
  }
}

async function putRetention(searchUrl: string): Promise<void> {
  const http = nodeHttpClient()
  try {
    const { status, body } = await http.ask({
      method: 'PUT',
      url: searchUrl + retention.path,
      headers: { 'content-type': 'application/json' },
      body: retention.body,
      timeoutMs: 10_000,
    })
    if (status !== 200) throw new Error(`status ${status}: ${body.toString()}`)
  } finally {
    http.close()
  }
}
