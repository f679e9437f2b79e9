/** Statistics of logstash, and its dead letters. */
import { join } from 'node:path'
import { withoutMarks } from '../../pipeline/elastic/document-ids.ts'
import { readJson, writeJson } from '../../text/json.ts'
import { ApiError } from '../api-error.ts'
import type { Clients } from '../clients.ts'
import type { DeadLetterRow, PipelinePage, StageCounts } from '../model.ts'
import { read, type Route } from '../route.ts'

const timeoutMs = 5_000
const shownMax = 200
/** Only the end of each file is read. */
const tailBytes = 4 * 1024 * 1024

interface PluginStats {
  readonly id: string
  readonly name: string
  readonly events?: { readonly in?: number; readonly out?: number; readonly duration_in_millis?: number }
}
interface PipelineStats {
  readonly events: { readonly in?: number; readonly out?: number }
  readonly plugins: {
    readonly inputs: readonly PluginStats[]
    readonly filters: readonly PluginStats[]
    readonly outputs: readonly PluginStats[]
  }
  readonly queue?: { readonly events_count?: number }
}

async function pipelinesAt({ http, servers: { logstash } }: Clients): Promise<PipelinePage['pipelines']> {
  if (logstash === undefined) throw new ApiError(404, 'This console shows no pipeline. Start it with --logstash')
  const { status, body } = await http.ask({ method: 'GET', url: `${logstash}/_node/stats/pipelines`, timeoutMs }).catch((error: Error) => {
    throw new ApiError(502, `logstash does not answer at ${logstash}: ${error.message}`)
  })
  if (status !== 200) throw new ApiError(502, `logstash answers with status ${status} at ${logstash}`)
  const { pipelines } = JSON.parse(body.toString()) as { pipelines: Readonly<Record<string, PipelineStats>> }
  const stageOf =
    (kind: StageCounts['kind']) =>
    ({ name, events }: PluginStats): StageCounts => ({
      name,
      kind,
      in: events?.in,
      out: events?.out ?? 0,
      ms: events?.duration_in_millis,
    })
  return Object.entries(pipelines).map(([id, { events, plugins, queue }]) => ({
    id,
    in: events.in ?? 0,
    out: events.out ?? 0,
    queued: queue?.events_count ?? 0,
    stages: [...plugins.inputs.map(stageOf('input')), ...plugins.filters.map(stageOf('filter')), ...plugins.outputs.map(stageOf('output'))],
  }))
}

interface DeadLetter {
  readonly id?: string
  readonly reason: string
  readonly entry_time: number
  readonly event: unknown
}
async function deadLettersIn({ host: { disk }, servers: { deadLetters: folder } }: Clients): Promise<DeadLetterRow[]> {
  if (folder === undefined) return []
  const found: DeadLetterRow[] = []
  for (const name of await disk.list(folder).catch(() => [])) {
    if (!name.endsWith('.jsonl')) continue
    const file = await disk.open(join(folder, name), 'read')
    try {
      const size = await file.size()
      const from = Math.max(0, size - tailBytes)
      const bytes = Buffer.alloc(size - from)
      const lines = bytes.toString('utf8', 0, await file.read(bytes, from)).split('\n')
      // The first line may be incomplete, and the last one not fully written.
      for (const line of lines.slice(from === 0 ? 0 : 1, -1)) {
        const { id = '', reason, entry_time: at, event } = readJson(line, { anyDepth: true }) as DeadLetter
        found.push({ id: withoutMarks(id), at, reason, event: writeJson(event) })
      }
    } finally {
      await file.close()
    }
  }
  return found.sort((one, other) => other.at - one.at)
}

export const pipelineRoutes: readonly Route[] = [
  read('/api/pipeline', async ({ clients }): Promise<PipelinePage> => {
    const [pipelines, deadLetters] = await Promise.all([pipelinesAt(clients), deadLettersIn(clients)])
    return { pipelines, deadLetters: deadLetters.slice(0, shownMax), deadLetterCount: deadLetters.length }
  }),
]
