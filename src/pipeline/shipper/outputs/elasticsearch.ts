import type { BulkAction, Refusal } from '../../elastic/bulk.ts'
import { ElasticClient } from '../../elastic/client.ts'
import { markOf } from '../../elastic/document-ids.ts'
import { EarlierDocuments, type OwnAction } from '../../elastic/earlier-documents.ts'
import { described, objectIn } from '../../elastic/responses.ts'
import { Seldom } from '../../../host/seldom.ts'
import { writeJson } from '../../../text/json.ts'
import { isoTime } from '../../../text/calendar.ts'
import { EventEncoder, type ShippedEvent } from '../event.ts'
import { formatString } from '../format-string.ts'
import { ShipperConfigError, type Section } from '../settings.ts'
import { backoffOf } from './backoff.ts'
import { choice } from './choice.ts'
import type { OutputFactory, Span } from './output.ts'
import { tlsOf } from './tls.ts'

export const elasticsearch: OutputFactory = (settings, { host, http, dataDir, agent, counts }) => {
  const protocol = settings.text('protocol', 'http')
  const path = settings
    .text('path', '')
    .replace(/^\/?|\/$/g, '/')
    .replace(/\/$/, '')
  const urls = settings.list('hosts', ['localhost:9200']).map((address) => {
    const full = /^https?:/.test(address) ? address : `${protocol}://${address}`
    if (!URL.canParse(full)) settings.fail('hosts', address, 'an address such as localhost:9200 or https://host:9200')
    const url = new URL(full)
    // Without a port, Elasticsearch's 9200 is meant, not 80 or 443.
    const port = url.port || (/:(80|443)(?:\/|$)/.exec(full)?.[1] ?? '9200')
    return `${url.protocol}//${url.hostname}:${port}${url.pathname === '/' ? path : url.pathname.replace(/\/$/, '')}`
  })
  const [user, password, key] = [settings.text('username'), settings.text('password'), settings.text('api_key')]
  const authorization =
    key !== undefined
      ? `ApiKey ${Buffer.from(key).toString('base64')}`
      : user === undefined
        ? undefined
        : `Basic ${Buffer.from(`${user}:${password ?? ''}`).toString('base64')}`
  const indexOf = choice(settings, 'index', 'indices', formatString('filebeat-%{[agent.version]}-%{+yyyy.MM.dd}'))
  const pipelineOf =
    settings.get('pipeline') === undefined && settings.get('pipelines') === undefined
      ? undefined
      : choice(settings, 'pipeline', 'pipelines')
  const parameters = new URLSearchParams(textsOf(settings.section('parameters'))).toString()
  if (settings.text('proxy_url', '') !== '' && !settings.boolean('proxy_disable', false))
    throw new ShipperConfigError(`${settings.name}.proxy_url is not supported`)
  const deadLetterIndex = settings.text('non_indexable_policy.dead_letter_index.index')
  const client = new ElasticClient({
    host,
    http,
    urls,
    dataDir,
    needsItems: true,
    backoff: backoffOf(settings),
    authorization,
    timeoutMs: settings.duration('timeout', 90_000),
    headers: textsOf(settings.section('headers')),
    compresses: settings.number('compression_level', 1) > 0,
    bulkPath: parameters === '' ? '/_bulk' : `/_bulk?${parameters}`,
    tls: tlsOf(settings, (file) => String(host.disk.readFileSync(file))),
  })
  settings.accept('worker', 'workers', 'bulk_max_size', 'loadbalance', 'max_retries', 'allow_older_versions', 'preset', 'queue')
  settings.accept('escape_html', 'proxy_disable', 'proxy_headers')
  settings.accept('idle_connection_timeout', 'cloud', 'ilm', 'template')
  const encoder = new EventEncoder()
  const earlier = new EarlierDocuments(client, host.logger)
  const seldom = new Seldom(host.clock)
  const startedMs = host.clock.now()
  const agentId = String(agent['id']).slice(0, 8)

  const ownIdOf = (event: ShippedEvent, { file, since, from }: Span, index: number): string =>
    `${agentId}-${file}-${since.toString(36)}-${event.offset >= 0 ? event.offset : `${from}.${index}`}${markOf(contentOf(event))}`
  /** Returns the refusals of events that the index has not stored before. */
  const send = async (sent: ReadonlyMap<BulkAction, ShippedEvent>): Promise<Refusal[]> =>
    (await client.bulk([...sent.keys()])).filter(({ action, status, reason }) => {
      if (status !== 409) return true
      const event = sent.get(action)!
      if (givenIdOf(event) === undefined) return false
      counts.duplicate(event)
      const facts = seldom.due(action.index)
      if (facts) host.logger.info('leaving out an event, because the index has its id', { id: action.id, because: reason, ...facts })
      return false
    })
  return {
    async write(events, span) {
      const sent = new Map<BulkAction, ShippedEvent>()
      const own: OwnAction[] = []
      for (const [place, event] of events.entries()) {
        const index = indexOf(event).toLowerCase()
        if (index === '') {
          counts.drop(event, span, 'it lacks a field for the name of its index. Give the field a default: %{[field]:other}')
          continue
        }
        const given = givenIdOf(event)
        const [id, pipeline] = [given ?? ownIdOf(event, span, place), pipelineOf?.(event) || undefined]
        const action: OwnAction = { action: 'create', index, id, pipeline, source: encoder.encode(event), hasReadingTime: true }
        if (given === undefined) own.push(action)
        sent.set(action, event)
      }
      // An earlier release can have sent lines only of a file that it has seen.
      if (span.since < startedMs) await earlier.adopt(own)
      let refused = await send(sent)
      if (deadLetterIndex !== undefined && refused.length > 0) {
        const letters = new Map(refused.map((one) => [deadLetterOf(one, sent.get(one.action)!, deadLetterIndex), sent.get(one.action)!]))
        for (const [action, event] of letters) sent.set(action, event)
        host.logger.warn('the index rejected events; sending them to the index of dead letters', {
          events: refused.length,
          because: refused[0].reason,
        })
        refused = await send(letters)
      }
      for (const { action, reason } of refused) counts.drop(sent.get(action)!, span, `the index ${action.index} rejected it: ${reason}`)
    },
    async check() {
      const response = await client.ask('GET', '/')
      const about = response.status === 200 ? objectIn<{ version: { number?: string } }>(response) : undefined
      if (!about) throw new Error(`${urls[0]} responded with ${described(response)}`)
      return [`${urls[0]} is version ${about.version?.number ?? 'unknown'}`]
    },
    async close() {
      client.close()
    },
  }
}
function givenIdOf({ metadata }: ShippedEvent): string | undefined {
  const id = metadata?.['_id']
  return typeof id === 'string' && id !== '' ? id : undefined
}
/** What distinguishes two events from one place of a file, and stays the same when the line is read again. */
function contentOf(event: ShippedEvent): string {
  const { agent: _, host: __, log: ___, ...content } = event.fields
  return writeJson(content)
}
/** The fields of Filebeat's `dead_letter_index`. */
function deadLetterOf({ action, status, reason }: Refusal, { timestamp }: ShippedEvent, index: string): BulkAction {
  const letter = { '@timestamp': isoTime(timestamp), 'message': action.source, 'error.type': status, 'error.message': reason }
  return { action: 'create', index, id: action.id, source: JSON.stringify(letter) }
}
const textsOf = (section: Section): Record<string, string> =>
  Object.fromEntries(section.names.map((name) => [name.toLowerCase(), section.text(name, '')]))
