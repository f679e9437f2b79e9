/** The settings for the addresses of Elasticsearch servers, and for authentication. */
import type { ElasticOptions } from '../../elastic/client.ts'
import { usualBackoff } from '../../../host/retries.ts'
import type { PluginIo } from '../plugin-io.ts'
import type { Settings } from '../settings.ts'
import { clientTlsOf } from '../tls-settings.ts'

export function serversOf(settings: Settings, io: PluginIo): Omit<ElasticOptions, 'host' | 'http'> {
  const isSecure = ['ssl', 'ssl_enabled'].some((name) => settings.boolean(name, false))
  const path = settings.text('path', '').replace(/\/$/, '')
  const cloudId = settings.text('cloud_id')
  if (cloudId !== undefined && settings.has('hosts')) settings.fail('cloud_id and hosts exclude each other; leave one out')
  const hosts = cloudId === undefined ? settings.list('hosts', ['127.0.0.1:9200']) : [cloudHost(cloudId, (reason) => settings.fail(reason))]
  const urls = hosts.map((host) => urlOf(host, isSecure, (reason) => settings.fail(reason)) + path)
  if (isSecure && urls.some((url) => url.startsWith('http:')))
    settings.fail('ssl_enabled => true and a host with http:// exclude each other')

  const [cloudUser, cloudPassword] = settings.text('cloud_auth')?.split(/:(.*)/s) ?? []
  const [user, password, apiKey] = [
    settings.text('user') ?? cloudUser,
    settings.text('password') ?? cloudPassword,
    settings.text('api_key'),
  ]
  if (user !== undefined && apiKey !== undefined) settings.fail('user and api_key exclude each other; leave one out')
  const parameters = new URLSearchParams(Object.fromEntries(settings.texts('parameters'))).toString()
  const bulkPath = settings.text('bulk_path', '/_bulk')

  if (settings.text('proxy', '') !== '') settings.fail('proxy is not supported yet')
  settings.accept(
    'sniffing',
    'sniffing_delay',
    'sniffing_path',
    'healthcheck_path',
    'pool_max',
    'pool_max_per_route',
    'resurrect_delay',
    'validate_after_inactivity',
  )
  const firstMs = settings.number('retry_initial_interval', usualBackoff.firstMs / 1000) * 1000
  return {
    urls,
    backoff: { firstMs, maxMs: settings.number('retry_max_interval', Math.max(firstMs, usualBackoff.maxMs) / 1000) * 1000 },
    authorization:
      apiKey !== undefined ? `ApiKey ${base64(apiKey)}` : user === undefined ? undefined : `Basic ${base64(`${user}:${password ?? ''}`)}`,
    timeoutMs: settings.number('timeout', 60) * 1000,
    headers: Object.fromEntries(settings.texts('custom_headers').map(([name, value]) => [name.toLowerCase(), value])),
    tls: clientTlsOf(settings, io),
    compresses: settings.number('compression_level', 0) > 0 || settings.boolean('http_compression', false),
    bulkPath: parameters === '' ? bulkPath : `${bulkPath}?${parameters}`,
  }
}
const base64 = (text: string): string => Buffer.from(text).toString('base64')

function urlOf(host: string, isSecure: boolean, fail: (reason: string) => never): string {
  const text = /^https?:\/\//.test(host) ? host : `${isSecure ? 'https' : 'http'}://${host}`
  if (!URL.canParse(text)) fail(`hosts: ${host} is not an address; write 127.0.0.1:9200`)
  const url = new URL(text)
  // Without a port, Elasticsearch's default port is used instead of HTTP's.
  const port = url.port || (/:(80|443)(\/|$)/.exec(text)?.[1] ?? '9200')
  return `${url.protocol}//${url.hostname}:${port}${url.pathname.replace(/\/$/, '')}`
}
/** The id has the form `name:`, followed by `domain$elasticsearch$kibana` in base64. */
function cloudHost(id: string, fail: (reason: string) => never): string {
  const [domain = '', elasticsearch = ''] = Buffer.from(id.replace(/^.*:/, ''), 'base64').toString().split('$')
  if (domain === '' || elasticsearch === '') fail(`cloud_id => ${id}: not the id of a deployment`)
  const [host, port = '443'] = domain.split(':')
  return `https://${elasticsearch}.${host}:${port}`
}
