/** The address that a broker gives to its clients and registers for the other brokers. */
import dns from 'node:dns/promises'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { afterEach, expect, test, vi } from 'vitest'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaConnection } from '../../../src/kafka/client/connection.ts'
import { tlsFrom } from '../../../src/kafka/client/tls-settings.ts'
import { Metadata } from '../../../src/kafka/protocol/metadata.ts'
import { Ottla } from '../../../src/ottla.ts'
import { identity } from '../../security/identities.ts'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})
/** A machine `one`, on which every name stands for loopback, with the address of IPv6 first. */
function onMachine(canonicalName: string): void {
  const loopback = [
    { address: '::1', family: 6 },
    { address: '127.0.0.1', family: 4 },
  ]
  vi.spyOn(os, 'hostname').mockReturnValue('one')
  vi.spyOn(dns, 'lookup').mockResolvedValue(loopback as never)
  vi.spyOn(dns, 'lookupService').mockResolvedValue({ hostname: canonicalName, service: '' })
  syncBuiltinESMExports()
}

/** The hosts that a client at 127.0.0.1 receives, and that ZooKeeper has. With `certified` names, the listener has TLS. */
async function hostsOf(settings: Record<string, string>, certified?: readonly string[]): Promise<{ client: string; registered: string }> {
  const { key, certificate } = identity('broker', { hosts: certified ?? [] })
  const stores: Record<string, string> = {
    'ssl.keystore.key': key,
    'ssl.keystore.certificate.chain': certificate,
    'ssl.truststore.certificates': certificate,
  }
  const protocol = { 'listener.security.protocol.map': `A:${certified ? 'SSL' : 'PLAINTEXT'}`, 'inter.broker.listener.name': 'A' }
  const ottla = await Ottla.start({ broker: { ...stores, ...protocol, ...settings } })
  try {
    const [{ port }] = ottla.broker.listeners
    const tls = {
      ...tlsFrom({ side: 'client', textOf: (name) => stores[name] ?? null, readFile: () => Buffer.alloc(0) }),
      checksName: false,
    }
    const connection = await KafkaConnection.open({
      host: nodeHost(),
      to: { host: '127.0.0.1', port },
      clientId: 'test',
      versions: 'negotiate',
      security: certified && { tls, login: undefined },
    })
    const [node] = (await connection.send(Metadata, { topics: [] })).brokers
    await connection.close()
    expect(node.port).toBe(port)
    return { client: node.host, registered: ottla.broker.services.metadata.brokers.get(0)!.endpoints.get('A')!.host }
  } finally {
    await ottla.stop()
  }
}

test('a listener with a host name is advertised with that name, and listens at its address of IPv4', async () => {
  onMachine('one.example')
  expect(await hostsOf({ listeners: 'A://localhost:0' })).toEqual({ client: 'localhost', registered: 'localhost' })
  expect(await hostsOf({ listeners: 'A://localhost:0' }, ['localhost'])).toEqual({ client: 'localhost', registered: 'localhost' })
})

test.each([
  ['one.example', undefined, '127.0.0.1', 'one'],
  ['one.example', ['one.example', 'one'], 'one.example', 'one.example'],
  ['one.example', ['*.example'], 'one.example', 'one.example'],
  ['one.example', ['one'], 'one', 'one'],
  ['one.example', ['one.example', '127.0.0.1'], '127.0.0.1', 'one.example'],
  ['one.example', ['other'], '127.0.0.1', 'one'],
  ['localhost', ['localhost'], 'localhost', 'localhost'],
  ['localhost', ['localhost', 'one'], 'one', 'one'],
])(
  'on all interfaces of %s, with a certificate for %j, a client gets %s, and the brokers %s',
  async (name, certified, client, registered) => {
    onMachine(name)
    expect(await hostsOf({ listeners: 'A://:0' }, certified)).toEqual({ client, registered })
  },
)

test("an advertised listener without a host and with port 0 has the machine's name and the bound port", async () => {
  onMachine('one.example')
  expect(await hostsOf({ 'listeners': 'A://127.0.0.1:0', 'advertised.listeners': 'A://:0' })).toEqual({
    client: 'one.example',
    registered: 'one.example',
  })
})
