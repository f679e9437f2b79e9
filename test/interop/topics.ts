/**
 * Topics and the metadata of brokers. A controller informs brokers one after the other, and a client asks any of them, so two brokers may
 * return different metadata.
 */
import type { Admin, ITopicConfig } from 'kafkajs'
import { Metadata, type MetadataResponse } from '../../src/kafka/protocol/metadata.ts'
import { askBroker } from './kafka/ask-broker.ts'
import { asking, kafkaAt } from './kafkajs.ts'
import { until } from './process.ts'

/** The metadata of these topics from the broker at `host:port`. Undefined if it does not respond. */
export async function viewOf(address: string, topics: readonly string[] = []): Promise<MetadataResponse | undefined> {
  const [host, port] = address.split(':')
  const request = { topics: topics.map((name) => ({ name })), allowAutoTopicCreation: false }
  return askBroker({ host, port: Number(port) }, Metadata, request, { version: 7, timeoutMs: 10_000 }).catch(() => undefined)
}

/** Waits until every broker at these addresses has a leader for each of at least this many partitions. */
export async function everyoneKnows(addresses: readonly string[], topic: string, partitions = 1): Promise<void> {
  for (const address of addresses)
    await until(`${address} knows ${topic}`, async () => {
      const found = (await viewOf(address, [topic]))?.topics[0]
      return (
        found?.errorCode === 0 &&
        found.partitions.length >= partitions &&
        found.partitions.every(({ leaderId, errorCode }) => leaderId >= 0 && errorCode === 0)
      )
    })
}

/**
 * Creates topics, and waits until every broker at these addresses has them. kafkajs gives up if its supposed controller is none, or does
 * not know a broker yet. The broker may also die or respond late after the creation.
 */
export async function createTopics(admin: Admin, addresses: readonly string[], ...topics: readonly ITopicConfig[]): Promise<void> {
  let missing = topics
  await asking(`${topics.map(({ topic }) => topic).join(', ')}: made`, async () => {
    const there = await admin.listTopics()
    missing = missing.filter(({ topic }) => !there.includes(topic))
    if (missing.length > 0) await admin.createTopics({ waitForLeaders: false, topics: [...missing] })
  })
  for (const { topic, numPartitions = 1, replicaAssignment } of topics)
    await everyoneKnows(addresses, topic, replicaAssignment?.length ?? Math.max(1, numPartitions))
}

/** The same with its own administrator. */
export async function makeTopics(addresses: readonly string[], ...topics: readonly ITopicConfig[]): Promise<void> {
  const admin = kafkaAt(addresses).admin()
  try {
    await asking('an administrator connects', () => admin.connect())
    await createTopics(admin, addresses, ...topics)
  } finally {
    await admin.disconnect()
  }
}
