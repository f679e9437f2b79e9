/** Requests to a controller that has stopped responding, and to its successor. */
import { expect, test } from 'vitest'
import { ControllerLink } from '../../../src/kafka/broker/controller-link.ts'
import type { Controller } from '../../../src/kafka/controller/controller.ts'
import { MetadataCache } from '../../../src/kafka/metadata/metadata-cache.ts'
import { ended, fakeBroker, host, type FakeBroker, type Handlers, type Reaction } from '../client/fake-broker.ts'

const block = { errorCode: 0, producerIdStart: 7_000, producerIdLen: 1_000 }
const never = new Promise<Reaction>(() => {})

/** The link of broker 9, and a function that makes one of brokers 0, 1, … the controller. Requests time out after 20 s. */
function linkAmong(brokers: readonly FakeBroker[]): { link: ControllerLink; ruledBy: (controllerId: number) => void } {
  const metadata = new MetadataCache()
  const ruledBy = (controllerId: number): void =>
    metadata.apply({
      controllerId,
      brokers: brokers.map(({ port }, id) => ({
        id,
        rack: null,
        endpoints: new Map([['PLAINTEXT', { host: '127.0.0.1', port }]]),
      })),
      topics: [],
    })
  const link = new ControllerLink(host, {
    brokerId: 9,
    controller: { isActive: false } as Controller,
    metadata,
    listener: 'PLAINTEXT',
    timeoutMs: 20_000,
  })
  return { link, ruledBy }
}

test.each<[string, string, Handlers, string]>([
  ['a request to it', 'AllocateProducerIds', { AllocateProducerIds: () => 'silence' }, 'was closed'],
  [
    'a connection to it that is being opened',
    'ApiVersions',
    { ApiVersions: () => never, AllocateProducerIds: () => block },
    'the connection to the controller, broker 0, was closed before a response arrived',
  ],
])('a request does not wait for a deposed controller, and is repeated at the new one: %s', async (_, reached, reactions, refusal) => {
  const former = await fakeBroker(reactions)
  const next = await fakeBroker({ AllocateProducerIds: () => block })
  const { link, ruledBy } = linkAmong([former, next])
  ruledBy(0)
  const refused = expect(link.allocateProducerIds(1n)).rejects.toThrow(refusal)
  while (former.requests(reached).length === 0) await host.timers.sleep(1)
  ruledBy(1)
  await refused
  expect(await link.allocateProducerIds(1n)).toEqual({ start: 7_000, length: 1_000 })
  link.close()
})

test('other changes of the cluster do not affect a waiting request', async () => {
  let answer!: (reaction: Reaction) => void
  const slow = await fakeBroker({ AllocateProducerIds: () => new Promise((resolve) => (answer = resolve)) })
  const { link, ruledBy } = linkAmong([slow])
  ruledBy(0)
  const requested = link.allocateProducerIds(1n)
  while (slow.requests('AllocateProducerIds').length === 0) await host.timers.sleep(1)
  ruledBy(0)
  answer(block)
  expect(await requested).toEqual({ start: 7_000, length: 1_000 })
  expect(slow.connections).toHaveLength(1)
  link.close()
})

test('a connection that the controller has ended because it was idle costs the next request nothing', async () => {
  const controller = await fakeBroker({ AllocateProducerIds: () => block })
  const { link, ruledBy } = linkAmong([controller])
  ruledBy(0)
  await link.allocateProducerIds(1n)
  await ended(controller)
  expect(await link.allocateProducerIds(1n)).toEqual({ start: 7_000, length: 1_000 })
  link.close()
})
