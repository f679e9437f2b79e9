/** Unknown keys in the configuration of a secured broker. */
import { expect, test } from 'vitest'
import { parseBrokerConfig } from '../../../src/kafka/config/broker-settings.ts'
import { noticeLines } from '../../../src/kafka/config/notices.ts'
import { parseProperties } from '../../../src/text/properties.ts'

const plain = 'zookeeper.connect=localhost:2181\n'
const secured = `${plain}listeners=SSL://:9093,OUT://:9094
listener.security.protocol.map=SSL:SSL,OUT:SASL_SSL
security.inter.broker.protocol=SSL
sasl.enabled.mechanisms=PLAIN
authorizer.class.name=kafka.security.authorizer.AclAuthorizer
zookeeper.ssl.client.enable=true
`
const parsed = (text: string) => parseBrokerConfig(parseProperties(text, 'f'))

test.each([
  'ssl.keystore.filename',
  'ssl.keystore.credentials',
  'ssl.key.credentials',
  'ssl.truststore.filename',
  'ssl.truststore.credentials',
  'ssl.ca.location',
  'ssl.key.location',
  'ssl.keystore.typ',
  'security.protocol',
  'sasl.mechanism',
  'sasl.mechanisms',
  'sasl.username',
  'sasl.kerberos.service.nam',
  'sasl.oauthbearer.header.urlencode',
  'listener.name.out.ssl.keystore.filename',
  'listener.name.out.sasl.mechanism',
  'listener.name.out.plain.sasl.username',
  'listener.name.out.security.protocol',
  'listener.name.OUT.ssl.keystore.location',
  'zookeeper.ssl.keystore.filename',
  'zookeeper.sasl.enabled',
  'authorizer.zookeeper.session.timeout.ms',
  'confluent.metrics.reporter.ssl.truststore.location',
  'producer.ssl.keystore.location',
  'super.user',
  'constructor',
])('%s is accepted with a warning that does not show its value', (key) => {
  const { settings, refusals, notices } = parsed(`${secured}${key}=hush`)
  expect(refusals).toEqual([])
  expect(noticeLines(notices)).toEqual([{ level: 'warn', text: expect.stringContaining(`f:8: ${key} has no effect: `) }])
  expect(notices[0].text).not.toContain('hush')
  expect(settings!.checkDynamic('broker', [[key, 'hush']])).toEqual([])
})

test.each([
  ['ssl.client.auht=required', 'ssl.client.auth'],
  ['ssl.clientAuth=need', 'ssl.client.auth'],
  ['SSL_CLIENT_AUTH=required', 'ssl.client.auth'],
  ['ssl.client.authentication=required', 'ssl.client.auth'],
  ['sssl.client.auth=required', 'ssl.client.auth'],
  ['listener.name.out.ssl.client.auht=required', 'ssl.client.auth'],
  ['listeners.name.out.ssl.client.auth=required', 'ssl.client.auth'],
  ['listener.out.ssl.client.auth=required', 'ssl.client.auth'],
  ['listener.name.ssl.client.auth=required', 'ssl.client.auth'],
  ['listener.name.OUT.ssl.client.auth=required', 'listener.name.out.ssl.client.auth'],
  ['listener.name.out.plain.sasl.jass.config=hush', 'sasl.jaas.config'],
  ['ssl.truststore.locaton=/x', 'ssl.truststore.location'],
  ['ssl.enabled.protocol=TLSv1.3', 'ssl.enabled.protocols'],
  ['sasl.oauthbearer.expected.isuer=x', 'sasl.oauthbearer.expected.issuer'],
  ['zookeeper.ssl.trustStore.location=/x', 'zookeeper.ssl.truststore.location'],
])('%s is refused on a secured broker, and accepted where it would protect nothing', (line, meant) => {
  const { refusals } = parsed(secured + line)
  expect(refusals.map(({ message }) => message)).toEqual([expect.stringContaining(`did you mean ${meant}?`)])
  expect(refusals[0].message).not.toContain('hush')
  expect(parsed(plain + line).refusals).toEqual([])
})

test.each([
  ['authorizer.class.nam=kafka.security.authorizer.AclAuthorizer', 'authorizer.class.name'],
  ['authoriser.class.name=kafka.security.authorizer.AclAuthorizer', 'authorizer.class.name'],
  ['authorizer.class=kafka.security.authorizer.AclAuthorizer', 'authorizer.class.name'],
  ['zookeeper.set.acls=true', 'zookeeper.set.acl'],
  ['zookeeper.ssl.client.enabled=true', 'zookeeper.ssl.client.enable'],
  ['listener=SSL://:9093', 'listeners'],
  ['security.interbroker.protocol=SSL', 'security.inter.broker.protocol'],
])('%s would switch a protection on, and is refused on every broker', (line, meant) => {
  expect(parsed(plain + line).refusals.map(({ message }) => message)).toEqual([expect.stringContaining(`did you mean ${meant}?`)])
})

test('a near miss is refused as a dynamic entry, too', () => {
  const [refusal] = parsed(secured).settings!.checkDynamic('broker', [['listener.name.out.ssl.client.auht', 'required']])
  expect(refusal.message).toContain('did you mean ssl.client.auth?')
})

test('a near miss that only repeats the real key is accepted', () => {
  const refusalsOf = (lines: string): number => parsed(secured + lines).refusals.length
  expect(refusalsOf('ssl.client.auth=required\ntls.client.auth=required')).toBe(0)
  expect(refusalsOf('ssl.client.auth=none\ntls.client.auth=required')).toBe(1)
  expect(refusalsOf('ssl.client.auth=required\nlistener.name.out.ssl.client.auht=required')).toBe(1)
  expect(refusalsOf('listener=SSL://one:9093,OUT://one:9094')).toBe(0)
  expect(refusalsOf('listener=SSL://one:9093')).toBe(1)
})
