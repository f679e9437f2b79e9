/** Shared code of the load processes for brokers: hand-made request frames, connections, and the end of a job. */
import { connect } from 'node:net'
import { connect as connectSecurely } from 'node:tls'

/** An int32 size, a request header v1 and the body. */
export function frame(apiKey, version, body, clientId = 'bench') {
  const client = Buffer.from(clientId)
  const head = Buffer.alloc(4 + 2 + 2 + 4 + 2 + client.length)
  head.writeInt32BE(head.length - 4 + body.length, 0)
  head.writeInt16BE(apiKey, 4)
  head.writeInt16BE(version, 6)
  head.writeInt32BE(7, 8)
  head.writeInt16BE(client.length, 12)
  client.copy(head, 14)
  return Buffer.concat([head, body])
}
export const int16 = (value) => Buffer.from([(value >> 8) & 255, value & 255])
export const int32 = (value) => {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}
export const int64 = (value) => {
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64BE(BigInt(value))
  return bytes
}
export const string = (text) => Buffer.concat([int16(Buffer.byteLength(text)), Buffer.from(text)])

export const metadataFrame = (topic) => frame(3, 5, Buffer.concat([int32(1), string(topic), Buffer.from([1])]))

/**
 * Opens a connection that passes complete responses to `onAnswer`. Each is valid only during the call. `ca` is the certificate to trust,
 * for a listener with TLS, and `login` has the name and password for one with SASL.
 */
export async function open(port, onAnswer, { bufferSize = 1 << 16, ca, login } = {}) {
  let loggedIn
  const isLoggedIn = login && new Promise((done) => (loggedIn = done))
  // Filled at once, because the first use of a page would count as the broker's time.
  let buffer = Buffer.allocUnsafeSlow(bufferSize).fill(1)
  let filled = 0
  /** Responses arrive where they are read, as in Java's client and librdkafka. A second copy would make the load the bottleneck. */
  const room = () => {
    if (filled === buffer.length) buffer = Buffer.concat([buffer], buffer.length * 2)
    return filled === 0 ? buffer : buffer.subarray(filled)
  }
  /** Passes on the complete responses and returns where the rest begins. */
  const cut = (bytes) => {
    let at = 0
    while (bytes.length - at >= 4) {
      const size = bytes.readInt32BE(at) + 4
      if (bytes.length - at < size) break
      const answer = bytes.subarray(at, at + size)
      if (!loggedIn) onAnswer(answer)
      else if (answer.readInt16BE(8) !== 0) fail(`the login was refused with error ${answer.readInt16BE(8)}`)
      // The response to SaslHandshake is longer, and that to SaslAuthenticate has an empty message.
      else if (answer.readInt32BE(10) > 0) socket.write(frame(36, 0, Buffer.concat([int32(login.length), Buffer.from(login)])))
      else {
        loggedIn()
        loggedIn = undefined
      }
      at += size
    }
    return at
  }
  const callback = (size) => {
    filled += size
    const at = cut(buffer.subarray(0, filled))
    if (at > 0 && at < filled) buffer.copyWithin(0, at, filled)
    filled -= at
    return true
  }
  const to = { port, host: '127.0.0.1', onread: { buffer: room, callback } }
  const socket = ca ? connectSecurely({ ...to, ca }) : connect({ ...to, noDelay: true })
  await new Promise((done, failed) => socket.once(ca ? 'secureConnect' : 'connect', done).once('error', failed))
  if (ca) socket.setNoDelay(true)
  socket.on('error', (error) => fail(`the connection broke: ${error.message}`))
  socket.on('close', () => fail('the broker closed the connection'))
  if (isLoggedIn) {
    socket.write(frame(17, 1, string('PLAIN')))
    await isLoggedIn
  }
  return socket
}
export function fail(reason) {
  console.error(reason)
  process.exit(1)
}
export function end(result) {
  const { user, system } = process.cpuUsage()
  console.log(JSON.stringify({ ...result, loadCpuSeconds: (user + system) / 1e6 }))
  process.exit(0)
}

export function quantiles(latencies) {
  const sorted = latencies.toSorted((a, b) => a - b)
  const at = (part) => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))]
  return { p50: at(0.5), p99: at(0.99) }
}

/**
 * The leader of a topic's first partition, and the ports of the leaders of all partitions, from the metadata of the first broker that
 * responds. Undefined if none does.
 */
export async function described(ports, topic) {
  for (const port of ports) {
    const answer = await askOnce(port, metadataFrame(topic), 1_000)
    if (!answer) continue
    let at = 4 + 4 + 4 // size, correlation id, throttle time
    const int = () => answer.readInt32BE((at += 4) - 4)
    const text = () => {
      const size = answer.readInt16BE((at += 2) - 2)
      return answer.toString('utf8', at, (at += Math.max(0, size)))
    }
    const list = (item) => Array.from({ length: Math.max(0, int()) }, item)
    const portOf = new Map(
      list(() => {
        const id = int()
        text() // host
        const port = int()
        text() // rack
        return [id, port]
      }),
    )
    text() // cluster id
    const controllerPort = portOf.get(int())
    if (int() < 1) continue
    at += 2
    text()
    at += 1
    const partitions = list(() => {
      at += 2
      const [index, leader] = [int(), int()]
      const [, isr] = [list(int), list(int), list(int)]
      return { index, leader, port: portOf.get(leader), isr }
    }).sort((a, b) => a.index - b.index)
    if (partitions.length > 0 && partitions.every(({ port }) => port !== undefined))
      return {
        ...partitions[0],
        controllerPort,
        leaderPorts: partitions.map(({ port }) => port),
        isrSizeMin: Math.min(...partitions.map(({ isr }) => isr.length)),
      }
  }
  return undefined
}
/** Sends one request on a connection of its own. Returns undefined without a response in time. */
export function askOnce(port, request, timeoutMs) {
  return new Promise((done) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    let bytes = Buffer.alloc(0)
    const finish = (answer) => {
      clearTimeout(timer)
      socket.destroy()
      done(answer)
    }
    const timer = setTimeout(finish, timeoutMs)
    socket.on('error', () => finish())
    socket.on('close', () => finish())
    socket.on('connect', () => socket.write(request))
    socket.on('data', (chunk) => {
      bytes = Buffer.concat([bytes, chunk])
      if (bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE(0)) finish(bytes)
    })
  })
}
/** Repeats `ask` until it returns a result. `what` names the goal in the error. It can be a function that is called at the end. */
export async function eventually(what, patienceMs, ask, pollMs = 20) {
  const deadline = performance.now() + patienceMs
  for (;;) {
    const result = await ask()
    if (result !== undefined) return result
    if (performance.now() > deadline) fail(`${typeof what === 'function' ? what() : what}: not within ${patienceMs} ms`)
    await new Promise((done) => setTimeout(done, pollMs))
  }
}

/** A connection for one request at a time. It returns a copy of each response without its size and correlation id. */
export async function caller(port, options) {
  let resolve
  const socket = await open(
    port,
    (answer) => {
      const done = resolve
      resolve = undefined
      done(Buffer.from(answer.subarray(8)))
    },
    options,
  )
  return {
    ask(request) {
      socket.write(request)
      return new Promise((done) => (resolve = done))
    },
  }
}
/** Sends CreateTopics v2 to all brokers, one of which is the controller. An existing topic is no error. */
export async function createTopic(ports, { topic, partitions = 1, replicas = 1, configs = {} }) {
  const entries = Object.entries(configs)
  const request = frame(
    19,
    2,
    Buffer.concat([
      int32(1),
      string(topic),
      int32(partitions),
      int16(replicas),
      int32(0),
      int32(entries.length),
      ...entries.flatMap(([key, value]) => [string(key), string(String(value))]),
      int32(30_000),
      Buffer.from([0]),
    ]),
  )
  const errorAt = 4 + 4 + 4 + 4 + 2 + Buffer.byteLength(topic)
  await eventually(`topic ${topic}`, 60_000, async () => {
    for (const port of ports) {
      const code = (await askOnce(port, request, 30_000))?.readInt16BE(errorAt)
      if (code === 0 || code === 36) return true
    }
    return undefined
  })
  return eventually(`leaders of ${topic}`, 60_000, async () => {
    const found = await described(ports, topic)
    return found && found.leaderPorts.length === partitions && found.isrSizeMin === replicas ? found : undefined
  })
}
