/** Keys of listeners, connections and requests. */
import { bool, int, long, text } from '../definition.ts'
import { addressLimitsRule } from '../rules.ts'

const loop = 'one event loop does this work'
const kernel = 'the kernel sizes socket buffers by itself'

export const listenerConfigs = {
  'listeners': text(
    'PLAINTEXT://:9092',
    'Addresses of the broker: NAME://HOST:PORT, comma separated; an empty host stands for all interfaces, port 0 for any free port.',
    { update: 'per-broker' },
  ),
  'advertised.listeners': text(
    null,
    'Addresses for clients and other brokers. If not set, those of listeners. For a listener on all interfaces, a client then gets ' +
      "the address that it has connected to, or this machine's name if the listener's certificate is only for that.",
    { update: 'per-broker' },
  ),
  'listener.security.protocol.map': text(
    'SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT',
    'Security protocol of each listener name: NAME:PROTOCOL, comma separated.',
    { update: 'per-broker' },
  ),
  'inter.broker.listener.name': text(
    null,
    'Name of the listener that brokers use among themselves; cannot be combined with security.inter.broker.protocol.',
  ),
  'security.inter.broker.protocol': text('PLAINTEXT', 'Security protocol between brokers, when inter.broker.listener.name is not set.', {
    oneOf: ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'],
  }),
  'control.plane.listener.name': text(
    null,
    'Name of a listener for the connections from and to the controller; default: that of the brokers.',
  ),
  'num.network.threads': int(3, 'Threads that read and write sockets.', { from: 1, update: 'cluster-wide', ignored: loop }),
  'num.io.threads': int(8, 'Threads that handle requests.', { from: 1, update: 'cluster-wide', ignored: loop }),
  'background.threads': int(10, 'Threads for background tasks.', { from: 1, update: 'cluster-wide', ignored: loop }),
  'queued.max.requests': int(500, 'Requests that may wait for a handler before sockets are no longer read.', {
    from: 1,
    ignored: 'requests wait per connection, each with its own limit',
  }),
  'queued.max.request.bytes': long(-1, 'Bytes of waiting requests before sockets are no longer read; −1: no limit.', {
    refused: 'a limit on the bytes of waiting requests does not work yet',
  }),
  'request.timeout.ms': int(30000, 'How long the broker waits for the response of another broker.'),
  'socket.send.buffer.bytes': int(102400, 'SO_SNDBUF of client sockets; −1: the system default.', { ignored: kernel }),
  'socket.receive.buffer.bytes': int(102400, 'SO_RCVBUF of client sockets; −1: the system default.', { ignored: kernel }),
  'socket.request.max.bytes': int(104857600, 'Largest accepted request; a larger one ends its connection.', { from: 1 }),
  'socket.listen.backlog.size': int(50, 'Connections that may wait to be accepted.', { from: 1 }),
  'socket.connection.setup.timeout.ms': long(10000, 'Timeout for connecting to another broker.', {
    ignored: 'connections to other brokers have their own timeout',
  }),
  'socket.connection.setup.timeout.max.ms': long(30000, 'Largest timeout for connecting after repeated failures.', {
    ignored: 'connections to other brokers have their own timeout',
  }),
  'connections.max.idle.ms': long(600000, 'A connection that neither sends nor reads for this long is closed; negative: never.'),
  'connection.failed.authentication.delay.ms': int(100, 'Delay before a connection is closed after failed authentication.', {
    from: 0,
  }),
  'max.connections': int(2147483647, 'Connections that the broker accepts at a time.', {
    from: 0,
    update: 'cluster-wide',
  }),
  'max.connections.per.ip': int(2147483647, 'Connections that the broker accepts from one address.', {
    from: 0,
    update: 'cluster-wide',
  }),
  'max.connections.per.ip.overrides': text('', 'Connections from single addresses instead: ADDRESS:COUNT, comma separated.', {
    update: 'cluster-wide',
    rule: addressLimitsRule,
  }),
  'max.connection.creation.rate': int(2147483647, 'New connections per second.', { from: 0, update: 'cluster-wide' }),
  'max.request.partition.size.limit': int(2000, 'Partitions in one response to DescribeTopicPartitions.', {
    from: 1,
    ignored: 'that request belongs to KRaft',
  }),
  'fetch.max.bytes': int(57671680, 'Largest response to a fetch request.', { from: 1024 }),
  'max.incremental.fetch.session.cache.slots': int(1000, 'Fetch sessions that are kept at a time.', { from: 0 }),
  'fetch.purgatory.purge.interval.requests': int(1000, 'Waiting fetches after which finished ones are dropped.', {
    ignored: 'a finished request is dropped at once',
  }),
  'producer.purgatory.purge.interval.requests': int(1000, 'Waiting produce requests after which finished ones are dropped.', {
    ignored: 'a finished request is dropped at once',
  }),
  'delete.records.purgatory.purge.interval.requests': int(1, 'Waiting DeleteRecords requests after which finished ones are dropped.', {
    ignored: 'a finished request is dropped at once',
  }),
  'auto.include.jmx.reporter': bool(true, 'Whether metrics are available through JMX.', { ignored: 'there is no JVM' }),
}
