/** Large responses of Fetch, whose records leave from the page cache. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'
import { NodeFile } from '../../../src/host/node-file.ts'
import { CreateTopics } from '../../../src/kafka/protocol/create-topics.ts'
import { DeleteTopics } from '../../../src/kafka/protocol/delete-topics.ts'
import { Fetch } from '../../../src/kafka/protocol/fetch.ts'
import { encodeRequest } from '../../../src/kafka/protocol/headers.ts'
import { Produce } from '../../../src/kafka/protocol/produce.ts'
import { decodeBatches } from '../../../src/kafka/records/decode.ts'
import { encodeBatch } from '../../../src/kafka/records/encode.ts'
import { listening } from '../log/bench.ts'
import { startBroker, versionsOf, type BrokerUnderTest } from './broker-under-test.ts'
import { hasSystemCalls } from '../../has-system-calls.ts'

const { events, logger } = listening()
let broker: BrokerUnderTest
beforeAll(async () => void (broker = await startBroker({}, logger)))
afterAll(() => broker.stop())
afterEach(() => void vi.restoreAllMocks())

/** Each value is a batch of its own. Returns the request for all of them. */
async function aTopic(topic: string, values: readonly (readonly Buffer[])[]) {
  const topics = [{ name: topic, numPartitions: values.length, replicationFactor: 1, assignments: [], configs: [] }]
  const [{ topicId }] = (await broker.ask(CreateTopics, 7, { topics, timeoutMs: 60_000, validateOnly: false })).topics
  for (const [index, own] of values.entries())
    for (const value of own) {
      const topicData = [{ name: topic, partitionData: [{ index, records: encodeBatch([{ key: null, value }]) }] }]
      await broker.ask(Produce, 9, { transactionalId: null, acks: 1, timeoutMs: 60_000, topicData })
    }
  const partitions = values.map((_, partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 50_000_000 }))
  return { maxWaitMs: 0, minBytes: 1, sessionEpoch: -1, rackId: '', forgottenTopicsData: [], topics: [{ topic, topicId, partitions }] }
}
const valuesOf = (count: number, size: number): Buffer[] => Array.from({ length: count }, () => randomBytes(size))

describe.runIf(hasSystemCalls)('with sendfile', () => {
  test('every version returns the records of large and small partitions, and those that need no conversion use it', async () => {
    const values = [valuesOf(5, 300_000), valuesOf(1, 10), [], valuesOf(40, 5_000)]
    const request = await aTopic('mixed', values)
    const sendTo = vi.spyOn(NodeFile.prototype, 'sendTo')
    for (const version of versionsOf(Fetch)) {
      sendTo.mockClear()
      const [{ partitions }] = (await broker.ask(Fetch, version, request)).responses
      const found = partitions.map(({ records }) =>
        [...decodeBatches(records!)].flatMap((batch) => batch.records.map(({ value }) => value!)),
      )
      expect(found.map((own, index) => Buffer.concat(own).equals(Buffer.concat(values[index])))).toEqual([true, true, true, true])
      expect(new Set(sendTo.mock.contexts).size, `files in version ${version}`).toBe(version >= 4 ? 2 : 0)
    }
  })

  test('a client that is still receiving records of a deleted topic loses its connection, and the log says why', async () => {
    const request = await aTopic('deleted', [valuesOf(40, 1_000_000)])
    const [host, port] = broker.ottla.bootstrapServers.split(':')
    const socket = connect({ host, port: Number(port) })
    socket.write(Buffer.concat(encodeRequest(Fetch, { apiVersion: 12, correlationId: 1, clientId: 'slow' }, request)))
    await once(socket, 'readable')
    await broker.ask(DeleteTopics, 5, { topicNames: ['deleted'], topics: [], timeoutMs: 60_000 })
    await once(socket.resume(), 'close')
    expect(socket.bytesRead).toBeLessThan(40_000_000)
    await vi.waitFor(() =>
      expect(events.join('\n')).toMatch(/connection closed .* was truncated, moved or deleted while its records were sent/),
    )
  })
})
