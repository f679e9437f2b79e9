/** Brokers that log in to each other over TLS: the controller's requests, replication and transactions all use such connections. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka, logLevel } from 'kafkajs'
import { expect, test } from 'vitest'
import { OttlaCluster } from '../../../src/ottla.ts'

const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)

test('a topic with two replicas and a transaction work while every connection needs TLS and a login', async () => {
  const cluster = await OttlaCluster.start({
    brokers: 2,
    coordinators: 1,
    broker: {
      // The name of the listener says nothing about its protocol.
      'listener.security.protocol.map': 'PLAINTEXT:SASL_SSL',
      'sasl.enabled.mechanisms': 'PLAIN',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'listener.name.plaintext.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required username="broker" password="hush" user_broker="hush";',
      'ssl.keystore.location': store('server.p12'),
      'ssl.keystore.password': 'hush-hush',
      'ssl.truststore.location': store('ca.pem'),
      'min.insync.replicas': '2',
    },
  })
  const kafka = new Kafka({
    brokers: cluster.bootstrapServers.split(','),
    ssl: { ca: readFileSync(store('ca.pem'), 'utf8') },
    sasl: { mechanism: 'plain', username: 'broker', password: 'hush' },
    logLevel: logLevel.NOTHING,
  })
  const admin = kafka.admin()
  const producer = kafka.producer({ transactionalId: 'secure', maxInFlightRequests: 1, idempotent: true })
  try {
    await admin.connect()
    await admin.createTopics({ topics: [{ topic: 't', numPartitions: 2, replicationFactor: 2 }], waitForLeaders: true })
    await producer.connect()
    const transaction = await producer.transaction()
    for (const partition of [0, 1]) await transaction.send({ topic: 't', acks: -1, messages: [{ partition, value: 'v' }] })
    await transaction.commit()
    // One record and the marker of the transaction's end.
    await expect.poll(async () => (await admin.fetchTopicOffsets('t')).map(({ high }) => high)).toEqual(['2', '2'])
  } finally {
    await producer.disconnect()
    await admin.disconnect()
    await cluster.stop()
  }
})

test("the controller's requests use the listener of control.plane.listener.name", async () => {
  const cluster = await OttlaCluster.start({
    brokers: 2,
    coordinators: 1,
    broker: {
      'listeners': 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
      'advertised.listeners': 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
      'control.plane.listener.name': 'SSL',
      'ssl.keystore.location': store('server.pem'),
      'ssl.truststore.location': store('ca.pem'),
      'ssl.client.auth': 'required',
      // A broker would refuse these requests at the other listener.
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
      'super.users': 'User:CN=localhost,O=Test',
    },
  })
  try {
    await expect
      .poll(() => [0, 1].map((id) => cluster.brokers.get(id)!.services.metadata.brokers.size), { timeout: 60_000 })
      .toEqual([2, 2])
  } finally {
    await cluster.stop()
  }
})
