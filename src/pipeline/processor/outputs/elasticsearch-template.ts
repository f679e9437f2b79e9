import type { ElasticClient } from '../../elastic/client.ts'
import { wantsEcs } from '../filter.ts'
import type { PluginIo } from '../plugin-io.ts'
import type { Settings } from '../settings.ts'

/**
 * Returns a function that stores an index template on the server before the first document: the user's, or the one for indices with the
 * default name. `index` is the setting as it is written; undefined for a data stream, which has templates of its own.
 */
export function installTemplate(settings: Settings, io: PluginIo, client: ElasticClient, index: string | undefined): () => Promise<void> {
  const path = settings.text('template')
  const prefix = wantsEcs(settings, io) ? 'ecs-logstash' : 'logstash'
  const name = settings.text('template_name', prefix)
  const overwrites = settings.boolean('template_overwrite', false)
  const api = settings.choice('template_api', ['auto', 'legacy', 'composable'], 'auto')
  if (!settings.boolean('manage_template', true) || (path === undefined && !index?.startsWith(`${prefix}-`))) return async () => {}
  const text = path === undefined ? JSON.stringify(defaultTemplate(prefix)) : io.readText(path)
  let template: Record<string, unknown>
  try {
    template = JSON.parse(text) as Record<string, unknown>
  } catch (error) {
    return settings.fail(`template => ${path}: ${(error as Error).message}`, error)
  }
  // A composable template has mappings and settings under `template`.
  const isComposable = api === 'composable' || (api === 'auto' && typeof template['template'] === 'object')
  const place = `/${isComposable ? '_index_template' : '_template'}/${encodeURIComponent(name)}`
  let installed: Promise<void> | undefined
  const install = async (): Promise<void> => {
    if (!overwrites && (await client.insist('HEAD', place)).status === 200) return
    const { status, body } = await client.insist('PUT', place, text)
    if (status >= 300)
      io.logger.error('the server rejected the index template; documents are indexed without it', {
        template: path ?? name,
        because: body.toString('utf8', 0, 500),
      })
  }
  // A document that came first would create the index with other mappings.
  return () => (installed ??= install())
}

/** A template for the default indices. Dynamic mappings alone would not recognize geographic points, nor which texts to analyze. */
function defaultTemplate(prefix: string): object {
  const isEcs = prefix.startsWith('ecs')
  const place = { properties: { location: { type: 'geo_point' } } }
  const holders = ['client', 'destination', 'host', 'observer', 'server', 'source']
  const keyword = { type: 'keyword', ignore_above: isEcs ? 1024 : 256 }
  return {
    index_patterns: [`${prefix}-*`],
    priority: 200,
    template: {
      settings: { index: { refresh_interval: '5s' } },
      mappings: {
        dynamic_templates: [
          { texts: { match_mapping_type: 'string', mapping: isEcs ? keyword : { type: 'text', norms: false, fields: { keyword } } } },
        ],
        properties: {
          '@timestamp': { type: 'date' },
          '@version': { type: 'keyword' },
          'message': { type: 'text', norms: false },
          ...(isEcs ? Object.fromEntries(holders.map((holder) => [holder, { properties: { geo: place } }])) : { geoip: place }),
        },
      },
    },
  }
}
