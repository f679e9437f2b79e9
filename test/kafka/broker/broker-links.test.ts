/** Requests to a broker that has stopped responding and then leaves the cluster. */
import { expect, test } from 'vitest'
import type { Host } from '../../../src/host/host.ts'
import { BrokerLinks } from '../../../src/kafka/broker/broker-links.ts'
import { MetadataCache } from '../../../src/kafka/metadata/metadata-cache.ts'
import { WriteTxnMarkers } from '../../../src/kafka/protocol/write-txn-markers.ts'
import { ended, fakeBroker, host, type FakeBroker, type Reaction } from '../client/fake-broker.ts'

const markers = { markers: [] }

/** The links of one broker, and a function that sets the live brokers with their ports. Requests time out after 20 s. */
function linksAmong(on: Host = host): {
  links: BrokerLinks
  alive: (ports: Readonly<Record<number, number>>) => void
  ask: (brokerId: number) => Promise<unknown>
} {
  const metadata = new MetadataCache()
  const alive = (ports: Readonly<Record<number, number>>): void =>
    metadata.apply({
      controllerId: 0,
      brokers: Object.entries(ports).map(([id, port]) => ({
        id: Number(id),
        rack: null,
        endpoints: new Map([['PLAINTEXT', { host: '127.0.0.1', port }]]),
      })),
      topics: [],
    })
  const links = new BrokerLinks(on, { clientId: 'broker-9-test', metadata, interBrokerListener: 'PLAINTEXT', timeoutMs: 20_000 })
  return { links, alive, ask: (brokerId) => links.send(brokerId, WriteTxnMarkers, markers, 1) }
}
async function requested(broker: FakeBroker): Promise<void> {
  while (broker.requests('WriteTxnMarkers').length === 0) await host.timers.sleep(1)
}

test.each<[string, boolean]>([
  ['has left the cluster', false],
  ['has another address', true],
])('a request to a broker that %s ends at once', async (_, isBack) => {
  const silent = await fakeBroker({ WriteTxnMarkers: () => 'silence' })
  const next = await fakeBroker({ WriteTxnMarkers: () => markers })
  const { links, alive, ask } = linksAmong()
  alive({ 1: silent.port, 2: next.port })
  const refused = expect(ask(1)).rejects.toThrow('was closed')
  await requested(silent)
  alive(isBack ? { 1: next.port, 2: next.port } : { 2: next.port })
  await refused
  expect(await ask(isBack ? 1 : 2)).toEqual(markers)
  if (!isBack) await expect(ask(1)).rejects.toThrow('broker 1 is not in the cluster')
  links.close()
})

test('a connection that is being opened is given up when its broker leaves the cluster', async () => {
  const { links, alive, ask } = linksAmong({ ...host, network: { ...host.network, connect: () => new Promise<never>(() => {}) } })
  alive({ 1: 9092 })
  const refused = expect(ask(1)).rejects.toThrow('the connection to broker 1 was closed before a response arrived')
  alive({})
  await refused
  links.close()
})

test('other changes of the cluster do not affect a waiting request', async () => {
  let answer!: (reaction: Reaction) => void
  const slow = await fakeBroker({ WriteTxnMarkers: () => new Promise((resolve) => (answer = resolve)) })
  const { links, alive, ask } = linksAmong()
  alive({ 1: slow.port })
  const reported = ask(1)
  await requested(slow)
  alive({ 1: slow.port, 2: slow.port })
  answer(markers)
  expect(await reported).toEqual(markers)
  expect(slow.connections).toHaveLength(1)
  links.close()
})

test('a connection that the other broker has ended because it was idle costs the next request nothing', async () => {
  const other = await fakeBroker({ WriteTxnMarkers: () => markers })
  const { links, alive, ask } = linksAmong()
  alive({ 1: other.port })
  await ask(1)
  await ended(other)
  expect(await ask(1)).toEqual(markers)
  expect(other.connections).toHaveLength(2)
  links.close()
})
