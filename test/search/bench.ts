/** A search server on a simulated disk, without sockets, and all that its clients can see of it. */
import type { Host } from '../../src/host/host.ts'
import { silentLogger } from '../../src/host/logger.ts'
import { SearchApi } from '../../src/search/api/server.ts'
import { SearchNode, type NodeParts } from '../../src/search/indices/node.ts'
import { SimulatedDisk } from '../../src/simulation/disk.ts'
import { seededRandom } from '../../src/simulation/random.ts'

export const folder = '/data/search'

export interface Bench {
  readonly node: SearchNode
  /** The events of warnings and errors. */
  readonly logged: string[]
  // Tests read bodies of every form.
  call(method: string, target: string, body?: unknown): Promise<{ status: number; body: any; text: string }>
}

/** Each directory needs a sync of its own. */
export function newDisk(): SimulatedDisk {
  const disk = Object.assign(new SimulatedDisk(), { hasOneJournal: false })
  disk.plant('/data/other', Buffer.alloc(0))
  return disk
}

let starts = 0
export async function start(disk: Host['disk'], host: Partial<Pick<NodeParts, 'clock' | 'timers'>> = {}): Promise<Bench> {
  const logged: string[] = []
  const log = (event: string): void => void logged.push(event)
  const node = new SearchNode({
    clock: host.clock ?? { now: () => 1_700_000_000_000, monotonic: () => 0 },
    timers: host.timers ?? { endOfTurn: queueMicrotask },
    random: seededRandom(++starts),
    logger: { ...silentLogger, warn: log, error: log },
    watchdog: (work) => (work(), true),
    disk,
    folder,
  })
  await node.load()
  const api = new SearchApi(node)
  const call: Bench['call'] = async (method, target, body = '') => {
    const bytes = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body))
    const reply = await api.answer({ method, target, headers: { 'content-type': 'application/json' }, body: bytes })
    return { status: reply.status, body: JSON.parse(reply.body as string), text: reply.body as string }
  }
  return { node, logged, call }
}

/** Lines for `_bulk`. An action without a document is a deletion. */
export const bulk = (...actions: [action: string, index: string, id: string, document?: unknown][]): string =>
  actions
    .flatMap(([action, _index, _id, document]) => [{ [action]: { _index, _id } }, ...(document ? [document] : [])])
    .map((line) => `${JSON.stringify(line)}\n`)
    .join('')

/** Keys of documents begin with `doc`, and those of mappings with `fields`. */
export type Seen = Record<string, string>

export async function seen({ node, call }: Bench): Promise<Seen> {
  const all: Seen = {}
  const get = async (target: string, body?: unknown) => {
    const answer = await call(body ? 'POST' : 'GET', target, body)
    if (answer.status !== 200) throw new Error(`${target} answers ${JSON.stringify(answer.body)}`)
    return answer.body
  }
  for (const path of ['', '_index_template', '_cluster/settings']) all[`/${path}`] = JSON.stringify(await get(`/${path}`))
  for (const { name, generation, indices } of (await get('/_data_stream')).data_streams)
    all[`stream ${name}`] = JSON.stringify([generation, indices.map(({ index_name }: any) => index_name)])
  for (const [name, { aliases, mappings, settings }] of Object.entries<any>(await get('/*?expand_wildcards=all&flat_settings'))) {
    all[`index ${name}`] = JSON.stringify([aliases, settings['index.refresh_interval']])
    all[`fields ${name}`] = JSON.stringify(mappings)
    node.index(name)!.documents.refresh()
    for (const { _id, _version, _source, fields } of (await get(`/${name}/_search`, { size: 10_000, version: true, fields: ['*'] })).hits
      .hits) {
      if (`doc ${name} ${_id}` in all) throw new Error(`${name} has ${_id} twice`)
      all[`doc ${name} ${_id}`] = JSON.stringify([_version, _source, Object.keys(fields).sort()])
    }
  }
  return all
}
