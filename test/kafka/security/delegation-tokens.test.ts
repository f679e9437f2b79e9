/** Delegation tokens: who gets, sees, renews and uses them, and that all brokers of a cluster know them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaClient } from '../../../src/kafka/client/client.ts'
import { securityFrom } from '../../../src/kafka/client/client-settings.ts'
import { CreateDelegationToken } from '../../../src/kafka/protocol/create-delegation-token.ts'
import { DescribeDelegationToken } from '../../../src/kafka/protocol/describe-delegation-token.ts'
import { ExpireDelegationToken } from '../../../src/kafka/protocol/expire-delegation-token.ts'
import { RenewDelegationToken } from '../../../src/kafka/protocol/renew-delegation-token.ts'
import { decodeToken, encodeToken } from '../../../src/kafka/metadata/zookeeper/token-znodes.ts'
import { OttlaCluster } from '../../../src/ottla.ts'
import { kafkaDelegationTokens } from '../../../src/cli/kafka/kafka-delegation-tokens.ts'
import { runTool } from '../../cli/tool-run.ts'

const host = nodeHost()
const modules = 'org.apache.kafka.common.security'
let cluster: OttlaCluster
const clients: KafkaClient[] = []

beforeAll(async () => {
  cluster = await OttlaCluster.start({
    brokers: 2,
    coordinators: 1,
    broker: {
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT',
      'inter.broker.listener.name': 'PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'listener.name.plaintext.plain.sasl.jaas.config': `${modules}.plain.PlainLoginModule required username="broker" password="hush" user_broker="hush" user_alice="hush" user_bob="hush" user_eve="hush";`,
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
      'super.users': 'User:broker',
      'delegation.token.secret.key': 'shared-hush',
      'delegation.token.expiry.check.interval.ms': '300',
      'connection.failed.authentication.delay.ms': '10',
    },
  })
})
afterAll(async () => {
  for (const client of clients) await client.close()
  await cluster.stop()
})
function loggedIn(login: string, { mechanism = 'PLAIN', broker = 0 } = {}): KafkaClient {
  const module = mechanism === 'PLAIN' ? 'plain.PlainLoginModule' : 'scram.ScramLoginModule'
  const settings = {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': mechanism,
    'sasl.jaas.config': `${modules}.${module} required ${login};`,
  }
  const security = securityFrom(new Map(Object.entries(settings)), { host, file: () => undefined, readFile: readFileSync })
  const client = new KafkaClient({ host, bootstrapServers: cluster.bootstrapServers.split(',')[broker], callTimeoutMs: 5_000, security })
  clients.push(client)
  return client
}
const as = (user: string, broker = 0): KafkaClient => loggedIn(`username="${user}" password="hush"`, { broker })
const wish = { ownerPrincipalType: null, ownerPrincipalName: null, renewers: [], maxLifetimeMs: -1n }
const to = { kind: 'any' } as const
type Created = Awaited<ReturnType<typeof create>>
const create = (client: KafkaClient, more: Partial<typeof wish | { renewers: object[] }> = {}) =>
  client.call(to, CreateDelegationToken, { ...wish, ...more } as typeof wish)
const withToken = ({ tokenId, hmac }: Pick<Created, 'tokenId' | 'hmac'>, mechanism: string, broker: number): KafkaClient =>
  loggedIn(`username="${tokenId}" password="${Buffer.from(hmac).toString('base64')}" tokenauth="true"`, { mechanism, broker })
const idsFor = async (client: KafkaClient, owners: { principalType: string; principalName: string }[] | null): Promise<string[]> =>
  (await client.call(to, DescribeDelegationToken, { owners })).tokens.map(({ tokenId }) => tokenId)
const refusal = (name: string) => ({ error: expect.objectContaining({ name }) as unknown })

test('a token lets its owner in at every broker, with both mechanisms, until it is removed', async () => {
  const alice = as('alice')
  const token = await create(alice)
  expect(token).toMatchObject({ principalType: 'User', principalName: 'alice', tokenRequesterPrincipalName: 'alice' })
  expect(Number(token.maxTimestampMs - token.issueTimestampMs)).toBe(7 * 86_400_000)
  const inside: KafkaClient[] = []
  for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512'])
    for (const broker of [0, 1]) {
      // The other broker receives a notification.
      await expect.poll(async () => (await withToken(token, mechanism, broker).metadata([])).brokers.length).toBe(2)
      inside.push(withToken(token, mechanism, broker))
    }
  await expect(withToken({ ...token, hmac: Buffer.from('guess') }, 'SCRAM-SHA-256', 0).metadata([])).rejects.toThrow('refused the login')
  // A token gives no right to make further ones.
  await expect(create(inside[0])).rejects.toMatchObject(refusal('DELEGATION_TOKEN_REQUEST_NOT_ALLOWED'))

  await alice.call(to, ExpireDelegationToken, { hmac: token.hmac, expiryTimePeriodMs: -1n })
  await expect(withToken(token, 'SCRAM-SHA-256', 0).metadata([])).rejects.toThrow('refused the login')
  await expect(alice.call(to, RenewDelegationToken, { hmac: token.hmac, renewPeriodMs: -1n })).rejects.toMatchObject(
    refusal('DELEGATION_TOKEN_NOT_FOUND'),
  )
})

test('only owners and renewers see and change a token, and only a user with the right makes one for others', async () => {
  const [alice, bob, eve, broker] = ['alice', 'bob', 'eve', 'broker'].map((user) => as(user))
  const token = await create(alice, { renewers: [{ principalType: 'User', principalName: 'bob' }] })
  expect(await idsFor(alice, null)).toEqual([token.tokenId])
  expect(await idsFor(bob, [{ principalType: 'User', principalName: 'alice' }])).toEqual([token.tokenId])
  expect(await idsFor(bob, [{ principalType: 'User', principalName: 'eve' }])).toEqual([])
  expect([await idsFor(eve, null), await idsFor(broker, null)]).toEqual([[], [token.tokenId]])
  await expect(eve.call(to, ExpireDelegationToken, { hmac: token.hmac, expiryTimePeriodMs: -1n })).rejects.toMatchObject(
    refusal('DELEGATION_TOKEN_OWNER_MISMATCH'),
  )
  const renewed = await bob.call(to, RenewDelegationToken, { hmac: token.hmac, renewPeriodMs: 10_000_000_000n })
  expect(renewed.expiryTimestampMs).toBe(token.maxTimestampMs)

  const forAlice = { ownerPrincipalType: 'User', ownerPrincipalName: 'alice' } as unknown as typeof wish
  await expect(create(eve, forAlice)).rejects.toMatchObject(refusal('DELEGATION_TOKEN_AUTHORIZATION_FAILED'))
  expect(await create(broker, forAlice)).toMatchObject({ principalName: 'alice', tokenRequesterPrincipalName: 'broker' })
  await expect(create(alice, { renewers: [{ principalType: 'Group', principalName: 'x' }] })).rejects.toMatchObject(
    refusal('INVALID_PRINCIPAL_TYPE'),
  )
})

test('an expired token lets nobody in, ends its connections, and is removed', async () => {
  const alice = as('alice', 1)
  const token = await create(alice, { maxLifetimeMs: 1_200n } as Partial<typeof wish>)
  const inside = withToken(token, 'SCRAM-SHA-256', 1)
  await inside.metadata([])
  await host.timers.sleep(1_300)
  await expect(withToken(token, 'SCRAM-SHA-256', 1).metadata([])).rejects.toThrow('refused the login')
  await expect(inside.metadata([])).rejects.toThrow()
  await expect.poll(() => idsFor(alice, null)).not.toContain(token.tokenId)
})

test("kafka-delegation-tokens.sh prints what Apache's tool prints", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-token-tool-'))
  const file = join(folder, 'client.properties')
  const module = `${modules}.plain.PlainLoginModule required username="eve" password="hush";`
  writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${module}\n`)
  const run = (...args: string[]) =>
    runTool(kafkaDelegationTokens, ['--bootstrap-server', cluster.bootstrapServers, '--command-config', file, ...args])
  const created = await run('--create', '--max-life-time-period', '-1', '--renewer-principal', 'User:c d')
  const head =
    'TOKENID         HMAC                           OWNER           REQUESTER       RENEWERS                  ISSUEDATE       EXPIRYDATE      MAXDATE        '
  const row = /^([\w-]{22}) (\S{86}==) User:eve {8}User:eve {8}\[User:c d\] {16}(\d{4}-\d\d-\d\dT\d\d:\d\d) \d{4}-\S{11} \d{4}-\S{11}$/m
  const [, id, hmac, minute] = row.exec(created.out)!
  expect(created.out.split('\n').slice(0, 4)).toEqual([
    'Calling create token operation with renewers :[User:c d] , max-life-time-period :-1',
    `Created delegation token with tokenId : ${id}`,
    '',
    head,
  ])
  expect(Math.abs(new Date(minute).getTime() - Date.now())).toBeLessThan(120_000)
  expect((await run('--describe', '--owner-principal', 'User:eve')).out).toContain(`Total number of tokens : 1\n${head}\n\n${id} ${hmac}`)
  expect((await run('--renew', '--hmac', hmac, '--renew-time-period', '-1')).out).toContain('Completed renew operation. New expiry date : ')
  expect(await run('--expire', '--hmac', hmac, '--expiry-time-period', '-1')).toMatchObject({ code: 0 })
  expect(await run('--expire', '--hmac', hmac, '--expiry-time-period', '-1')).toMatchObject({
    code: 1,
    err: expect.stringContaining('DelegationTokenNotFoundException') as unknown,
  })
  expect((await run('--create')).err).toContain('Missing required argument "[max-life-time-period]"')
  expect((await run('--renew', '--describe')).err).toContain('exactly one action')
  rmSync(folder, { recursive: true })
})

test("tokens have Apache's znodes", () => {
  const written =
    '{"issueTimestamp":1798113303625,"renewers":["User%3Abob","User%3Ac%20d"],"tokenRequester":"User%3Aalice","tokenId":"9xXQz475RPqDFwd47vk5dA",' +
    '"owner":"User%3Aalice","expiryTimestamp":1798199703625,"maxTimestamp":1798718103625,"version":3}'
  const token = decodeToken('9xXQz475RPqDFwd47vk5dA', Buffer.from(written))
  expect(token).toMatchObject({ owner: 'User:alice', renewers: ['User:bob', 'User:c d'], endsAt: 1_798_718_103_625 })
  expect(JSON.parse(encodeToken(token).toString())).toEqual(JSON.parse(written))
})
