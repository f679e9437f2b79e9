/** `listeners` and `advertised.listeners` change without a restart, as with Apache's broker. */
import { afterEach, expect, test } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaConnection } from '../../../src/kafka/client/connection.ts'
import { IncrementalAlterConfigs } from '../../../src/kafka/protocol/incremental-alter-configs.ts'
import { Metadata } from '../../../src/kafka/protocol/metadata.ts'
import { freePort } from '../../free-port.ts'
import { startBroker, type BrokerUnderTest } from './broker-under-test.ts'

let broker: BrokerUnderTest
const connections: KafkaConnection[] = []
afterEach(async () => {
  for (const connection of connections.splice(0)) connection.close()
  await broker.stop()
})

const alter = async (configs: Readonly<Record<string, string | null>>) =>
  (
    await broker.ask(IncrementalAlterConfigs, 1, {
      resources: [
        {
          resourceType: 4,
          resourceName: '0',
          configs: Object.entries(configs).map(([name, value]) => ({ name, configOperation: value === null ? 1 : 0, value })),
        },
      ],
      validateOnly: false,
    })
  ).responses[0]
async function connected(port: number): Promise<KafkaConnection> {
  const connection = await KafkaConnection.open({
    host: nodeHost({ logger: silentLogger }),
    to: { host: '127.0.0.1', port },
    clientId: 'test',
  })
  connections.push(connection)
  return connection
}
/** The broker's address that a client at this port receives. */
const toldAt = async (port: number): Promise<string> => {
  const {
    brokers: [{ host, port: reported }],
  } = await (await connected(port)).send(Metadata, { topics: [] }, { version: 9 })
  return `${host}:${reported}`
}

test('a listener is added and removed, and addresses are advertised, while the broker runs', async () => {
  broker = await startBroker()
  const port = Number(broker.ottla.bootstrapServers.split(':')[1])
  const second = await freePort()
  const both = {
    'listeners': `PLAINTEXT://127.0.0.1:${port},SECOND://127.0.0.1:${second}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SECOND:PLAINTEXT',
  }
  expect(await alter(both)).toMatchObject({ errorCode: 0 })
  await expect.poll(() => toldAt(second).catch(() => '')).toBe(`127.0.0.1:${second}`)
  expect(await toldAt(port)).toBe(`127.0.0.1:${port}`)

  expect(await alter({ 'advertised.listeners': `PLAINTEXT://proxy:19092,SECOND://127.0.0.1:${second}` })).toMatchObject({ errorCode: 0 })
  await expect.poll(() => toldAt(port)).toBe('proxy:19092')

  expect(await alter({ 'listeners': null, 'advertised.listeners': null })).toMatchObject({ errorCode: 0 })
  await expect
    .poll(() =>
      toldAt(second).then(
        () => 'open',
        () => 'closed',
      ),
    )
    .toBe('closed')
  // The registered address reaches the broker's metadata through the controller.
  await expect.poll(() => toldAt(port)).toBe(`127.0.0.1:${port}`)
})
test('if a port is taken, all listeners stay as they were', async () => {
  broker = await startBroker()
  const port = Number(broker.ottla.bootstrapServers.split(':')[1])
  const other = await nodeHost({ logger: silentLogger }).network.listen({ host: '127.0.0.1', port: await freePort() }, (connection) =>
    connection.destroy(),
  )
  try {
    const before = broker.ottla.broker.listeners
    await alter({ listeners: `PLAINTEXT://127.0.0.1:${other.port}` })
    // The next change is applied after the one that fails.
    await alter({ 'listeners': null, 'advertised.listeners': 'PLAINTEXT://proxy:1' })
    await expect.poll(() => toldAt(port)).toBe('proxy:1')
    expect(broker.ottla.broker.listeners).toEqual(before)
  } finally {
    await other.close()
  }
})
