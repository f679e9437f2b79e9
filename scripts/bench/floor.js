/**
 * `floor.js PORT FOLDER`: no broker, only the copying of one. Bare sockets and files take the load of the benchmark and answer what
 * it checks. What a broker needs beyond these figures is its own work. Batches of one topic have one size.
 */
import { openSync, read, writeSync, writev } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { CreateTopics } from '../../dist/kafka/protocol/create-topics.js'
import { DeleteTopics } from '../../dist/kafka/protocol/delete-topics.js'
import { Fetch } from '../../dist/kafka/protocol/fetch.js'
import { decodeRequest, encodeResponse } from '../../dist/kafka/protocol/headers.js'
import { Metadata } from '../../dist/kafka/protocol/metadata.js'
import { Produce } from '../../dist/kafka/protocol/produce.js'

const [port, folder] = [Number(process.argv[2]), process.argv[3]]
const place = { nodeId: 1, host: '127.0.0.1', port }
/** By name: the open file, its size, the size of a batch, and where the reader is. */
const topics = new Map()
const topicOf = (name) => {
  let topic = topics.get(name)
  if (!topic) topics.set(name, (topic = { file: openSync(join(folder, `floor-${name}`), 'w+'), size: 0, batchSize: 0, position: 0 }))
  return topic
}
/** Small writes block, as in a broker. Larger ones go through the thread pool. */
const smallMax = 64 * 1024
const fetchedMax = 8 * 1024 * 1024
const buffers = []

const answers = {
  3: [Metadata, ({ topics: asked }) => ({ brokers: [place], clusterId: 'floor', controllerId: 1, topics: asked.map(described) })],
  19: [CreateTopics, ({ topics: asked }) => ({ topics: asked.map(({ name }) => ({ name, errorCode: 0, errorMessage: null })) })],
  20: [DeleteTopics, ({ topicNames }) => ({ responses: topicNames.map((name) => ({ name, errorCode: 0 })) })],
}
const described = ({ name }) => ({
  errorCode: 0,
  name,
  isInternal: false,
  partitions: [{ errorCode: 0, partitionIndex: 0, leaderId: 1, replicaNodes: [1], isrNodes: [1], offlineReplicas: [] }],
})

function produced(socket, chunks, size) {
  // All requests of a connection have one topic, and so one answer.
  const { answer, topic, recordsAt } = (socket.produces ??= learn(Buffer.concat(chunks)))
  topic.batchSize = size - recordsAt
  const position = topic.size
  topic.size += topic.batchSize
  const records = withoutFirst(chunks, recordsAt)
  if (size > smallMax) return writev(topic.file, records, position, () => socket.write(answer))
  for (const piece of records) writeSync(topic.file, piece)
  socket.write(answer)
}
function learn(frame) {
  const { header, request } = decodeRequest(Produce, frame)
  const [{ name, partitionData }] = request.topicData
  const response = { responses: [{ name, partitionResponses: [{ index: 0, errorCode: 0, baseOffset: 0 }] }] }
  return {
    answer: Buffer.concat(encodeResponse(Produce, header.apiVersion, header.correlationId, response)),
    topic: topicOf(name),
    recordsAt: frame.length - partitionData[0].records.length,
  }
}
function withoutFirst(chunks, size) {
  let [index, left] = [0, size]
  while (left >= chunks[index].length) left -= chunks[index++].length
  return [chunks[index].subarray(left), ...chunks.slice(index + 1)]
}
function fetched(socket, frame) {
  const { header, request } = decodeRequest(Fetch, frame)
  const [{ topic: name, partitions }] = request.topics
  const topic = topicOf(name)
  if (partitions[0].fetchOffset === 0) topic.position = 0
  const size = Math.min(Math.floor(request.maxBytes / topic.batchSize) * topic.batchSize, topic.size - topic.position)
  const buffer = buffers.pop() ?? Buffer.allocUnsafeSlow(fetchedMax)
  const records = buffer.subarray(0, size)
  read(topic.file, records, 0, size, topic.position, () => {
    const partition = { partitionIndex: 0, errorCode: 0, highWatermark: topic.size, abortedTransactions: null, records }
    const pieces = encodeResponse(Fetch, header.apiVersion, header.correlationId, {
      errorCode: 0,
      sessionId: 0,
      responses: [{ topic: name, partitions: [partition] }],
    })
    socket.cork()
    for (const piece of pieces.slice(0, -1)) socket.write(piece)
    socket.write(pieces.at(-1), () => buffers.push(buffer))
    socket.uncork()
  })
  topic.position += size
}

function take(socket, chunks, size) {
  const head = chunks[0].length >= 4 ? chunks[0] : Buffer.concat(chunks)
  const apiKey = head.readInt16BE(0)
  if (apiKey === 0) return produced(socket, chunks, size)
  const frame = Buffer.concat(chunks)
  if (apiKey === 1) return fetched(socket, frame)
  const [api, answer] = answers[apiKey]
  const { header, request } = decodeRequest(api, frame)
  for (const piece of encodeResponse(api, header.apiVersion, header.correlationId, answer(request))) socket.write(piece)
}

createServer({ noDelay: true }, (socket) => {
  let [chunks, filled] = [[], 0]
  socket.on('error', () => {})
  socket.on('data', (chunk) => {
    chunks.push(chunk)
    filled += chunk.length
    while (filled >= 4) {
      if (chunks[0].length < 4) chunks = [Buffer.concat(chunks)]
      const size = chunks[0].readInt32BE(0)
      if (filled < 4 + size) break
      // Only the last chunk can have bytes of the next frame.
      const last = chunks.at(-1)
      const rest = filled - 4 - size
      const whole = [...chunks.slice(0, -1), last.subarray(0, last.length - rest)]
      chunks = rest > 0 ? [last.subarray(last.length - rest)] : []
      filled = rest
      take(socket, withoutFirst(whole, 4), size)
    }
  })
}).listen(port, '127.0.0.1')
