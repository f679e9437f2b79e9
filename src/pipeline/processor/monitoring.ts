/** The monitoring API on port 9600, with the field names of Logstash. */
import type { HttpCall, HttpListener, HttpReply, HttpServer } from '../../host/http.ts'
import { isoTime } from '../../text/calendar.ts'
import type { PipelineState, Pipelines } from './pipelines.ts'
import type { PluginCounts } from './section.ts'

/** Facts about the process. */
export interface ProcessFacts {
  readonly pid: number
  readonly uptimeMs: number
  readonly cpuMs: number
  readonly heapUsedBytes: number
  readonly heapMaxBytes: number
  readonly residentBytes: number
  readonly openFiles: number
}
interface MonitoringOptions {
  readonly pipelines: Pipelines
  readonly listener: HttpListener
  readonly host: string
  /** The first free port of the range is used. */
  readonly ports: readonly number[]
  readonly nodeName: string
  readonly nodeId: string
  readonly hostName: string
  readonly version: string
  readonly facts: () => ProcessFacts
  /** The expected header: `Basic …`. */
  readonly authorization?: string
}
type Json = Record<string, unknown>

export async function startMonitoring(options: MonitoringOptions): Promise<HttpServer> {
  let address = ''
  const answer = (request: HttpCall): HttpReply => {
    if (options.authorization !== undefined && request.headers['authorization'] !== options.authorization)
      return { status: 401, headers: { 'www-authenticate': 'Basic realm="logstash-api"' }, body: '' }
    const url = new URL(request.target, 'http://localhost')
    const found = request.method === 'GET' || request.method === 'HEAD' ? payloadOf(url.pathname.replace(/\/+$/, ''), options) : undefined
    const about = { ...aboutNode(options, address), ...(found ?? { path: url.pathname, status: 404, error: { message: 'Not Found' } }) }
    return {
      status: found ? 200 : 404,
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(about, null, url.searchParams.has('pretty') ? 2 : undefined),
    }
  }
  for (const port of options.ports)
    try {
      const server = await options.listener.listen({ host: options.host, port, bodyBytesMax: 0 }, answer)
      address = `${options.host}:${server.port}`
      return server
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE' || port === options.ports.at(-1)) throw error
    }
  throw new Error('api.http.port contains no port')
}

function payloadOf(path: string, { pipelines, facts }: MonitoringOptions): Json | undefined {
  const states = [...pipelines.states.values()]
  const [, area, section, name] = path.split('/')
  if (path === '') return {}
  if (area === '_node' && section === 'stats') {
    const all = { ...processStats(facts()), ...totals(states), pipelines: byId(states, pipelineStats), reloads: reloadsOf(states), os: {} }
    if (name === undefined) return all
    if (name !== 'pipelines') return Object.hasOwn(all, name) ? { [name]: all[name as keyof typeof all] } : undefined
    const id = path.split('/')[4]
    if (id === undefined) return { pipelines: all.pipelines }
    return Object.hasOwn(all.pipelines, id) ? { pipelines: { [id]: all.pipelines[id] } } : undefined
  }
  if (area === '_node' && (section === undefined || section === 'pipelines')) {
    const configs = byId(states, ({ spec }) => ({ workers: spec.workers ?? 1, batch_size: spec.batchSize ?? 0, batch_delay: 0 }))
    if (name === undefined) return { pipelines: configs }
    return Object.hasOwn(configs, name) ? { pipelines: { [name]: configs[name] } } : undefined
  }
  return undefined
}
const byId = (states: readonly PipelineState[], of: (state: PipelineState) => Json): Record<string, Json> =>
  Object.fromEntries(states.map((state) => [state.spec.id, of(state)]))

function aboutNode({ hostName, version, nodeId, nodeName, pipelines }: MonitoringOptions, address: string): Json {
  const [first] = pipelines.states.values()
  return {
    host: hostName,
    version,
    http_address: address,
    id: nodeId,
    name: nodeName,
    ephemeral_id: nodeId,
    snapshot: false,
    status: 'green',
    pipeline: { workers: first?.spec.workers ?? 1, batch_size: first?.spec.batchSize ?? 0, batch_delay: 0 },
  }
}
function processStats(facts: ProcessFacts): Json {
  return {
    // Monitoring tools for Logstash read the heap size here.
    jvm: {
      uptime_in_millis: Math.round(facts.uptimeMs),
      mem: {
        heap_used_in_bytes: facts.heapUsedBytes,
        heap_max_in_bytes: facts.heapMaxBytes,
        heap_used_percent: Math.round((facts.heapUsedBytes / facts.heapMaxBytes) * 100),
        resident_in_bytes: facts.residentBytes,
      },
    },
    process: {
      open_file_descriptors: facts.openFiles,
      cpu: { total_in_millis: Math.round(facts.cpuMs), percent: Math.round((facts.cpuMs / Math.max(1, facts.uptimeMs)) * 100) },
    },
  }
}
function eventsOf({ running }: PipelineState): { in: number; filtered: number; out: number; duration_in_millis: number } {
  const { filters, outputs } = running.plugins
  const duration = [...filters, ...outputs].reduce((sum, { durationMs }) => sum + durationMs, 0)
  return { ...running.stats, duration_in_millis: Math.round(duration) }
}
function totals(states: readonly PipelineState[]): { events: Json; queue: Json } {
  const events = { in: 0, filtered: 0, out: 0, duration_in_millis: 0 }
  for (const state of states)
    for (const [name, count] of Object.entries(eventsOf(state)) as [keyof typeof events, number][]) events[name] += count
  return { events, queue: { events_count: states.reduce((sum, { queue }) => sum + (queue?.count ?? 0), 0) } }
}
function pipelineStats(state: PipelineState): Json {
  const { running, spec, queue, io } = state
  const { inputs, filters, outputs } = running.plugins
  const processed = ({ id, name, in: taken, out, durationMs }: PluginCounts): Json => ({
    id,
    name,
    events: { in: taken, out, duration_in_millis: Math.round(durationMs) },
  })
  return {
    events: eventsOf(state),
    dropped_events: running.losses.dropped,
    plugins: {
      inputs: inputs.map(({ id, name, out, dropped }) => ({ id, name, events: { out }, dropped_events: dropped })),
      codecs: [],
      filters: filters.map(processed),
      outputs: outputs.map((counts) => ({ ...processed(counts), dropped_events: counts.dropped, dead_letters: counts.deadLetters })),
    },
    reloads: reloadOf(state),
    queue: queue
      ? {
          type: 'persisted',
          events_count: queue.count,
          events: queue.count,
          queue_size_in_bytes: queue.size,
          max_queue_size_in_bytes: queue.bytesMax,
          capacity: { queue_size_in_bytes: queue.size, max_queue_size_in_bytes: queue.bytesMax },
        }
      : { type: 'memory', events_count: 0, queue_size_in_bytes: 0, max_queue_size_in_bytes: 0 },
    pipeline: { workers: spec.workers ?? 1, batch_size: spec.batchSize ?? 0, batch_delay: 0 },
    dead_letter_queue: { events: io.deadLetters.count },
  }
}
function reloadOf({ reloads }: PipelineState): Json {
  const time = (ms: number | undefined): string | null => (ms === undefined ? null : isoTime(ms))
  return {
    successes: reloads.successes,
    failures: reloads.failures,
    last_error: reloads.lastError ?? null,
    last_success_timestamp: time(reloads.lastSuccessMs),
    last_failure_timestamp: time(reloads.lastFailureMs),
  }
}
function reloadsOf(states: readonly PipelineState[]): Json {
  return {
    successes: states.reduce((sum, { reloads }) => sum + reloads.successes, 0),
    failures: states.reduce((sum, { reloads }) => sum + reloads.failures, 0),
  }
}
