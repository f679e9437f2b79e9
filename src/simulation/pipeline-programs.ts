/** The real shipper, processor and search server on virtual machines. Each is started again after a failure. */
import type { Host } from '../host/host.ts'
import { DeadLetters } from '../pipeline/processor/dead-letters.ts'
import { FieldReferences } from '../pipeline/processor/event/field-reference.ts'
import { parsePipeline } from '../pipeline/processor/language/parse.ts'
import { PipelineAddresses } from '../pipeline/processor/pipeline-addresses.ts'
import { RunningPipeline } from '../pipeline/processor/pipeline.ts'
import { SearchApi } from '../search/api/server.ts'
import { SearchNode } from '../search/indices/node.ts'
import { readSettings } from '../pipeline/shipper/settings.ts'
import { Shipper } from '../pipeline/shipper/shipper.ts'
import { TimeZones } from '../text/time-zones.ts'
import { Violation } from './checkers/violation.ts'
import { httpClientOn, serveHttp } from './http.ts'
import type { Machine } from './machine.ts'
import type { World } from './world.ts'
import { wrongAnswer } from './wrong-answers.ts'

export const searchPort = 9200
export const deadLetterFile = '/data/dead_letter_queue/main.jsonl'

/** A started program. `ended` resolves after `stop`. */
interface Started {
  readonly ended?: Promise<void>
  stop(): void | Promise<void>
}

export class Program<T extends Started> {
  readonly machine: Machine
  starts = 0
  /** Undefined while the program starts. */
  running: T | undefined
  readonly #begin: (host: Host) => Promise<T>
  readonly #violated: (violation: unknown) => void
  #isStopping = false

  constructor(machine: Machine, violated: (violation: unknown) => void, begin: (host: Host) => Promise<T>) {
    this.machine = machine
    this.#violated = violated
    this.#begin = begin
  }
  start(): void {
    if (this.machine.isRunning) return
    const life = ++this.starts
    this.running = undefined
    this.#isStopping = false
    const run = async (): Promise<void> => {
      const started = await this.#begin(this.machine.boot())
      if (life === this.starts) this.running = started
      await started.ended
    }
    run().catch((error: Error) => {
      if (life === this.starts && this.machine.isRunning && !this.#isStopping)
        this.#violated(new Violation('no fault ends a program of the pipeline', `start ${life} of ${this.machine.name}: ${error.stack}`))
    })
  }
  async stop(): Promise<void> {
    const { running } = this
    this.#isStopping = true
    await running?.stop()
    await running?.ended
  }
}

const noInput = async function* (): AsyncGenerator<Uint8Array> {}
const watchdog = (work: () => void): boolean => (work(), true)
function unavailable(): never {
  throw new Error('the simulated pipeline has no such service')
}

export async function startShipper(host: Host, filebeatYml: string): Promise<Started & { shipper: Shipper }> {
  const shipper = await Shipper.open({
    host,
    http: httpClientOn(host),
    settings: readSettings(filebeatYml, 'filebeat.yml'),
    dataDir: '/data',
    workingDir: '/',
    hostName: 'web',
    hostFacts: { name: 'web' },
    stdin: noInput(),
    stdout: unavailable,
    nowMs: () => host.clock.now(),
    offsetOf: () => 0,
    metadata: { beat: 'filebeat' },
    agent: { id: 'simulated', ephemeral_id: host.random.bytes(4).toString('hex') },
  })
  return { shipper, ended: shipper.run(), stop: () => shipper.stop() }
}

export async function startProcessor(host: Host, configuration: string): Promise<Started & { pipeline: RunningPipeline }> {
  const pipeline = new RunningPipeline(parsePipeline([{ file: 'logstash.conf', text: configuration }]), {
    host,
    logger: host.logger,
    http: httpClientOn(host),
    datagrams: { listen: unavailable },
    glob: unavailable,
    readText: unavailable,
    readTexts: unavailable,
    readBytes: unavailable,
    stdin: noInput(),
    stdout: unavailable,
    watchdog,
    addresses: new PipelineAddresses(),
    dataDir: '/data',
    deadLetters: new DeadLetters(host, deadLetterFile),
    references: new FieldReferences(),
    zones: new TimeZones(),
    localZone: 'UTC',
    nowMs: () => host.clock.now(),
    monotonicMs: () => host.clock.monotonic(),
    random: () => host.random.below(1_000_000) / 1_000_000,
    shared: new Map(),
    ecs: true,
  })
  return { pipeline, ended: pipeline.run(), stop: () => pipeline.stop() }
}

/** `wrongShare` returns the share of the requests that get a wrong answer at the moment. */
export async function startStore(host: Host, world: World, wrongShare: () => number): Promise<Started> {
  await host.disk.makeDirectory('/search')
  const node = new SearchNode({ ...host, watchdog, folder: '/search' })
  await node.load()
  host.timers.every(5_000, () => void node.maintain())
  const api = new SearchApi(node)
  let isStopped = false
  await serveHttp(host, searchPort, async (call) => {
    if (isStopped) return undefined
    const share = wrongShare()
    return share > 0 && world.random.chance(share) ? wrongAnswer(call, (same) => api.answer(same), world.random) : api.answer(call)
  })
  return {
    stop: () => {
      isStopped = true
      return node.stop()
    },
  }
}
