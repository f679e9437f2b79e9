/** A broker on a real socket whose responses the test defines, to test the client with errors, silence and invalid data. */
import { onTestFinished } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import type { Connection } from '../../../src/host/host.ts'
import type { Api } from '../../../src/kafka/protocol/api.ts'
import { apiByKey } from '../../../src/kafka/protocol/apis.ts'
import { ApiVersions } from '../../../src/kafka/protocol/api-versions.ts'
import { decodeRequest, encodeResponse, readRequestStart } from '../../../src/kafka/protocol/headers.ts'
import { Reader } from '../../../src/wire/reader.ts'

export const host = nodeHost({ logger: silentLogger })
export interface Asked {
  api: Api
  version: number
  request: Record<string, unknown>
  connection: Connection
  correlationId: number
}
/** A response, `silence`, or bytes that are sent unchanged. */
export type Reaction = Record<string, unknown> | 'silence' | Buffer
export type Handlers = { [apiName: string]: (requested: Asked) => Reaction | Promise<Reaction> }

export class FakeBroker {
  readonly port: number
  readonly requested: Asked[] = []
  readonly connections: Connection[] = []
  constructor(port: number) {
    this.port = port
  }
  get address(): string {
    return `127.0.0.1:${this.port}`
  }
  requests(name: string): Asked[] {
    return this.requested.filter(({ api }) => api.name === name)
  }
}

/**
 * Ends all connections to the broker. Its clients, in this process, notice within a few turns of the event loop, however long these take.
 */
export async function ended({ connections }: FakeBroker): Promise<void> {
  for (const connection of connections) connection.destroy()
  for (let turn = 0; turn < 10; turn++) await host.timers.sleep(1)
}

/** The response to ApiVersions: every API of `handlers` in all its versions, unless `ranges` restricts it. */
export async function fakeBroker(handlers: Handlers, ranges: { [apiName: string]: [number, number] } = {}): Promise<FakeBroker> {
  let broker: FakeBroker | undefined
  const all: Handlers = { ApiVersions: () => versions(Object.keys(all), ranges), ...handlers }
  const listener = await host.network.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
    broker!.connections.push(connection)
    let bytes = Buffer.alloc(0)
    connection.onClose(() => {})
    connection.onData(async (chunk) => {
      bytes = Buffer.concat([bytes, chunk])
      while (bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE(0)) {
        const frame = bytes.subarray(4, 4 + bytes.readInt32BE(0))
        bytes = bytes.subarray(4 + frame.length)
        let requested: Asked
        try {
          const { apiKey, apiVersion, correlationId } = readRequestStart(new Reader(frame))
          const api = apiByKey(apiKey)!
          requested = { api, version: apiVersion, request: decodeRequest(api, frame).request, connection, correlationId }
        } catch {
          // A ZooKeeper client of another test, whose server has had this port before.
          return connection.destroy()
        }
        const { api, version: apiVersion, correlationId } = requested
        broker!.requested.push(requested)
        const reaction = await all[api.name](requested)
        if (reaction === 'silence') continue
        connection.write(Buffer.isBuffer(reaction) ? [reaction] : encodeResponse(api, apiVersion, correlationId, reaction as never))
      }
    })
  })
  broker = new FakeBroker(listener.port)
  const { connections } = broker
  onTestFinished(async () => {
    for (const connection of connections) connection.destroy()
    await listener.close()
  })
  return broker
}
function versions(names: string[], ranges: { [apiName: string]: [number, number] }): Reaction {
  const apiKeys = names.map((name) => {
    const api = apiByName(name)
    const [minVersion, maxVersion] = ranges[name] ?? api.versions
    return { apiKey: api.key, minVersion, maxVersion }
  })
  return { errorCode: 0, apiKeys }
}
function apiByName(name: string): Api {
  for (let key = 0; key < 100; key++) if (apiByKey(key)?.name === name) return apiByKey(key)!
  return ApiVersions
}
/** A Metadata response with one topic and a leader for each partition. */
export function metadataOf(brokers: FakeBroker[], topic: string, leaders: readonly number[], controllerId = 0): Reaction {
  return {
    brokers: brokers.map(({ port }, nodeId) => ({ nodeId, host: '127.0.0.1', port })),
    controllerId,
    topics: [
      {
        errorCode: 0,
        name: topic,
        partitions: leaders.map((leaderId, partitionIndex) => ({
          errorCode: 0,
          partitionIndex,
          leaderId,
          replicaNodes: [0],
          isrNodes: [0],
        })),
      },
    ],
  }
}
