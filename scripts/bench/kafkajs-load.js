/** A load process: each kafkajs producer has a connection of its own, and sends one record after the other. */
import { Kafka, logLevel, Partitioners } from 'kafkajs'

const { port, topic, connections, seconds } = JSON.parse(process.argv[2])
const kafka = new Kafka({ brokers: [`127.0.0.1:${port}`], logLevel: logLevel.NOTHING })
const producers = Array.from({ length: connections }, () => kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner }))
const record = { topic, acks: 1, messages: [{ value: 'x'.repeat(100) }] }
async function sendFor(ms) {
  const end = performance.now() + ms
  let count = 0
  await Promise.all(
    producers.map(async (producer) => {
      for (; performance.now() < end; count++) await producer.send(record)
    }),
  )
  return count
}
await Promise.all(producers.map((producer) => producer.connect()))
await sendFor(1_000)
console.log(JSON.stringify({ records: await sendFor(seconds * 1_000), seconds }))
process.exit(0)
