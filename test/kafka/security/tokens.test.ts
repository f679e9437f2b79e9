/** Logins with tokens (OAUTHBEARER), and connections that have to log in again. */
import { generateKeyPairSync, sign } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { consoleLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { securityFrom } from '../../../src/kafka/client/client-settings.ts'
import { Ottla } from '../../../src/ottla.ts'

const host = nodeHost()
const folder = mkdtempSync(join(tmpdir(), 'ottla-tokens-'))
const lines: string[] = []
let ottla: Ottla
const module = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required'
const inside = `${module} unsecuredLoginStringClaim_sub="broker";`
const keyFile = join(folder, 'keys.json')
const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const writeKeys = (kid: string): void =>
  writeFileSync(keyFile, JSON.stringify({ keys: [{ ...keys.publicKey.export({ format: 'jwk' }), kid }] }))

beforeAll(async () => {
  writeKeys('first')
  const issuer = {
    'listener.name.signed.oauthbearer.sasl.server.callback.handler.class':
      'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
    'listener.name.signed.sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(keyFile).href,
    'sasl.oauthbearer.expected.audience': 'kafka,other',
    'sasl.oauthbearer.expected.issuer': 'https://issuer.example',
    'sasl.oauthbearer.clock.skew.seconds': '30',
  }
  ottla = await Ottla.start({
    logger: consoleLogger({ clock: host.clock, sink: (line) => void lines.push(line) }),
    broker: {
      'listeners': 'UNSIGNED://127.0.0.1:0,SIGNED://127.0.0.1:0,SHORT://127.0.0.1:0',
      'listener.security.protocol.map': 'UNSIGNED:SASL_PLAINTEXT,SIGNED:SASL_PLAINTEXT,SHORT:SASL_PLAINTEXT',
      'inter.broker.listener.name': 'UNSIGNED',
      'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'listener.name.unsigned.oauthbearer.sasl.jaas.config': inside,
      'listener.name.short.sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.short.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="hush" user_bob="hush";',
      'listener.name.short.plain.connections.max.reauth.ms': '1500',
      'connection.failed.authentication.delay.ms': '10',
      ...issuer,
    },
  })
})
afterAll(async () => {
  await ottla.stop()
  rmSync(folder, { recursive: true })
})
const at = (listener: string): string => `127.0.0.1:${ottla.broker.listeners.find((one) => one.listener === listener)!.port}`
const client = (listener: string, settings: Record<string, string>): KafkaClient =>
  new KafkaClient({
    host,
    bootstrapServers: at(listener),
    callTimeoutMs: 1_000,
    security: securityFrom(new Map(Object.entries({ 'security.protocol': 'SASL_PLAINTEXT', ...settings })), {
      host,
      file: () => undefined,
      readFile: () => Buffer.alloc(0),
    }),
  })

const text = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
function issued(claims: object = {}, kid = 'first'): string {
  const now = Date.now() / 1000
  const all = { sub: 'alice', aud: 'kafka', iss: 'https://issuer.example', iat: now, exp: now + 60, ...claims }
  const content = `${text({ alg: 'ES256', kid })}.${text(all)}`
  return `${content}.${sign('sha256', Buffer.from(content), { key: keys.privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`
}
/** kafkajs brings the token, and reports the error. */
async function outcome(value: string, listener = 'SIGNED'): Promise<string> {
  const sasl = { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value }) } as const
  const admin = new Kafka({ brokers: [at(listener)], sasl, logLevel: logLevel.NOTHING, retry: { retries: 0 } }).admin()
  try {
    await admin.connect()
    return `${(await admin.describeCluster()).brokers.length} broker`
  } catch (error) {
    return (error as Error).message
  } finally {
    await admin.disconnect()
  }
}

test('a signed token lets its user in until it expires; one of another issuer, for another audience or changed does not', async () => {
  const now = Date.now() / 1000
  expect(await outcome(issued())).toBe('1 broker')
  expect(await outcome(issued({ aud: ['x', 'other'], exp: now - 2 }))).toBe('1 broker')
  const refused: [string, string][] = [
    [issued({ exp: now - 40 }), 'the token has expired'],
    [issued({ exp: undefined }), 'no claim exp'],
    [issued({ iat: now + 60 }), 'not valid yet'],
    [issued({ aud: 'elsewhere' }), 'another audience'],
    [issued({ aud: undefined }), 'another audience'],
    [issued({ iss: 'https://other.example' }), 'another issuer'],
    [issued({ sub: undefined }), 'no user in its claim sub'],
    [issued().replace(/\.[^.]+\./, `.${text({ sub: 'mallory', aud: 'kafka', exp: now + 60 })}.`), 'no key of the issuer has signed'],
    [`${text({ alg: 'none' })}.${text({ sub: 'mallory', iat: now, exp: now + 60 })}.`, 'not signed'],
  ]
  for (const [token, because] of refused) {
    expect(await outcome(token), because).toContain('invalid_token')
    expect(lines.at(-1)).toContain(because)
  }
  expect(lines.join('\n')).not.toContain(issued().split('.')[0])
})

test('our client gets a token from a token service, and the user in it is the user of the connection', async () => {
  const asked: string[] = []
  const service = createServer((request, response) => {
    let body = ''
    request.on('data', (chunk: Buffer) => (body += chunk.toString()))
    request.on('end', () => {
      asked.push(`${request.method} ${request.headers.authorization} ${body}`)
      const isKnown = request.headers.authorization === `Basic ${Buffer.from('app:hush').toString('base64')}`
      response.statusCode = isKnown ? 200 : 401
      response.end(JSON.stringify(isKnown ? { access_token: issued({ sub: 'app' }), token_type: 'Bearer' } : { error: 'invalid_client' }))
    })
  })
  await new Promise<void>((done) => service.listen(0, '127.0.0.1', done))
  const settings = (secret: string): Record<string, string> => ({
    'sasl.mechanism': 'OAUTHBEARER',
    'sasl.jaas.config': `${module} clientId="app" clientSecret="${secret}" scope="kafka read";`,
    'sasl.oauthbearer.token.endpoint.url': `http://127.0.0.1:${(service.address() as AddressInfo).port}/token`,
  })
  const known = client('SIGNED', settings('hush'))
  expect((await known.metadata([])).brokers).toHaveLength(1)
  await known.close()
  expect(asked).toEqual([`POST Basic ${Buffer.from('app:hush').toString('base64')} grant_type=client_credentials&scope=kafka%20read`])
  const unknown = client('SIGNED', settings('wrong'))
  await expect(unknown.metadata([])).rejects.toThrow('issued no token for the client app: it answered with status 401')
  await unknown.close()
  service.close()
})

test('a listener without keys takes unsigned tokens, and warns of that', async () => {
  const own = client('UNSIGNED', { 'sasl.mechanism': 'OAUTHBEARER', 'sasl.jaas.config': inside })
  expect((await own.metadata([])).brokers).toHaveLength(1)
  await own.close()
  expect(await outcome(issued(), 'UNSIGNED')).toContain('invalid_token')
  expect(lines.join('\n')).toMatch(/WARN.*this listener accepts unsigned tokens/)
})

test('a login with an end is renewed on the same connection; without that, the next request ends the connection', async () => {
  const plain = {
    'sasl.mechanism': 'PLAIN',
    'sasl.jaas.config': 'org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="hush";',
  }
  const renewing = client('SHORT', plain)
  const connection = await renewing.connectionTo({ kind: 'any' })
  const until = Date.now() + 3_500
  while (Date.now() < until) await renewing.metadata([])
  expect(connection.closed).toBe(false)
  await renewing.close()

  const timers = { ...host.timers, set: () => ({ cancel: () => {} }) }
  const security = securityFrom(new Map(Object.entries({ 'security.protocol': 'SASL_PLAINTEXT', ...plain })), {
    host,
    file: () => undefined,
    readFile: () => Buffer.alloc(0),
  })
  const idle = new KafkaClient({ host: { ...host, timers }, bootstrapServers: at('SHORT'), security })
  await idle.metadata([])
  await host.timers.sleep(1_600)
  await expect(idle.metadata([])).rejects.toThrow('closed the connection')
  expect(lines.join('\n')).toContain('the login has expired, and the client has not logged in again')
  await idle.close()
})
