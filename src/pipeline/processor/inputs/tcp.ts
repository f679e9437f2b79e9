import type { Connection, ListenerSocket } from '../../../host/host.ts'
import { onDataUnlessBrowser } from '../../../host/request-head.ts'
import { codecOf } from '../codecs/codec.ts'
import type { Fields } from '../event/event.ts'
import { wantsEcs } from '../filter.ts'
import type { Deliver } from '../deliver.ts'
import type { InputFactory } from '../plugin-io.ts'
import { connectionTlsOf, listenerTlsOf } from '../tls-settings.ts'
import { browserWarning } from './browser-warning.ts'
import { ByteStream } from './byte-stream.ts'
import { putMissing } from './fields.ts'

const reconnectMs = 1_000
/** The longest line of the proxy protocol. */
const proxyLineMax = 107

/** Reads lines from connections that it accepts, or from one that it opens (`mode => client`). */
export const tcp: InputFactory = (settings, io, make) => {
  const { host: world, logger } = io
  const host = settings.text('host', '0.0.0.0')
  const port = settings.port('port')
  const isClient = settings.choice('mode', ['server', 'client'], 'server') === 'client'
  const hasProxy = settings.boolean('proxy_protocol', false)
  const codec = codecOf(settings.get('codec'), 'line', settings, io, { isStream: true })
  const ecs = wantsEcs(settings, io)
  const serverTls = isClient ? undefined : listenerTlsOf(settings, io)
  const clientTls = isClient ? connectionTlsOf(settings, io) : undefined
  settings.accept('tcp_keep_alive', 'dns_reverse_lookup_enabled')

  const source = ecs ? ['@metadata', 'input', 'tcp', 'source'] : undefined
  const proxy = ecs ? ['@metadata', 'input', 'tcp', 'proxy'] : undefined
  const refused = browserWarning(io, port)
  const connections = new Set<Connection>()
  let listener: ListenerSocket | undefined
  let isStopped = false
  let wake = (): void => {}

  /** Resolves when the connection has ended and its events are delivered. */
  const read = (connection: Connection, deliver: Deliver): Promise<void> =>
    new Promise((done) => {
      connections.add(connection)
      let from = { ip: connection.remoteAddress, port: connection.remotePort }
      let via: { ip: string; port: number } | undefined
      let head: Buffer | undefined = hasProxy ? Buffer.alloc(0) : undefined
      const withOrigin = (fields: Fields): void => {
        putMissing(fields, source ? [...source, 'name'] : ['host'], from.ip)
        putMissing(fields, source ? [...source, 'ip'] : ['@metadata', 'ip_address'], from.ip)
        putMissing(fields, source ? [...source, 'port'] : ['port'], from.port)
        if (!via) return
        putMissing(fields, proxy ? [...proxy, 'ip'] : ['proxy_host'], via.ip)
        putMissing(fields, proxy ? [...proxy, 'port'] : ['proxy_port'], via.port)
      }
      const stream = new ByteStream(
        codec,
        io,
        (fields) => {
          withOrigin(fields)
          return make(fields)
        },
        deliver,
      )
      const failed = (error: Error): void => {
        if (!isStopped) logger.warn('events of a connection were not delivered; closing it', { from: from.ip, because: error.message })
        connection.destroy()
      }
      const take = (chunk: Buffer): void => {
        let bytes = chunk
        if (head) {
          head = Buffer.concat([head, chunk])
          const end = head.indexOf('\r\n')
          if (end < 0 && head.length <= proxyLineMax) return
          const [label, , ip, viaIp, ownPort, viaPort] = head.toString('latin1', 0, Math.max(end, 0)).split(/\s/)
          if (label !== 'PROXY' || ip === undefined)
            return failed(new Error('the connection does not begin with a line of the proxy protocol'))
          from = { ip, port: Number(ownPort) }
          via = { ip: viaIp, port: Number(viaPort) }
          bytes = head.subarray(end + 2)
          head = undefined
        }
        connection.pause()
        stream.take(Buffer.from(bytes)).then(() => connection.resume(), failed)
      }
      const release = onDataUnlessBrowser(connection, take, refused)
      connection.onClose(() => {
        release()
        connections.delete(connection)
        stream.end().catch(failed).finally(done)
      })
    })

  return {
    async run(deliver) {
      if (isClient) {
        while (!isStopped)
          try {
            await read(await world.network.connect({ host, port, tls: clientTls }), deliver)
          } catch (error) {
            logger.warn('the server cannot be reached; trying again', { host, port, because: (error as Error).message })
            await world.timers.sleep(reconnectMs)
          }
        return
      }
      const open = new Set<Promise<void>>()
      listener = await world.network.listen({ host, port, tls: serverTls }, (connection) => {
        const reading = read(connection, deliver).finally(() => open.delete(reading))
        open.add(reading)
      })
      logger.info('listening for lines', { host, port: listener.port })
      if (!isStopped) await new Promise<void>((done) => (wake = done))
      await listener.close()
      await Promise.all(open)
    },
    stop() {
      isStopped = true
      // Data that has already arrived is still delivered.
      for (const connection of connections) connection.end()
      wake()
    },
  }
}
