/** Apache's and Ottla's brokers with a listener for the controller, as Strimzi configures them. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { succeed, until } from '../process.ts'
import { describeWith } from '../programs.ts'
import { disposeOf, program, startKafka, startZookeeper, type Maker, type Server } from '../target.ts'

const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)

describeWith(['apache'], 'a cluster with control.plane.listener.name', () => {
  const servers: Server[] = []
  disposeOf(() => servers.toReversed())

  test("Apache's controller leads Ottla's broker through that listener, and the other way round", async () => {
    const zookeeper = await startZookeeper({ maker: 'ottla' })
    servers.push(zookeeper)
    const start = async (id: number, maker: Maker): Promise<Server> => {
      const [port, control] = [await freePort(), await freePort()]
      const config = {
        'broker.id': id,
        'zookeeper.session.timeout.ms': 30_000,
        'listeners': `PLAINTEXT://localhost:${port},CONTROL://localhost:${control}`,
        'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROL:SSL',
        'control.plane.listener.name': 'CONTROL',
        'ssl.keystore.location': store('server.p12'),
        'ssl.keystore.password': 'hush-hush',
        'ssl.truststore.location': store('trust.jks'),
        'ssl.client.auth': 'required',
        // Only the certificate may send the requests of a controller, or to one.
        'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
        'super.users': 'User:CN=localhost,O=Test',
      }
      servers.push(await startKafka({ maker, zookeeper: zookeeper.address, port, config }))
      return servers.at(-1)!
    }
    const anyone = ['--add', '--allow-principal', 'User:ANONYMOUS', '--operation', 'All', '--topic', '*']
    await succeed(program('kafka-acls.sh'), ['--authorizer-properties', `zookeeper.connect=${zookeeper.address}`, ...anyone])
    const [ottla, apache] = [await start(1, 'ottla'), await start(2, 'apache')]
    const topics = async (at: Server, ...args: string[]): Promise<string> =>
      (await succeed(program('kafka-topics.sh'), ['--bootstrap-server', at.address, ...args])).stdout
    const learns = (at: Server, topic: string) =>
      until(`${at.maker} knows ${topic}`, async () => (await topics(at, '--list').catch(() => '')).includes(topic))

    await topics(ottla, '--create', '--topic', 'first', '--replica-assignment', '1')
    await learns(apache, 'first')
    await ottla.stop()
    await ottla.start()
    await learns(ottla, 'first')
    // A controlled shutdown is a request to the controller, which is Apache's now.
    expect(await ottla.stop()).toBe(0)
    expect(apache.log()).toContain('Shutting down broker 1')
  })
})
