/** What every implementation of `MetadataStores` must do. A broker sees its own writes at once, and those of another broker soon. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { Acl, AclResource } from '../../../src/kafka/metadata/acl-store.ts'
import { defaultEntity, isUser, sanitize, type ConfigOverrides } from '../../../src/kafka/metadata/config-store.ts'
import type { Endpoint, Registrar } from '../../../src/kafka/metadata/membership.ts'
import { TooLargeError } from '../../../src/kafka/metadata/store-errors.ts'
import type { MetadataStores } from '../../../src/kafka/metadata/stores.ts'
import type { TokenFacts } from '../../../src/kafka/metadata/token-store.ts'
import { assigned, type TopicAssignment } from '../../../src/kafka/metadata/topic-store.ts'

/** An empty cluster with an active controller. */
interface Cluster {
  /** The stores of one more broker. */
  open(): Promise<MetadataStores>
  stop(): Promise<void>
}
/** A registered broker that follows its stores, and what it has received from them. */
interface Broker extends MetadataStores {
  readonly registrar: Registrar
  readonly address: { port: number }
  readonly received: { configs: Map<string, ConfigOverrides>; acls: Map<string, unknown>; tokens: Map<string, TokenFacts> }
  leave(): Promise<void>
}

const soon = <T>(read: () => T | Promise<T>) => expect.poll(read, { timeout: 60_000, interval: 5 })
const endpointAt = (port: number): Endpoint => ({ listener: 'PLAINTEXT', host: '127.0.0.1', port, securityProtocol: 'PLAINTEXT' })
const partitionsOn = (...replicas: number[][]): TopicAssignment['partitions'] => new Map(replicas.map((ids, at) => [at, assigned(ids)]))
const keyOf = ({ type, pattern, name }: AclResource): string => `${type} ${pattern} ${name}`
const reads = (user: string): Acl => ({ principal: `User:${user}`, host: '*', operation: 'READ', permission: 'ALLOW' })

export function storesSuite(name: string, startCluster: () => Promise<Cluster>): void {
  let cluster: Cluster
  let one: Broker
  let two: Broker
  const running = new Set<Broker>()

  async function join(id: number, port = 9_000 + id): Promise<Broker> {
    const stores = await cluster.open()
    const address = { port }
    const registration = () => ({ id, endpoints: [endpointAt(address.port)], rack: `rack-${id}`, jmxPort: -1 })
    const registrar = stores.registrarOf({ directory: undefined, registration })
    const received: Broker['received'] = { configs: new Map(), acls: new Map(), tokens: new Map() }
    const leave = async (): Promise<void> => {
      running.delete(broker)
      for (const each of [stores.configs, stores.acls, stores.tokens, registrar]) await each.stop()
      await stores.close()
    }
    const broker: Broker = { ...stores, registrar, address, received, leave }
    running.add(broker)
    await stores.membership.clusterId()
    expect(registrar.epoch).toBe(-1n)
    expect(await registrar.start()).toBe(registrar.epoch)
    await stores.configs.follow(({ type, entity }, overrides) => void received.configs.set(`${type}/${entity}`, overrides))
    await stores.acls.follow((of, acls) => void (acls.length > 0 ? received.acls.set(keyOf(of), acls) : received.acls.delete(keyOf(of))))
    await stores.tokens.follow((token, facts) => void (facts ? received.tokens.set(token, facts) : received.tokens.delete(token)))
    return broker
  }

  describe(`the stores of ${name}`, () => {
    beforeEach(async () => {
      cluster = await startCluster()
      one = await join(1)
      two = await join(2)
    })
    afterEach(async () => {
      for (const broker of running) await broker.leave()
      await cluster.stop()
    })

    test('all brokers have one cluster id, and generated broker ids differ', async () => {
      expect(await one.membership.clusterId()).toMatch(/^[\w-]{22}$/)
      expect(await two.membership.clusterId()).toBe(await one.membership.clusterId())
      const ids = await Promise.all([one, two, one].map(({ membership }) => membership.generateBrokerId(1_000)))
      expect(new Set(ids).size).toBe(3)
      expect(Math.min(...ids)).toBeGreaterThan(1_000)
    })
    test('a registration shows its addresses until the broker leaves, and the next one has a higher epoch', async () => {
      const found = () => two.membership.broker(1)
      const { epoch } = one.registrar
      await soon(found).toMatchObject({ epoch, registration: { id: 1, rack: 'rack-1', endpoints: [endpointAt(9_001)] } })
      one.address.port = 9_011
      await one.registrar.update()
      await soon(found).toMatchObject({ registration: { endpoints: [endpointAt(9_011)] } })
      await one.leave()
      await soon(found).toBeUndefined()
      expect((await join(1)).registrar.epoch).toBeGreaterThan(epoch)
    })
    test('a second broker with the id of a registered one is refused', async () => {
      await expect(join(1, 9_099)).rejects.toThrow(/already registered/)
      await soon(() => two.membership.broker(1)).toMatchObject({ epoch: one.registrar.epoch })
    })

    test('a topic is stored once, with an id and its overrides', async () => {
      const partitions = partitionsOn([1, 2], [2, 1])
      expect(await one.topics.topic('t')).toBeUndefined()
      const ids = await Promise.all([one, two].map(({ topics }) => topics.addTopic('t', partitions, { 'retention.ms': '1' })))
      const given = ids.filter((id) => id !== undefined)
      expect(given).toEqual([expect.stringMatching(/^[\w-]{22}$/)])
      for (const { topics, configs } of [one, two]) {
        await soon(() => topics.topic('t')).toEqual({ topicId: given[0], partitions })
        expect(await topics.topicNames()).toEqual(['t'])
        expect(await configs.get('topics', 't')).toEqual({ 'retention.ms': '1' })
      }
    })
    test('partitions are added only to the assignment that the caller has read', async () => {
      await one.topics.addTopic('t', partitionsOn([1]), {})
      const before = (await one.topics.topic('t'))!
      const after = { ...before, partitions: partitionsOn([1], [2]) }
      expect(await one.topics.replaceTopicAssignment('t', before, after)).toBe(true)
      expect(await two.topics.replaceTopicAssignment('t', before, { ...before, partitions: partitionsOn([1], [1], [1]) })).toBe(false)
      await soon(() => two.topics.topic('t')).toEqual(after)
    })
    test('a deletion is requested once, and the topic is marked until it is gone', async () => {
      const { topics } = one
      await topics.addTopic('t', partitionsOn([1]), {})
      expect(await topics.isMarkedForDeletion('t')).toBe(false)
      expect(await topics.markForDeletion('t')).toBe(true)
      expect((await topics.isMarkedForDeletion('t')) || !(await topics.topic('t'))).toBe(true)
      expect(await topics.markForDeletion('t')).toBe(false)
    })
    test('too many replicas for one topic have a fault', () => {
      expect(one.topics.sizeFault(partitionsOn([1]))).toBeUndefined()
      const many = new Map(Array.from({ length: 100_000 }, (_, index) => [index, assigned([1, 2, 3])]))
      expect(one.topics.sizeFault(many)).toMatch(/100000 partitions/)
    })

    test('overrides are replaced as a whole, and every broker receives them', async () => {
      expect(await one.configs.get('brokers', defaultEntity)).toEqual({})
      const steps: ConfigOverrides[] = [{ 'log.retention.ms': '1', 'num.io.threads': '2' }, { 'log.retention.ms': '2' }, {}]
      for (const overrides of steps) {
        await one.configs.set('brokers', defaultEntity, overrides)
        expect(one.received.configs.get('brokers/<default>')).toEqual(overrides)
        await soon(() => two.received.configs.get('brokers/<default>')).toEqual(overrides)
        expect(await two.configs.get('brokers', defaultEntity)).toEqual(overrides)
      }
      await one.configs.rewrite('brokers', '1', { 'log.retention.ms': '3' })
      expect(await one.configs.get('brokers', '1')).toEqual({ 'log.retention.ms': '3' })
    })
    test('all configurations of a type include the client ids of users', async () => {
      const user = sanitize('CN=a/b *')
      const [first, second, third] = ['1', '2', '3'].map((rate) => ({ producer_byte_rate: rate }))
      await one.configs.set('users', user, first)
      await one.configs.set('users', `${user}/clients/c`, second)
      await one.configs.set('clients', 'c', third)
      expect(Object.fromEntries(await one.configs.all('users'))).toEqual({ [user]: first, [`${user}/clients/c`]: second })
      expect(Object.fromEntries(await one.configs.all('users', isUser))).toEqual({ [user]: first })
      expect(Object.fromEntries(await one.configs.all('clients'))).toEqual({ c: third })
      expect((await one.configs.all('ips')).size).toBe(0)
    })
    test('overrides that are too large are refused, and the old ones stay', async () => {
      await one.configs.set('brokers', '1', { 'log.retention.ms': '1' })
      await expect(one.configs.set('brokers', '1', { 'metric.reporters': 'x'.repeat(1 << 24) })).rejects.toBeInstanceOf(TooLargeError)
      expect(await one.configs.get('brokers', '1')).toEqual({ 'log.retention.ms': '1' })
    })

    test.each(['LITERAL', 'PREFIXED'] as const)('%s ACLs reach every broker, also a later one, until they are removed', async (pattern) => {
      const resource: AclResource = { type: 'TOPIC', pattern, name: 't' }
      expect(one.acls.nameFault('t')).toBeUndefined()
      await one.acls.change(resource, () => [reads('a')])
      const expected = new Map([[keyOf(resource), [reads('a')]]])
      expect(one.received.acls).toEqual(expected)
      await soon(() => two.received.acls).toEqual(expected)
      const three = await join(3)
      expect(three.received.acls).toEqual(expected)
      await three.acls.change(resource, () => [])
      expect(three.received.acls.size).toBe(0)
      await soon(() => one.received.acls.size + two.received.acls.size).toBe(0)
    })
    test('no ACL is lost when brokers change one resource at the same time', async () => {
      const resource: AclResource = { type: 'GROUP', pattern: 'LITERAL', name: 'g' }
      const wanted = ['a', 'b', 'c', 'd'].map(reads)
      await Promise.all(wanted.map((acl, index) => [one, two][index % 2].acls.change(resource, (acls) => [...acls, acl])))
      for (const { received } of [one, two]) await soon(() => new Set(received.acls.get(keyOf(resource)) as Acl[])).toEqual(new Set(wanted))
    })

    test('a token reaches every broker, also a later one, until it is removed', async () => {
      const token = { id: 'id-1', owner: 'User:a', requester: 'User:b', renewers: ['User:c d'], issuedAt: 1, expiresAt: 2, endsAt: 9 }
      for (const facts of [token, { ...token, expiresAt: 5 }]) {
        await one.tokens.set(facts)
        expect(one.received.tokens.get(token.id)).toEqual(facts)
        await soon(() => two.received.tokens.get(token.id)).toEqual(facts)
      }
      const three = await join(3)
      expect([...three.received.tokens.values()]).toEqual([{ ...token, expiresAt: 5 }])
      await three.tokens.remove(token.id)
      expect(three.received.tokens.size).toBe(0)
      await soon(() => one.received.tokens.size + two.received.tokens.size).toBe(0)
    })

    test('blocks of producer ids never overlap', async () => {
      const blocks = await Promise.all([1, 2, 1, 2].map((id) => [one, two][id - 1].producerIds.takeProducerIds(id)))
      let end = 0
      for (const { start, length } of blocks.toSorted((a, b) => a.start - b.start)) {
        expect(start).toBeGreaterThanOrEqual(end)
        expect(length).toBeGreaterThan(0)
        end = start + length
      }
    })
  })
}
