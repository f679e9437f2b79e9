/** Logins with tokens: Apache's and Ottla's brokers log in to each other, and serve Java's client, librdkafka and Ottla's tools. */
import { generateKeyPairSync, sign } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { run, succeed } from '../process.ts'
import { describeWith, python, smallJava, where } from '../programs.ts'
import { disposeOf, program, startKafka, startZookeeper, type Server } from '../target.ts'

const oauth = 'org.apache.kafka.common.security.oauthbearer'

describeWith(['apache', 'kcat', 'python'], 'a cluster with logins by tokens', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-tokens-'))
  const keys = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const text = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const service = createServer((request, response) => {
    const isKnown = request.headers.authorization === `Basic ${Buffer.from('app:hush').toString('base64')}`
    response.writeHead(isKnown ? 200 : 401, { 'content-type': 'application/json' })
    if (!isKnown) return void response.end('{"error":"invalid_client"}')
    const now = Math.floor(Date.now() / 1000)
    const content = `${text({ alg: 'RS256', kid: 'k' })}.${text({ sub: 'app', aud: 'kafka', scope: 'all', iat: now, exp: now + 3600 })}`
    const signature = sign('sha256', Buffer.from(content), keys.privateKey).toString('base64url')
    response.end(JSON.stringify({ access_token: `${content}.${signature}`, token_type: 'Bearer', expires_in: 3600 }))
  })
  let zookeeper: Server | undefined
  let url = ''
  const brokers: Server[] = []
  /** Of both brokers: the listener for signed tokens, and the one for unsigned ones. */
  const signed: string[] = []
  const unsigned: string[] = []
  disposeOf(() => [...brokers, zookeeper])
  afterAll(() => {
    service.close()
    rmSync(folder, { recursive: true })
  })

  beforeAll(async () => {
    await new Promise<void>((done) => service.listen(0, '127.0.0.1', done))
    url = `http://127.0.0.1:${(service.address() as AddressInfo).port}/token`
    const keyFile = join(folder, 'keys.json')
    writeFileSync(keyFile, JSON.stringify({ keys: [{ ...keys.publicKey.export({ format: 'jwk' }), kid: 'k', use: 'sig', alg: 'RS256' }] }))
    zookeeper = await startZookeeper({ maker: 'ottla' })
    for (const [index, maker] of (['ottla', 'apache'] as const).entries()) {
      const [port, between, outside] = [await freePort(), await freePort(), await freePort()]
      unsigned.push(`127.0.0.1:${between}`)
      signed.push(`127.0.0.1:${outside}`)
      brokers.push(
        await startKafka({
          maker,
          zookeeper: zookeeper.address,
          port,
          config: {
            'broker.id': index + 1,
            'listeners': `PLAINTEXT://127.0.0.1:${port},BETWEEN://127.0.0.1:${between},OUTSIDE://127.0.0.1:${outside}`,
            'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,BETWEEN:SASL_PLAINTEXT,OUTSIDE:SASL_PLAINTEXT',
            'inter.broker.listener.name': 'BETWEEN',
            'sasl.enabled.mechanisms': 'OAUTHBEARER',
            'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
            'listener.name.between.oauthbearer.sasl.jaas.config': `${oauth}.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";`,
            'listener.name.outside.oauthbearer.sasl.jaas.config': `${oauth}.OAuthBearerLoginModule required;`,
            'listener.name.outside.oauthbearer.sasl.server.callback.handler.class': `${oauth}.OAuthBearerValidatorCallbackHandler`,
            'listener.name.outside.oauthbearer.connections.max.reauth.ms': 3_000,
            'listener.name.between.oauthbearer.connections.max.reauth.ms': 4_000,
            'listener.name.outside.sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(keyFile).href,
            'sasl.oauthbearer.expected.audience': 'kafka',
            'min.insync.replicas': 2,
          },
        }),
      )
    }
  })
  const settingsWith = (secret: string): string => {
    const file = join(folder, `${secret}.properties`)
    writeFileSync(
      file,
      [
        'security.protocol=SASL_PLAINTEXT',
        'sasl.mechanism=OAUTHBEARER',
        `sasl.login.callback.handler.class=${oauth}.OAuthBearerLoginCallbackHandler`,
        `sasl.oauthbearer.token.endpoint.url=${url}`,
        `sasl.jaas.config=${oauth}.OAuthBearerLoginModule required clientId="app" clientSecret="${secret}";`,
      ].join('\n'),
    )
    return file
  }
  const java = (className: string, ...args: string[]) => run('java', [...smallJava, '-cp', where('apache'), className, ...args])

  test('a token of the token service lets each client in, at both brokers', async () => {
    const settings = settingsWith('hush')
    const create = ['--bootstrap-server', signed[0], '--command-config', settings, '--create', '--topic', 'both']
    await succeed(program('kafka-topics.sh'), [...create, '--replica-assignment', '1:2,2:1'])
    for (const address of signed) {
      const args = ['--bootstrap-server', address, '--command-config', settings, '--list']
      expect((await java('org.apache.kafka.tools.TopicCommand', ...args)).stdout).toContain('both')
      expect((await succeed(program('kafka-topics.sh'), args)).stdout).toContain('both')
      expect(await python('confluent_tokens', address, url, 'hush')).toContain('both')
    }
    expect(await python('confluent_tokens', signed[0], url, 'wrong')).toBe('_TRANSPORT')
  })

  test('librdkafka logs in with an unsigned token where no keys are set', async () => {
    const login = ['security.protocol=sasl_plaintext', 'sasl.mechanisms=OAUTHBEARER', 'enable.sasl.oauthbearer.unsecure.jwt=true']
    const kcat = (address: string) =>
      run(where('kcat'), [
        '-b',
        address,
        '-L',
        '-m',
        '5',
        ...[...login, 'sasl.oauthbearer.config=principal=alice'].flatMap((one) => ['-X', one]),
      ])
    for (const address of unsigned) expect((await kcat(address)).stdout).toContain('2 brokers:')
    expect((await kcat(signed[0])).stderr).toContain('invalid_token')
  })

  test('producers, followers and the brokers among themselves log in again before their time is over, and lose nothing', async () => {
    const settings = settingsWith('hush')
    const load = ['--topic', 'both', '--num-records', '900', '--throughput', '100', '--record-size', '100', '--producer.config', settings]
    const argsFor = (address: string): string[] => [...load, '--producer-props', `bootstrap.servers=${address}`, 'acks=all']
    const sent = await Promise.all([
      ...signed.map((address) => java('org.apache.kafka.tools.ProducerPerformance', ...argsFor(address))),
      ...signed.map((address) => succeed(program('kafka-producer-perf-test.sh'), argsFor(address))),
    ])
    for (const { stdout, stderr } of sent) {
      expect(stdout).toMatch(/^900 records sent/m)
      expect(stdout + stderr).not.toMatch(/Exception|ERROR|WARN.*(disconnect|closed)/)
    }
    expect(brokers[0].log()).not.toContain('the login has expired')
    const offsets = await succeed(program('kafka-get-offsets.sh'), [
      '--bootstrap-server',
      signed[1],
      '--command-config',
      settings,
      '--topic',
      'both',
    ])
    expect([...offsets.stdout.matchAll(/:(\d+)$/gm)].reduce((sum, [, count]) => sum + Number(count), 0)).toBe(3_600)
  })
})
