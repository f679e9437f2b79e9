import { describe, expect, test } from 'vitest'
import { LineReader, linesOf } from '../../src/cli/kafka/line-reader.ts'
import { formatterOf } from '../../src/cli/kafka/record-formatter.ts'
import type { ConsumedRecord } from '../../src/kafka/client/record-consumer.ts'
import { OffsetsRecords } from '../../src/kafka/groups/offsets-records.ts'
import { TransactionRecords } from '../../src/kafka/transactions/transaction-records.ts'

const read = (line: string, properties: Record<string, string> = {}) => {
  const { key, value, headers } = new LineReader(new Map(Object.entries(properties))).record(Buffer.from(line))
  const text = (part: unknown) => (part === null ? null : String(part))
  return { key: text(key), value: text(value), headers: headers!.map((one) => [one.key, text(one.value)]) }
}
const withKey = { 'parse.key': 'true' }
const withBoth = { 'parse.key': 'true', 'parse.headers': 'true' }

describe('a line becomes a record as with LineMessageReader', () => {
  test.each([
    ['a\tb', {}, { key: null, value: 'a\tb', headers: [] }],
    ['k\tv\tw', withKey, { key: 'k', value: 'v\tw', headers: [] }],
    ['k::v', { ...withKey, 'key.separator': '::' }, { key: 'k', value: 'v', headers: [] }],
    ['\tv', withKey, { key: '', value: 'v', headers: [] }],
    [
      'h1:v1,h2:v:2\tk\tv',
      withBoth,
      {
        key: 'k',
        value: 'v',
        headers: [
          ['h1', 'v1'],
          ['h2', 'v:2'],
        ],
      },
    ],
    [
      'h1=v1;h2=v2|v',
      { 'parse.headers': 'true', 'headers.delimiter': '|', 'headers.separator': ';', 'headers.key.separator': '=' },
      {
        key: null,
        value: 'v',
        headers: [
          ['h1', 'v1'],
          ['h2', 'v2'],
        ],
      },
    ],
    ['NIL\tNIL\tNIL', { ...withBoth, 'null.marker': 'NIL' }, { key: null, value: null, headers: [] }],
    ['h:NIL\tk\tv', { ...withBoth, 'null.marker': 'NIL' }, { key: 'k', value: 'v', headers: [['h', null]] }],
    ['plain', { ...withKey, 'ignore.error': 'true' }, { key: null, value: 'plain', headers: [] }],
  ])('%j with %j', (line, properties, record) => {
    expect(read(line, properties as Record<string, string>)).toEqual(record)
  })
  test('an error names the line with the missing part', () => {
    const reader = new LineReader(new Map(Object.entries(withKey)))
    reader.record(Buffer.from('a\tb'))
    expect(() => reader.record(Buffer.from('k1v1'))).toThrow("No key separator found on line number 2: 'k1v1'")
    expect(() => read('x', withBoth)).toThrow("No header delimiter found on line number 1: 'x'")
    expect(() => read('h\tk\tv', withBoth)).toThrow("No header key separator found in pair 'h' on line number 1: 'h\tk\tv'")
    expect(() => read('x', { ...withBoth, 'headers.separator': '\t' })).toThrow('headers.delimiter and headers.separator may not be equal')
  })
  test('bytes that are not text are kept', () => {
    const bytes = Buffer.from([0xff, 0, 0xfe])
    expect(new LineReader(new Map()).record(bytes).value).toEqual(bytes)
  })
  const linesIn = async (...chunks: (string | Uint8Array)[]): Promise<string[]> => {
    const found: string[] = []
    for await (const lines of linesOf(
      (async function* () {
        for (const chunk of chunks) yield Buffer.from(chunk)
      })(),
    ))
      found.push(...lines.map(String))
    return found
  }
  test('lines are split in the same way however the bytes arrive, with any line end or none at the end', async () => {
    expect(await linesIn('a\nb', 'c\r', '\nd\n\ne')).toEqual(['a', 'bc', 'd', '', 'e'])
    expect(await linesIn('a\rb\r', 'c\r\r', '\n\nd\r')).toEqual(['a', 'b', 'c', '', '', 'd'])
    expect(await linesIn()).toEqual([])
  })
  test('a byte-order mark sets the encoding and is not part of the first line', async () => {
    const text = '\ufeffgrüße\r\n€\r\n'
    const utf16 = Buffer.from(text, 'utf16le')
    for (const bytes of [Buffer.from(text), utf16, Buffer.from(utf16).swap16()]) {
      expect(await linesIn(bytes)).toEqual(['grüße', '€'])
      expect(await linesIn(...[...bytes].map((byte) => Buffer.of(byte)))).toEqual(['grüße', '€'])
    }
    expect(await linesIn(Buffer.from([0xef, 0xbb]))).toEqual([String(Buffer.from([0xef, 0xbb]))])
  })
})

describe('a record is printed as with DefaultMessageFormatter', () => {
  const consumed = (part: Partial<ConsumedRecord['record']> = {}): ConsumedRecord => ({
    topic: 't',
    partition: 3,
    timestampType: 'CreateTime',
    record: {
      offset: 7,
      timestamp: 1234n,
      key: Buffer.from('k'),
      value: Buffer.from('v'),
      headers: [
        { key: 'a', value: Buffer.from('1') },
        { key: 'b', value: null },
      ],
      sequence: -1,
      ...part,
    },
  })
  const show = (properties: Record<string, string>, record = consumed()) =>
    String(formatterOf(undefined, new Map(Object.entries(properties)))(record))
  const all = Object.fromEntries(['timestamp', 'partition', 'offset', 'headers', 'key'].map((name) => [`print.${name}`, 'true']))
  test("only the value, or all parts in Apache's order", () => {
    expect(show({})).toBe('v\n')
    expect(show(all)).toBe('CreateTime:1234\tPartition:3\tOffset:7\ta:1,b:null\tk\tv\n')
    expect(show(all, { ...consumed({ key: null, headers: [] }), timestampType: undefined })).toBe(
      'NO_TIMESTAMP\tPartition:3\tOffset:7\tNO_HEADERS\tnull\tv\n',
    )
  })
  test('separators, the text for null, and records without a value', () => {
    expect(
      show(
        { 'print.key': 'true', 'key.separator': '|', 'line.separator': ';', 'null.literal': 'NIL' },
        consumed({ key: null, value: null }),
      ),
    ).toBe('NIL|NIL;')
    expect(show({ 'print.key': 'true', 'print.value': 'false' })).toBe('k\n')
  })
  test('deserializers are known by their Java names', () => {
    const value = Buffer.alloc(8)
    value.writeBigInt64BE(-5n)
    expect(show({ 'value.deserializer': 'org.apache.kafka.common.serialization.LongDeserializer' }, consumed({ value }))).toBe('-5\n')
    expect(() => show({ 'value.deserializer': 'org.apache.kafka.common.serialization.LongDeserializer' })).toThrow(
      'Size of data received by LongDeserializer is not 8',
    )
    expect(() => show({ 'key.deserializer': 'com.example.Mine' })).toThrow(/Java classes cannot be loaded here/)
  })
  test('an unknown class is refused', () => {
    expect(() => formatterOf('com.example.Mine', new Map())).toThrow(/--formatter com.example.Mine: Java classes cannot be loaded here/)
    expect(formatterOf('kafka.tools.NoOpMessageFormatter', new Map())(consumed())).toBe('')
  })
})

/** The lines that Apache's console consumer 3.9.1 prints for these records. */
describe('records of the coordinators are printed as by their formatters', () => {
  const lines = (className: string, key: Buffer, value: Buffer | null) =>
    String(
      formatterOf(
        className,
        new Map(),
      )({
        topic: 't',
        partition: 0,
        timestampType: 'CreateTime',
        record: { offset: 0, timestamp: 1n, key, value, headers: [], sequence: -1 },
      }),
    )
  const offsets = new OffsetsRecords()
  const offsetKey = offsets.offsetKey('g1', 'one', 0)
  const offsetValue = offsets.offsetValue({
    offset: 2,
    leaderEpoch: 0,
    metadata: '',
    commitTimestamp: 1797639310890n,
    expireTimestamp: -1n,
  })
  const member = {
    memberId: 'm-1',
    groupInstanceId: null,
    clientId: 'c',
    clientHost: '/127.0.0.1',
    rebalanceTimeout: 60000,
    sessionTimeout: 30000,
    subscription: Buffer.from([0, 0, 1]),
    assignment: Buffer.from([0, 0]),
  }
  const groupKey = offsets.groupKey('kjs')
  const groupValue = offsets.groupValue({
    protocolType: 'consumer',
    generation: 1,
    protocol: 'range',
    leader: 'm-1',
    currentStateTimestamp: 5n,
    members: [member],
  })
  test('offsets', () => {
    const old = 'kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter'
    const json = 'org.apache.kafka.tools.consumer.OffsetsMessageFormatter'
    expect(lines(old, offsetKey, offsetValue)).toBe(
      '[g1,one,0]::OffsetAndMetadata(offset=2, leaderEpoch=Optional[0], metadata=, commitTimestamp=1797639310890, expireTimestamp=None)\n',
    )
    expect(lines(old, offsetKey, null)).toBe('[g1,one,0]::NULL\n')
    expect(lines(json, offsetKey, offsetValue)).toBe(
      '{"key":{"version":1,"data":{"group":"g1","topic":"one","partition":0}},"value":{"version":3,"data":{"offset":2,"leaderEpoch":0,"metadata":"","commitTimestamp":1797639310890}}}\n',
    )
    expect(lines(json, offsetKey, null)).toBe('{"key":{"version":1,"data":{"group":"g1","topic":"one","partition":0}},"value":null}\n')
    expect([lines(old, groupKey, groupValue), lines(json, groupKey, groupValue)]).toEqual(['', ''])
  })
  test('groups', () => {
    expect(lines('kafka.coordinator.group.GroupMetadataManager$GroupMetadataMessageFormatter', groupKey, groupValue)).toBe(
      'kjs::GroupMetadata(groupId=kjs, generation=1, protocolType=Some(consumer), currentState=Stable, members=HashMap(m-1 -> MemberMetadata(memberId=m-1, groupInstanceId=None, clientId=c, clientHost=/127.0.0.1, sessionTimeoutMs=30000, rebalanceTimeoutMs=60000, supportedProtocols=List(range))))\n',
    )
    expect(lines('org.apache.kafka.tools.consumer.GroupMetadataMessageFormatter', groupKey, groupValue)).toBe(
      '{"key":{"version":2,"data":{"group":"kjs"}},"value":{"version":3,"data":{"protocolType":"consumer","generation":1,"protocol":"range","leader":"m-1","currentStateTimestamp":5,"members":[{"memberId":"m-1","groupInstanceId":null,"clientId":"c","clientHost":"/127.0.0.1","rebalanceTimeout":60000,"sessionTimeout":30000,"subscription":"AAAB","assignment":"AAA="}]}}}\n',
    )
  })
  test('transactions', () => {
    const transactions = new TransactionRecords()
    const key = transactions.writeKey('my txn')
    const value = transactions.writeValue({
      producerId: 4,
      producerEpoch: 0,
      timeoutMs: 60000,
      state: 'Ongoing',
      partitions: new Map([['one', new Set([0, 1])]]),
      lastUpdateMs: 7,
      startMs: 6,
    })
    expect(lines('kafka.coordinator.transaction.TransactionLog$TransactionLogMessageFormatter', key, value)).toBe(
      'my txn::TransactionMetadata(transactionalId=my txn, producerId=4, producerEpoch=0, txnTimeoutMs=60000, state=Ongoing, pendingState=None, topicPartitions=HashSet(one-0, one-1), txnStartTimestamp=6, txnLastUpdateTimestamp=7)\n',
    )
    expect(lines('org.apache.kafka.tools.consumer.TransactionLogMessageFormatter', key, value)).toBe(
      '{"key":{"version":0,"data":{"transactionalId":"my txn"}},"value":{"version":0,"data":{"producerId":4,"producerEpoch":0,"transactionTimeoutMs":60000,"transactionStatus":1,"transactionPartitions":[{"topic":"one","partitionIds":[0,1]}],"transactionLastUpdateTimestampMs":7,"transactionStartTimestampMs":6}}}\n',
    )
  })
})

test.each([
  ['\\|', 'a:1|b:2|'],
  ['\\s*[;,]\\s*', 'a:1 ; b:2'],
  ['|', 'a:1|b:2'],
  ['||', 'a:1||b:2'],
])('headers.separator=%s is a Java pattern, or text where it cannot be one', (separator, line) => {
  const reader = new LineReader(new Map(Object.entries({ 'parse.headers': 'true', 'headers.separator': separator })))
  expect(reader.record(Buffer.from(`${line}\tvalue`)).headers?.map(({ key, value }) => `${key}=${value}`)).toEqual(['a=1', 'b=2'])
})
