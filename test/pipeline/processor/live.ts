/** Runs pipelines with the real disk and loopback connections. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { glob } from 'tinyglobby'
import { onTestFinished } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeDatagrams } from '../../../src/host/node-datagrams.ts'
import { nodeHttpClient } from '../../../src/host/node-http.ts'
import { nodeWatchdog } from '../../../src/host/node-watchdog.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { freePort } from '../../../src/host/ports.ts'
import { DeadLetters } from '../../../src/pipeline/processor/dead-letters.ts'
import type { Fields } from '../../../src/pipeline/processor/event/event.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'
import { PipelineAddresses } from '../../../src/pipeline/processor/pipeline-addresses.ts'
import { RunningPipeline, type PipelineOptions } from '../../../src/pipeline/processor/pipeline.ts'
import type { PluginIo } from '../../../src/pipeline/processor/plugin-io.ts'
import { contextWith } from './bench.ts'

/** Removed at the end of the test. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-processor-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}
export const port = (): Promise<number> => freePort('127.0.0.1', new Set())

export interface Live {
  readonly pipeline: RunningPipeline
  /** The events that `stdout` has printed with the codec `json_lines`. */
  readonly events: Fields[]
  /** Resolves with the events when there are this many. */
  arrival(count: number): Promise<Fields[]>
  readonly ended: Promise<void>
  stop(): Promise<void>
}
export function liveIo(dataDir: string, changes: Partial<PluginIo> = {}): PluginIo {
  const host = nodeHost({ logger: silentLogger })
  return {
    ...contextWith({ nowMs: () => host.clock.now(), monotonicMs: () => host.clock.monotonic() }),
    host,
    dataDir,
    http: nodeHttpClient(),
    datagrams: nodeDatagrams,
    glob: (pattern) => glob(pattern, { absolute: true, expandDirectories: false }),
    watchdog: nodeWatchdog(),
    addresses: new PipelineAddresses(),
    stdin: (async function* () {})(),
    readText: (path) => readFileSync(path, 'utf8'),
    readBytes: (path) => readFileSync(path),
    stdout: () => {},
    deadLetters: new DeadLetters(host, join(dataDir, 'dead_letter_queue', 'main.jsonl')),
    ...changes,
  }
}
/** `config` has no output section, because the events are collected. */
export function start(config: string, { io = liveIo(temporaryFolder()), ...options }: PipelineOptions & { io?: PluginIo } = {}): Live {
  const events: Fields[] = []
  let arrived = (): void => {}
  const stdout = (text: string): void => {
    for (const line of text.split('\n')) if (line !== '') events.push(JSON.parse(line) as Fields)
    arrived()
  }
  const whole = `${config} output { stdout { codec => json_lines } }`
  const pipeline = new RunningPipeline(parsePipeline([{ file: 'live.conf', text: whole }]), { ...io, stdout }, options)
  const ended = pipeline.run()
  ended.catch(() => {})
  const live: Live = {
    pipeline,
    events,
    ended,
    async arrival(count) {
      while (events.length < count) await new Promise<void>((done) => (arrived = done))
      return events
    },
    async stop() {
      pipeline.stop()
      await ended.catch(() => {})
    },
  }
  onTestFinished(() => live.stop())
  return live
}
