import type { Connection } from '../../../host/host.ts'
import { onDataUnlessBrowser } from '../../../host/request-head.ts'
import { facilities, severities } from '../../../text/syslog-names.ts'
import { charsetOf } from '../codecs/charset.ts'
import { codecOf } from '../codecs/codec.ts'
import { Lines } from '../codecs/lines.ts'
import type { Event, Fields } from '../event/event.ts'
import { wantsEcs, withinInput } from '../filter.ts'
import { textOf } from '../event/template.ts'
import { filterOf } from '../filter-plugin.ts'
import type { Setting } from '../language/ast.ts'
import type { Deliver } from '../deliver.ts'
import type { InputFactory } from '../plugin-io.ts'
import { browserWarning } from './browser-warning.ts'
import { putMissing } from './fields.ts'

/** `user.notice`, the priority of a message without one. */
const priorityOtherwise = 13
const failureTag = '_grokparsefailure_sysloginput'
/** The number of datagrams that may wait. Further ones are dropped. */
const waitingMax = 2_000
const usualLength = 2_048
const limitMs = 2_000

/** Receives syslog messages (RFC 3164) over UDP and TCP on one port. */
export const syslog: InputFactory = (settings, io, make) => {
  const { host: world, logger } = io
  const host = settings.text('host', '0.0.0.0')
  const port = settings.port('port', 514)
  const codec = codecOf(settings.get('codec'), 'plain', settings, io)
  const charset = charsetOf(settings)
  const ecs = wantsEcs(settings, io)
  const field = settings.text('syslog_field', 'message')
  const usesLabels = settings.boolean('use_labels', true)
  const [facilityLabels, severityLabels] = [settings.list('facility_labels', facilities), settings.list('severity_labels', severities)]
  const serviceType = settings.text('service_type', 'system')
  const hasProxy = settings.boolean('proxy_protocol', false)
  const names = ecs
    ? {
        priority: '[log][syslog][priority]',
        facility: '[log][syslog][facility][code]',
        severity: '[log][syslog][severity][code]',
        facilityLabel: '[log][syslog][facility][name]',
        severityLabel: '[log][syslog][severity][name]',
      }
    : {
        priority: 'priority',
        facility: 'facility',
        severity: 'severity',
        facilityLabel: 'facility_label',
        severityLabel: 'severity_label',
      }
  const pattern = settings.text(
    'grok_pattern',
    ecs ? `<%{POSINT:${names.priority}:int}>%{SYSLOGLINE}` : `<%{POSINT:${names.priority}}>%{SYSLOGLINE}`,
  )

  const text = (value: string): Setting => ({ kind: 'text', text: value })
  const plugin = (name: string, given: Readonly<Record<string, Setting | undefined>>): ReturnType<typeof filterOf>['filter'] =>
    filterOf(
      {
        kind: 'plugin',
        name,
        place: settings.place,
        settings: new Map(Object.entries(given).flatMap(([key, value]) => (value === undefined ? [] : [[key, value] as const]))),
      },
      { ...io, ecs },
    ).filter
  const grok = plugin('grok', {
    match: { kind: 'hash', entries: [[field, text(pattern)]] },
    overwrite: text(field),
    tag_on_failure: text(failureTag),
  })
  const date = plugin('date', {
    match: { kind: 'list', items: ['timestamp', 'MMM dd HH:mm:ss', 'MMM  d HH:mm:ss', 'MMM d HH:mm:ss', 'ISO8601'].map(text) },
    locale: settings.get('locale'),
    timezone: settings.get('timezone'),
  })

  const hasOwnPattern = settings.has('grok_pattern')
  /** The watchdog costs more than the usual pattern needs for a usual line. */
  const match = (event: Event): boolean => {
    if (!hasOwnPattern && textOf(event.get(field) ?? null).length <= usualLength) return grok(event, () => {})
    let isRead = false
    const work = (): void => void (isRead = grok(event, () => {}))
    // The whole process may have been paused during the first try.
    if (!io.watchdog(work, limitMs) && !io.watchdog(work, limitMs)) grok.timedOut?.(event)
    return isRead
  }
  const interpret = withinInput((event) => {
    if (ecs) event.set('[event][original]', event.get(field) ?? null)
    const isRead = match(event)
    const priority = isRead ? Number(event.get(names.priority) ?? priorityOtherwise) : priorityOtherwise
    const [facility, severity] = [priority >> 3, priority & 7]
    event.set(names.priority, priority)
    event.set(names.severity, severity)
    event.set(names.facility, facility)
    if (isRead) {
      if (!ecs && event.has('timestamp8601')) event.set('timestamp', event.get('timestamp8601')!)
      date(event, () => {})
      if (ecs) event.remove('timestamp')
    }
    if (usesLabels) {
      if (facilityLabels[facility] !== undefined) event.set(names.facilityLabel, facilityLabels[facility])
      if (severityLabels[severity] !== undefined) event.set(names.severityLabel, severityLabels[severity])
    }
    if (ecs && serviceType !== '' && !event.has('[service][type]')) event.set('[service][type]', serviceType)
  }, logger)
  const eventsOf = (message: Uint8Array, from: string): Event[] => {
    const events: Event[] = []
    const take = (fields: Fields): void => {
      putMissing(fields, ecs ? ['host', 'ip'] : ['host'], from)
      const event = make(fields)
      interpret(event)
      events.push(event)
    }
    codec.decode(message, take)
    codec.flush(take)
    return events
  }

  const refused = browserWarning(io, port)
  const connections = new Set<Connection>()
  const waiting = new Set<Promise<void>>()
  let isStopped = false
  let wake = (): void => {}
  const track = (events: readonly Event[], deliver: Deliver): Promise<void> => {
    const delivering = deliver(events)
      .catch((error: Error) => logger.error('syslog messages were not delivered', { messages: events.length, because: error.message }))
      .finally(() => waiting.delete(delivering))
    waiting.add(delivering)
    return delivering
  }
  const read = (connection: Connection, deliver: Deliver): void => {
    connections.add(connection)
    const lines = new Lines(charset)
    let from = connection.remoteAddress
    let isFirst = true
    const events: Event[] = []
    const take = (line: string): void => {
      const proxied = isFirst && hasProxy ? /^PROXY \S+ (\S+)/.exec(line) : undefined
      isFirst = false
      if (proxied) from = proxied[1]
      else if (proxied === null) {
        logger.warn('closing a connection without a line of the proxy protocol', { from })
        connection.destroy()
      } else events.push(...eventsOf(Buffer.from(line), from))
    }
    const takeBytes = (chunk: Buffer): void => {
      lines.take(chunk, take)
      if (events.length === 0) return
      connection.pause()
      void track(events.splice(0), deliver).then(() => connection.resume())
    }
    const release = onDataUnlessBrowser(connection, takeBytes, refused)
    connection.onClose(() => {
      release()
      connections.delete(connection)
      lines.flush(take)
      if (events.length > 0) void track(events.splice(0), deliver)
    })
  }
  return {
    async run(deliver) {
      const listener = await world.network.listen({ host, port }, (connection) => read(connection, deliver))
      let dropped = 0
      const socket = await io.datagrams.listen({ host, port: listener.port }, (bytes, { address }) => {
        if (waiting.size < waitingMax) return void track(eventsOf(bytes, address), deliver)
        io.dropped(1)
        if (dropped++ % 10_000 === 0)
          logger.warn('dropping syslog messages, because the outputs are too slow; queue.type: persisted stores more of them', {
            port,
            dropped,
          })
      })
      logger.info('listening for syslog', { host, port: listener.port })
      if (!isStopped) await new Promise<void>((done) => (wake = done))
      await Promise.all([listener.close(), socket.close()])
      while (waiting.size > 0) await Promise.all(waiting)
    },
    stop() {
      isStopped = true
      for (const connection of connections) connection.end()
      wake()
    },
  }
}
