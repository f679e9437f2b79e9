/** The stores that `-Djavax.net.ssl.…` names. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { withDefaultStores } from '../../src/cli/tool/default-stores.ts'
import type { Host } from '../../src/host/host.ts'
import { nodeHost } from '../../src/host/node.ts'
import { tlsFrom } from '../../src/kafka/client/tls-settings.ts'

const store = (name: string): string => join(import.meta.dirname, '../security/stores', name)
const hostWith = (flags: string): Host => withDefaultStores(nodeHost(), [flags])
const trust = `-Djavax.net.ssl.trustStore=${store('trust.p12')} -Djavax.net.ssl.trustStorePassword=hush-hush`
const key = `-Djavax.net.ssl.keyStore=${store('client.p12')} -Djavax.net.ssl.keyStorePassword=hush-hush`
const tlsOf = (side: 'server' | 'client', settings: Record<string, string>, trustedByDefault?: () => readonly string[]) =>
  tlsFrom({ side, textOf: (name) => settings[name] ?? null, readFile: readFileSync, trustedByDefault })

/** A listener without a trust store of its own, which answers clients with a certificate as a web service does. */
async function listen(): Promise<number> {
  const { network } = hostWith(trust)
  const options = tlsOf('server', { 'ssl.keystore.location': store('server.pem'), 'ssl.client.auth': 'required' }, network.trustedByDefault)
  const listener = await network.listen({ host: '127.0.0.1', port: 0, tls: { options, refused: () => {} } }, (connection) => {
    connection.onClose(() => {})
    connection.onData(() => {
      connection.write([Buffer.from('HTTP/1.1 204 No Content\r\n\r\n')])
      connection.end()
    })
  })
  onTestFinished(() => listener.close())
  return listener.port
}

test('a web service is trusted by the trust store, and sees the key store', async () => {
  const url = `https://127.0.0.1:${await listen()}/`
  const ask = (flags: string): Promise<unknown> => {
    const { http } = hostWith(flags)
    return http.ask({ method: 'GET', url, timeoutMs: 30_000 }).finally(() => http.close())
  }
  expect(await ask(`${trust} ${key}`)).toMatchObject({ status: 204 })
  await expect(ask(trust)).rejects.toThrow()
  await expect(ask(key)).rejects.toThrow(/certificate/)
})

test('a connection uses the trust store only if its settings name none', async () => {
  const port = await listen()
  const connect = async (flags: string, settings: Record<string, string> = {}): Promise<void> =>
    (await hostWith(flags).network.connect({ host: '127.0.0.1', port, tls: tlsOf('client', settings) })).destroy()
  await connect(trust)
  await expect(connect(trust, { 'ssl.truststore.location': store('usage-ca.pem') })).rejects.toThrow(/certificate/)
  const missing = '-Djavax.net.ssl.trustStore=/no/such.jks'
  await connect(missing, { 'ssl.truststore.location': store('ca.pem') })
  await expect(connect(missing)).rejects.toThrow(`${missing} cannot be used`)
})
