import type { Host, TlsOptions } from '../../../host/host.ts'
import { troubleLog } from '../../../host/retries.ts'
import { LumberjackSender } from '../../lumberjack/sender.ts'
import { EventEncoder } from '../event.ts'
import { backoffOf } from './backoff.ts'
import { connectionTlsOf } from './tls.ts'
import type { OutputFactory } from './output.ts'

const defaultPort = 5044

/** Sends events to Logstash, or to any other server of the Lumberjack protocol. */
export const logstash: OutputFactory = (settings, { host, metadata }) => {
  const tls = connectionTlsOf(settings, (file) => String(host.disk.readFileSync(file)))
  const servers = settings.list('hosts').map((address) => {
    const [, name, port = defaultPort] =
      /^(?:tcp:\/\/)?(\[[^\]]+\]|[^:]+)(?::(\d+))?$/.exec(address) ?? settings.fail('hosts', address, 'host:port')
    return { host: name.replace(/^\[|\]$/g, ''), port: Number(port) }
  })
  if (servers.length === 0) settings.fail('hosts', null, 'at least one host:port')
  const { firstMs, maxMs } = backoffOf(settings)
  const options = {
    host,
    tls,
    compressionLevel: settings.number('compression_level', 3),
    timeoutMs: settings.duration('timeout', 30_000),
    backoffMs: { first: firstMs, most: maxMs },
    onTrouble: troubleLog(host, 'Logstash does not accept events; trying again'),
  }
  const windowSize = Math.max(1, settings.number('bulk_max_size', 2048)) || 2048
  const index = settings.text('index')
  settings.accept(
    'worker',
    'workers',
    'pipelining',
    'max_retries',
    'slow_start',
    'ttl',
    'escape_html',
    'proxy_url',
    'proxy_use_local_resolver',
    'queue',
  )
  // With `loadbalance` the servers share the events. Otherwise the others are used only when the first one fails.
  const senders = (settings.boolean('loadbalance', false) ? servers : [servers[0]]).map(
    (_, first) => new LumberjackSender({ ...options, servers: [...servers.slice(first), ...servers.slice(0, first)] }),
  )
  const encoder = new EventEncoder({ ...metadata, ...(index !== undefined && { beat: index }) })
  let turn = 0
  return {
    async write(events) {
      const windows: Promise<void>[] = []
      const sender = senders[turn++ % senders.length]
      for (let from = 0; from < events.length; from += windowSize)
        windows.push(sender.send(events.slice(from, from + windowSize).map((event) => Buffer.from(encoder.encode(event)))))
      await Promise.all(windows)
    },
    check: () => reached(host, servers, tls),
    async close() {
      await Promise.all(senders.map((sender) => sender.close()))
    },
  }
}
async function reached(host: Host, servers: readonly { host: string; port: number }[], tls: TlsOptions | undefined): Promise<string[]> {
  return Promise.all(
    servers.map(async (server) => {
      const connection = await host.network.connect({ ...server, timeoutMs: 10_000, tls })
      connection.onClose(() => {})
      connection.destroy()
      return `${server.host}:${server.port} accepts connections`
    }),
  )
}
