import type { BulkAction } from '../../elastic/bulk.ts'
import { ElasticClient, type ElasticOptions } from '../../elastic/client.ts'
import { EarlierDocuments, type OwnAction } from '../../elastic/earlier-documents.ts'
import { Seldom } from '../../../host/seldom.ts'
import { compareNumbers, numberIn } from '../../../text/numbers.ts'
import { readJson, writeJson } from '../../../text/json.ts'
import type { Refused } from '../dead-letters.ts'
import { isFields, type Event, type Fields } from '../event/event.ts'
import { Template } from '../event/template.ts'
import { wantsEcs } from '../filter.ts'
import type { OutputFactory, PluginIo } from '../plugin-io.ts'
import type { Settings } from '../settings.ts'
import { serversOf } from './elasticsearch-servers.ts'
import { installTemplate } from './elasticsearch-template.ts'

const actions = ['index', 'create', 'update', 'delete'] as const
type Action = (typeof actions)[number]

/** Indexes events in Elasticsearch or OpenSearch. */
export const elasticsearch: OutputFactory = (settings, io) => {
  const { host, http, dataDir } = io
  const deadStatuses = new Set(settings.list('dlq_custom_codes').map(Number))
  const droppedTypes = new Set<string | undefined>(settings.list('drop_error_types'))
  const silenced = new Set<string | undefined>([
    ...settings.list('silence_errors_in_log'),
    ...settings.list('failure_type_logging_whitelist'),
  ])
  const isFinal: ElasticOptions['isFinal'] = ({ status, type }) => deadStatuses.has(status) || droppedTypes.has(type)
  const client = new ElasticClient({ host, http, dataDir, isFinal, ...serversOf(settings, io) })
  const template = (name: string): Template | undefined => {
    const text = settings.text(name)
    return text === undefined || text === '' ? undefined : new Template(text, io.zones)
  }
  const stream = dataStreamOf(settings, io)
  const ecs = wantsEcs(settings, io)
  const index = template('index') ?? new Template(ecs ? 'ecs-logstash-%{+yyyy.MM.dd}' : 'logstash-%{+yyyy.MM.dd}', io.zones)
  const [id, routing, pipeline, version, versionType] = ['document_id', 'routing', 'pipeline', 'version', 'version_type'].map(template)
  const action = template('action') ?? new Template(stream ? 'create' : 'index', io.zones)
  if (action.isPlain && !actions.includes(settings.text('action', 'index') as Action))
    settings.fail(`action => ${settings.text('action')}: expected one of ${actions.join(', ')}, or a %{field}`)
  const update = updateOf(settings, io)
  const retryOnConflict = settings.number('retry_on_conflict', 1)
  const install = installTemplate(settings, io, client, stream ? undefined : index.text)
  if (settings.text('ilm_enabled') === 'true')
    settings.fail('ilm_enabled => true is not supported; name the policy in an index template, and write to its alias with index')
  for (const name of ['parent', 'join_field']) if (settings.has(name)) settings.fail(`${name} is not supported`)
  settings.accept(
    'ilm_rollover_alias',
    'ilm_pattern',
    'ilm_policy',
    'codec',
    'document_type',
    'dlq_on_failed_indexname_interpolation',
    'flush_size',
    'idle_flush_time',
  )

  const earlier = new EarlierDocuments(client, io.logger)
  const seldom = new Seldom(host.clock)
  const runId = host.random.bytes(9).toString('base64url')
  let number = 0

  /** With an id, a request that is repeated or an event that is read again does not make a second document. */
  const idOf = (event: Event, kind: Action): string | undefined => {
    if (!id) return event.id ?? (kind === 'index' || kind === 'create' ? `${runId}${(number++).toString(36).padStart(8, '0')}` : undefined)
    const given = id.of(event)
    const facts = given.includes('%{') && seldom.due(given)
    if (facts) io.logger.warn('an event lacks a field for document_id; all such events share one document', { id: given, ...facts })
    return given
  }
  /** Returns the action for the event, or the reason why it cannot become a document. */
  const actionFor = (event: Event): (BulkAction & Pick<OwnAction, 'hasReadingTime'>) | string => {
    const kind = action.of(event) as Action
    if (!actions.includes(kind)) return `unknown action ${kind}`
    if (version && !isVersion(version.of(event))) return `the version ${version.of(event)} is not a number from 0 to 2^63−1`
    const name = stream ? stream.nameFor(event) : index.of(event)
    if (name.includes('%{')) return `the event lacks a field for the index name ${name}`
    const fields = stream ? stream.withNames(event.fields) : event.fields
    let source: string
    try {
      source = kind === 'delete' ? '' : kind === 'update' ? update(event) : writeJson(fields)
    } catch (error) {
      // The fields in `upsert` can make it invalid JSON.
      return `the event cannot become a document: ${(error as Error).message}`
    }
    return {
      action: kind,
      index: name,
      routing: routing?.of(event),
      pipeline: pipeline?.of(event),
      version: version?.of(event),
      versionType: versionType?.of(event),
      ...(kind === 'update' && { retryOnConflict }),
      id: idOf(event, kind),
      hasReadingTime: event.hasReadingTime,
      source,
    }
  }
  return {
    async write(events) {
      const refused: Refused[] = []
      const sent = new Map<BulkAction, Event>()
      const own: OwnAction[] = []
      for (const event of events) {
        const made = actionFor(event)
        if (typeof made === 'string') {
          refused.push({ event, reason: made })
          continue
        }
        sent.set(made, event)
        if (id || event.id === undefined) continue
        event.useId()
        if (made.action === 'index' || made.action === 'create') own.push(made as OwnAction)
      }
      await install()
      await earlier.adopt(own)
      for (const { action: one, status, type, reason } of await client.bulk([...sent.keys()])) {
        const isConflict = status === 409 && one.action !== 'update'
        // The index has this very event from an earlier attempt.
        if (isConflict && !id && one.action === 'create') continue
        if (!isConflict && !droppedTypes.has(type)) refused.push({ event: sent.get(one)!, reason })
        else {
          io.dropped(1)
          if (!silenced.has(type))
            io.logger.warn('dropping an event that the index rejected', { index: one.index, id: one.id, because: reason })
        }
      }
      await io.refused(refused)
    },
    async close() {
      client.close()
    },
    giveUp: () => client.close(),
  }
}

/** A store refuses the whole request for one invalid version. */
const isVersion = (text: string): boolean => /^\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(text) && compareNumbers(numberIn(text), 2 ** 63) < 0

interface DataStream {
  nameFor(event: Event): string
  withNames(fields: Fields): Fields
}
/**
 * As in Logstash 8, events go to the data stream `logs-generic-default`, unless a setting names an index or the field names are older than
 * the Elastic Common Schema.
 */
function dataStreamOf(settings: Settings, io: PluginIo): DataStream | undefined {
  const wanted = settings.choice('data_stream', ['auto', 'true', 'false'], 'auto')
  const parts = { type: 'logs', dataset: 'generic', namespace: 'default' }
  let named: string | undefined
  for (const part of ['type', 'dataset', 'namespace'] as const) {
    const text = settings.text(`data_stream_${part}`)
    if (text === undefined) continue
    if (text === '' || /[\\/*?"<>| ,#:]/.test(text))
      settings.fail(`data_stream_${part} => ${text}: it must not be empty or contain blanks or \\ / * ? " < > | , # :`)
    parts[part] = text
    named = `data_stream_${part}`
  }
  const routes = settings.boolean('data_stream_auto_routing', true)
  const syncs = settings.boolean('data_stream_sync_fields', true)
  const forAnIndex = [
    'index',
    'document_id',
    'template',
    'template_name',
    'version',
    'version_type',
    'upsert',
    'doc_as_upsert',
    'script',
    'ilm_enabled',
    'ilm_rollover_alias',
    'document_type',
  ].find((name) => settings.has(name) && (wanted === 'true' ? name !== 'document_id' : true))
  const actionForIndex = settings.text('action', 'create') === 'create' ? undefined : 'action'
  const managesTemplate = settings.text('manage_template') === 'true' ? 'manage_template' : undefined
  const obstacle = forAnIndex ?? actionForIndex ?? managesTemplate
  if (wanted === 'true' && obstacle !== undefined) settings.fail(`data_stream => true and ${obstacle} exclude each other; leave one out`)
  if (wanted === 'false' || obstacle !== undefined || !wantsEcs(settings, io) || settings.plugin.endsWith('opensearch')) {
    if (named !== undefined) settings.fail(`${named} needs data_stream => true`)
    return undefined
  }
  const nameOf = (own: Partial<typeof parts>): string =>
    `${own.type ?? parts.type}-${own.dataset ?? parts.dataset}-${own.namespace ?? parts.namespace}`
  const ownParts = (value: unknown): Partial<typeof parts> => (routes && isFields(value as Fields) ? (value as Partial<typeof parts>) : {})
  return {
    nameFor: (event) => nameOf(ownParts(event.get('data_stream'))),
    withNames: (fields) => (syncs ? { ...fields, data_stream: { ...parts, ...ownParts(fields['data_stream']) } } : fields),
  }
}

/** The body of an update: a partial document, or a script with the event as parameter. */
function updateOf(settings: Settings, io: PluginIo): (event: Event) => string {
  const text = (name: string): Template | undefined => {
    const given = settings.text(name)
    return given === undefined || given === '' ? undefined : new Template(given, io.zones)
  }
  const [upsert, script] = [text('upsert'), text('script')]
  const asUpsert = settings.boolean('doc_as_upsert', false)
  const scripted = settings.boolean('scripted_upsert', false)
  const type = settings.choice('script_type', ['inline', 'indexed'], 'inline')
  const lang = settings.text('script_lang', 'painless')
  const variable = settings.text('script_var_name', 'event')
  return (event) => {
    const otherwise = (): unknown => (upsert ? readJson(upsert.of(event)) : undefined)
    if (!script) return writeJson(asUpsert ? { doc: event, doc_as_upsert: true } : { doc: event, upsert: otherwise() })
    return writeJson({
      script: {
        [type === 'inline' ? 'source' : 'id']: script.of(event),
        ...(type === 'inline' && { lang }),
        params: { [variable]: event },
      },
      ...(scripted ? { scripted_upsert: true, upsert: {} } : { upsert: asUpsert ? event : otherwise() }),
    })
  }
}
