/** Security and quota requests to a broker without authorizer and SASL: it returns the errors that Apache's tools expect. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { KafkaZooKeeper } from '../../../src/kafka/metadata/zookeeper/kafka-zookeeper.ts'
import { AlterClientQuotas } from '../../../src/kafka/protocol/alter-client-quotas.ts'
import { AlterUserScramCredentials } from '../../../src/kafka/protocol/alter-user-scram-credentials.ts'
import { CreateAcls } from '../../../src/kafka/protocol/create-acls.ts'
import { CreateDelegationToken } from '../../../src/kafka/protocol/create-delegation-token.ts'
import { DeleteAcls } from '../../../src/kafka/protocol/delete-acls.ts'
import { DescribeAcls } from '../../../src/kafka/protocol/describe-acls.ts'
import { DescribeClientQuotas } from '../../../src/kafka/protocol/describe-client-quotas.ts'
import { DescribeDelegationToken } from '../../../src/kafka/protocol/describe-delegation-token.ts'
import { DescribeUserScramCredentials } from '../../../src/kafka/protocol/describe-user-scram-credentials.ts'
import { errorByCode } from '../../../src/kafka/protocol/errors.ts'
import { ExpireDelegationToken } from '../../../src/kafka/protocol/expire-delegation-token.ts'
import { RenewDelegationToken } from '../../../src/kafka/protocol/renew-delegation-token.ts'
import { SaslHandshake } from '../../../src/kafka/protocol/sasl-handshake.ts'
import { credentialOf, encodeCredential, scramMechanisms } from '../../../src/security/scram.ts'
import { startBroker, versionsOf, type BrokerUnderTest } from './broker-under-test.ts'

let broker: BrokerUnderTest
const ask: BrokerUnderTest['ask'] = (api, version, request) => broker.ask(api, version, request)
beforeAll(async () => {
  broker = await startBroker()
})
afterAll(() => broker.stop())
const nameOf = (errorCode: number): string => errorByCode(errorCode).name

test('requests for ACLs receive SECURITY_DISABLED, in every version', async () => {
  const acl = { resourceType: 2, resourceName: 't', principal: 'User:a', host: '*', operation: 3, permissionType: 3 }
  const filter = {
    resourceTypeFilter: 2,
    resourceNameFilter: null,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  }
  for (const version of versionsOf(DescribeAcls)) {
    expect(await ask(DescribeAcls, version, filter)).toMatchObject({
      errorCode: 54,
      errorMessage: expect.stringMatching(/Authorizer/),
      resources: [],
    })
    expect((await ask(CreateAcls, version, { creations: [acl, acl] })).results.map(({ errorCode }) => nameOf(errorCode))).toEqual([
      'SECURITY_DISABLED',
      'SECURITY_DISABLED',
    ])
    expect((await ask(DeleteAcls, version, { filters: [filter] })).filterResults.map(({ errorCode }) => nameOf(errorCode))).toEqual([
      'SECURITY_DISABLED',
    ])
  }
})

test('delegation tokens and SASL are refused on a listener that does not authenticate, in every version', async () => {
  for (const version of versionsOf(CreateDelegationToken)) {
    const answers = [
      await ask(CreateDelegationToken, version, { renewers: [], maxLifetimeMs: 1n, ownerPrincipalName: null, ownerPrincipalType: null }),
      await ask(DescribeDelegationToken, version, { owners: null }),
    ]
    expect(answers.map(({ errorCode }) => nameOf(errorCode))).toEqual(Array(2).fill('DELEGATION_TOKEN_REQUEST_NOT_ALLOWED'))
  }
  for (const version of versionsOf(RenewDelegationToken)) {
    const hmac = Buffer.from('x')
    const answers = [
      await ask(RenewDelegationToken, version, { hmac, renewPeriodMs: 1n }),
      await ask(ExpireDelegationToken, version, { hmac, expiryTimePeriodMs: 1n }),
    ]
    expect(answers.map(({ errorCode }) => nameOf(errorCode))).toEqual(Array(2).fill('DELEGATION_TOKEN_REQUEST_NOT_ALLOWED'))
  }
  for (const version of versionsOf(SaslHandshake))
    expect(nameOf((await ask(SaslHandshake, version, { mechanism: 'PLAIN' })).errorCode)).toBe('ILLEGAL_SASL_STATE')
})

type Name = string | null
const entity = (names: { 'user'?: Name; 'client-id'?: Name; 'ip'?: Name }) =>
  Object.entries(names).map(([entityType, entityName]) => ({ entityType, entityName }))
const quota = (key: string, value: number, remove = false) => ({ key, value, remove })

/** Quotas as another broker of the cluster has stored them, by the path of their entity. */
const stored = async (quotas: readonly [type: 'users' | 'clients' | 'ips', entity: string, config: Record<string, string>][]) => {
  const zookeeper = await KafkaZooKeeper.connect(nodeHost({ logger: silentLogger }), {
    connect: broker.ottla.zookeeperConnect,
    sessionTimeoutMs: 5_000,
  })
  for (const quota of quotas) await zookeeper.setEntityConfig(...quota)
  await zookeeper.close()
}

test('client quotas are set, removed, and shown by name, by default and by kind', async () => {
  const shown = async (components: [entityType: string, matchType: number, match: Name][], strict = true) => {
    const { errorCode, entries } = await ask(DescribeClientQuotas, 1, {
      components: components.map(([entityType, matchType, match]) => ({ entityType, matchType, match })),
      strict,
    })
    return errorCode === 0
      ? entries!
          .map(
            (entry) =>
              `${entry.entity.map(({ entityName }) => entityName).join('+')} ${entry.values.map(({ key, value }) => `${key}=${value}`).join()}`,
          )
          .toSorted()
      : nameOf(errorCode)
  }
  const alter = async (names: Parameters<typeof entity>[0], ops: ReturnType<typeof quota>[], validateOnly = false) =>
    nameOf((await ask(AlterClientQuotas, 1, { entries: [{ entity: entity(names), ops }], validateOnly })).entries[0].errorCode)
  for (const version of versionsOf(DescribeClientQuotas))
    expect(await ask(DescribeClientQuotas, version, { components: [], strict: false })).toEqual({
      throttleTimeMs: 0,
      errorCode: 0,
      errorMessage: '',
      entries: [],
    })

  const set = [quota('producer_byte_rate', 1e6), quota('consumer_byte_rate', 0, true)]
  expect(await alter({ 'client-id': 'a' }, set, true)).toBe('NONE')
  expect(await shown([], false)).toEqual([])
  expect(await alter({ 'client-id': 'a' }, set)).toBe('NONE')
  expect(await shown([], false)).toEqual(['a producer_byte_rate=1000000'])
  expect(await alter({ 'client-id': 'a' }, [quota('producer_byte_rate', 0, true)])).toBe('NONE')
  expect(await shown([], false)).toEqual([])
  await stored([
    ['clients', 'a+b%2F%2A', { producer_byte_rate: '1000' }],
    ['users', '<default>', { request_percentage: '12.5' }],
    ['users', 'u/clients/a+b%2F%2A', { consumer_byte_rate: '5' }],
    ['ips', '127.0.0.1', { connection_creation_rate: '3' }],
  ])
  expect(await shown([], false)).toHaveLength(4)
  expect(await shown([['client-id', 0, 'a b/*']])).toEqual(['a b/* producer_byte_rate=1000'])
  expect(await shown([['client-id', 0, 'a b/*']], false)).toEqual(['a b/* producer_byte_rate=1000', 'u+a b/* consumer_byte_rate=5'])
  expect(await shown([['user', 1, null]])).toEqual([' request_percentage=12.5'])
  expect(
    await shown([
      ['user', 2, null],
      ['client-id', 2, null],
    ]),
  ).toEqual(['u+a b/* consumer_byte_rate=5'])
  expect(await shown([['ip', 2, null]])).toEqual(['127.0.0.1 connection_creation_rate=3'])
  const removal = [quota('connection_creation_rate', 0, true)]
  expect(await alter({ ip: '127.0.0.1' }, removal, true)).toBe('NONE')
  expect(await shown([['ip', 2, null]])).toHaveLength(1)
  expect(await alter({ ip: '127.0.0.1' }, removal)).toBe('NONE')
  expect(await shown([['ip', 2, null]])).toEqual([])

  for (const [names, ops] of [
    [{}, []],
    [{ user: '' }, []],
    [{ user: 'u', ip: '127.0.0.1' }, []],
    [{ ip: 'no address' }, []],
    [{ user: 'u' }, [quota('unknown', 1)]],
    [{ user: 'u' }, [quota('producer_byte_rate', 1.5)]],
    [{ user: 'u' }, [quota('request_percentage', -1)]],
    [{ ip: '127.0.0.1' }, [quota('producer_byte_rate', 1)]],
    [{ user: 'u' }, [quota('toString', 1)]],
  ] as const)
    expect(await alter(names, [...ops])).toBe('INVALID_REQUEST')
  expect(await shown([['group', 2, null]])).toBe('UNSUPPORTED_VERSION')
  expect(
    await shown([
      ['user', 2, null],
      ['user', 2, null],
    ]),
  ).toBe('INVALID_REQUEST')
})

test('SCRAM credentials: stored as Apache stores them, shown without keys, and apart from quotas', async () => {
  const upsertion = {
    name: 'bob*',
    mechanism: 1,
    iterations: 4096,
    salt: Buffer.from('salt'),
    saltedPassword: Buffer.from('salted password'),
  }
  // As in the znode that Apache's broker writes for this request.
  expect(encodeCredential(credentialOf(scramMechanisms.get(1)!, upsertion))).toBe(
    'salt=c2FsdA==,stored_key=WbMIQ1BrcAOag9NZOAK0BGvmtygidb73jjtsst0QC2Y=,server_key=PctpJPmpKc9K7y8SD+fype0zyMF8C8n8NKuL1OTx0U0=,iterations=4096',
  )
  const alter = async (deletions: { name: string; mechanism: number }[], upsertions: (typeof upsertion)[]) =>
    (await ask(AlterUserScramCredentials, 0, { deletions, upsertions })).results.map(
      ({ user, errorCode }) => `${user} ${nameOf(errorCode)}`,
    )
  const described = async (users: string[] | null) =>
    (await ask(DescribeUserScramCredentials, 0, { users: users?.map((name) => ({ name })) ?? null })).results.map(
      ({ user, errorCode, credentialInfos }) => ({ user, error: nameOf(errorCode), credentialInfos }),
    )
  await stored([['users', 'bob%2A', { producer_byte_rate: '9' }]])
  expect(await described(null)).toEqual([])
  expect(await described(['bob*'])).toMatchObject([{ error: 'RESOURCE_NOT_FOUND' }])
  expect(await alter([], [upsertion])).toEqual(['bob* NONE'])
  expect(await described(null)).toEqual([{ user: 'bob*', error: 'NONE', credentialInfos: [{ mechanism: 1, iterations: 4096 }] }])
  expect(await described(['bob*', 'bob*'])).toMatchObject([{ error: 'DUPLICATE_RESOURCE' }])
  expect(
    await alter(
      [
        { name: 'bob*', mechanism: 2 },
        { name: 'eve', mechanism: 7 },
      ],
      [{ ...upsertion, name: 'al', iterations: 10 }],
    ),
  ).toEqual(['bob* RESOURCE_NOT_FOUND', 'eve UNSUPPORTED_SASL_MECHANISM', 'al UNACCEPTABLE_CREDENTIAL'])
  expect(await alter([{ name: 'bob*', mechanism: 1 }], [])).toEqual(['bob* NONE'])
  expect(await described(null)).toEqual([])
  const { entries } = await ask(DescribeClientQuotas, 1, {
    components: [{ entityType: 'user', matchType: 0, match: 'bob*' }],
    strict: true,
  })
  expect(entries![0].values).toEqual([{ key: 'producer_byte_rate', value: 9 }])
})
