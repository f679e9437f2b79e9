/** kafka-consumer-perf-test.sh measures how fast records are read, and prints what Apache's tool prints. */
import { randomInt } from 'node:crypto'
import { GroupConsumer } from '../../kafka/client/group-consumer.ts'
import { DateFormatError } from '../../text/date-pattern/pattern.ts'
import { OptionError, Options, type OptionSpec } from '../tool/options.ts'
import { helpOrVersion, refuseCommandLine, runAsProgram, type Tool, type ToolIo } from '../tool/tool.ts'
import { DateFormat } from '../../text/date-pattern/joda.ts'
import { TimeZones } from '../../text/time-zones.ts'
import { clientProperties, wordIn } from './client-properties.ts'
import { clusterClient } from './cluster-client.ts'

const about = 'This tool measures how fast records are consumed.'
export const consumerPerformanceOptions: readonly OptionSpec[] = [
  {
    name: 'bootstrap-server',
    takes: 'String',
    value: 'server to connect to',
    help: 'REQUIRED: the Kafka servers, HOST:PORT[,HOST:PORT...].',
  },
  { name: 'broker-list', takes: 'String', value: 'broker-list', help: 'DEPRECATED: the old name of --bootstrap-server, which goes first.' },
  { name: 'topic', takes: 'String', value: 'topic', help: 'REQUIRED: the topic to read.' },
  { name: 'messages', takes: 'Long', value: 'count', help: 'REQUIRED: how many records to read.' },
  { name: 'group', takes: 'String', value: 'gid', help: 'The consumer group (default: a new one).' },
  { name: 'from-latest', help: 'Begin at the end of the topic if the group has no offsets yet.' },
  { name: 'timeout', takes: 'Long', value: 'milliseconds', byDefault: '10000', help: 'End when no record has come for this long.' },
  { name: 'fetch-size', takes: 'Integer', value: 'size', byDefault: '1048576', help: 'The bytes of one request for a partition.' },
  { name: 'consumer.config', takes: 'String', value: 'config file', help: 'A properties file with settings of the consumer.' },
  { name: 'show-detailed-stats', help: 'Print a line for each interval instead of one for all.' },
  { name: 'reporting-interval', takes: 'Long', value: 'interval_ms', byDefault: '5000', help: 'The interval of --show-detailed-stats.' },
  {
    name: 'date-format',
    takes: 'String',
    value: 'date format',
    byDefault: 'yyyy-MM-dd HH:mm:ss:SSS',
    help: 'How times are printed, with the letters of Java.',
  },
  { name: 'hide-header', help: 'Leave out the line with the names of the columns.' },
  { name: 'print-metrics', help: "Accepted: Java's metrics do not exist here." },
  { name: 'socket-buffer-size', takes: 'Integer', value: 'size', help: 'Accepted and without effect: the operating system chooses.' },
  { name: 'num-fetch-threads', takes: 'Integer', value: 'count', help: 'Accepted and without effect, as in Apache Kafka.' },
  { name: 'threads', takes: 'Integer', value: 'count', help: 'Accepted and without effect, as in Apache Kafka.' },
  { name: 'help', help: 'Print usage information.' },
  { name: 'version', help: 'Display Kafka version.' },
]
const columns =
  'data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec'
const pollMs = 100

interface Counts {
  bytes: number
  records: number
}
/** Formats local time. */
function timeFormat(pattern: string): (ms: number) => string {
  const zones = new TimeZones()
  const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone
  try {
    const format = new DateFormat(pattern)
    return (ms) => format.write(ms, zone, zones)
  } catch (error) {
    if (error instanceof DateFormatError) throw new OptionError(`--date-format ${pattern}: ${error.message}`)
    throw error
  }
}
/** The columns for what was read since `before`. The time until the first record counts as the time of the rebalance. */
function figures(now: Counts, before: Counts, { totalMs, joinMs }: { totalMs: number; joinMs: number }): string {
  const megabytes = (bytes: number): number => bytes / 1024 / 1024
  const per = (value: number, ms: number): string => (ms <= 0 ? 0 : (value * 1000) / ms).toFixed(4)
  const [size, count] = [megabytes(now.bytes - before.bytes), now.records - before.records]
  const fetchMs = Math.max(0, totalMs - joinMs)
  return [
    megabytes(now.bytes).toFixed(4),
    per(size, totalMs),
    now.records,
    per(count, totalMs),
    Math.round(joinMs),
    Math.round(fetchMs),
    per(size, fetchMs),
    per(count, fetchMs),
  ].join(', ')
}

export const kafkaConsumerPerfTest: Tool = async (argv, io) => {
  const shown = helpOrVersion(argv, about, consumerPerformanceOptions, io)
  if (shown !== undefined) return shown
  try {
    const options = new Options(consumerPerformanceOptions, argv)
    options.require('topic', 'messages')
    const servers = options.value('bootstrap-server') ?? options.value('broker-list')
    if (servers === undefined) throw new OptionError('Missing required argument "[bootstrap-server]"', { showsUsage: true })
    const properties = clientProperties(options.value('consumer.config'))
    const client = await clusterClient(io, { bootstrapServers: servers, clientId: 'perf-consumer-client', properties })
    const consumer = new GroupConsumer({
      host: io.host,
      client,
      groupId: options.value('group') ?? properties.get('group.id') ?? `perf-consumer-${randomInt(100_000)}`,
      topics: options.value('topic')!.split(','),
      reset: options.has('from-latest') ? 'latest' : 'earliest',
      readCommitted: wordIn(properties, 'isolation.level', ['read_committed', 'read_uncommitted']) === 'read_committed',
      fetching: { partitionMaxBytes: options.number('fetch-size') },
    })
    try {
      return await measure(consumer, options, io)
    } finally {
      await consumer.close()
      await client.close()
    }
  } catch (error) {
    return refuseCommandLine(error, consumerPerformanceOptions, io)
  }
}

async function measure(consumer: GroupConsumer, options: Options, io: ToolIo): Promise<number> {
  const { clock } = io.host
  const [wanted, timeoutMs, everyMs] = [options.number('messages')!, options.number('timeout')!, options.number('reporting-interval')!]
  const isDetailed = options.has('show-detailed-stats')
  const timeText = timeFormat(options.value('date-format')!)
  if (!options.has('hide-header')) io.out(`${isDetailed ? 'time, threadId' : 'start.time, end.time'}, ${columns}\n`)
  const [startedAt, started] = [clock.now(), clock.monotonic()]
  const counts: Counts = { bytes: 0, records: 0 }
  let before: Counts = { ...counts }
  let [lastAt, reportedAt, joinMs, reportedJoinMs] = [started, started, 0, 0]
  let isStopped = false
  io.onStop(() => (isStopped = true))
  while (counts.records < wanted && !isStopped && clock.monotonic() - lastAt <= timeoutMs) {
    const chunks = await consumer.poll(pollMs)
    const now = clock.monotonic()
    for (const chunk of chunks) {
      if (counts.records === 0) joinMs = now - started
      lastAt = now
      for (const { record } of chunk.records) counts.bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
      counts.records += chunk.records.length
      consumer.taken(chunk)
    }
    if (isDetailed && now - reportedAt >= everyMs && counts.records > 0) {
      const span = { totalMs: now - reportedAt, joinMs: joinMs - reportedJoinMs }
      io.out(`${timeText(clock.now())}, 0, ${figures(counts, before, span)}\n`)
      before = { ...counts }
      reportedAt = now
      reportedJoinMs = joinMs
    }
  }
  if (counts.records < wanted && !isStopped)
    io.out(
      `WARNING: Exiting before consuming the expected number of messages: timeout (${timeoutMs} ms) exceeded. You can use the --timeout option to increase the timeout.\n`,
    )
  if (!isDetailed) {
    const totalMs = clock.monotonic() - started
    io.out(`${timeText(startedAt)}, ${timeText(clock.now())}, ${figures(counts, { bytes: 0, records: 0 }, { totalMs, joinMs })}\n`)
  }
  return 0
}

runAsProgram(import.meta.url, kafkaConsumerPerfTest)
