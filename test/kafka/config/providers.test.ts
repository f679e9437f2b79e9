/** Config providers: placeholders in server.properties, in dynamic entries and in the settings of tools. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { kafkaConfigs } from '../../../src/cli/kafka/kafka-configs.ts'
import { kafkaTopics } from '../../../src/cli/kafka/kafka-topics.ts'
import { nodeSources } from '../../../src/host/node.ts'
import { parseBrokerConfig, type BrokerSettings } from '../../../src/kafka/config/broker-settings.ts'
import { placeholdersIn } from '../../../src/kafka/config/placeholders.ts'
import { Ottla } from '../../../src/ottla.ts'
import { parseLoginFile } from '../../../src/security/jaas.ts'
import { parseProperties } from '../../../src/text/properties.ts'
import { runTool } from '../../cli/tool-run.ts'

const folder = mkdtempSync(join(tmpdir(), 'ottla-providers-'))
afterAll(() => rmSync(folder, { recursive: true }))
function written(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}
mkdirSync(join(folder, 'open'))
const secrets = written('secrets.properties', 'pw=hush # $& ${env:RACK}\r\ncount=7\r\na\\:b=colon\r\nplaceholder=x')
written('open/rack', '\ufeffwest\r\n')

const apache = 'org.apache.kafka.common.config.provider'
const declared = `config.providers=file, dir,env,vault
config.providers.file.class=${apache}.FileConfigProvider
config.providers.dir.class=${apache}.DirectoryConfigProvider
config.providers.env.class=${apache}.EnvVarConfigProvider
config.providers.vault.class=a.Vault
`
const asObject = (text: string): Record<string, string> => Object.fromEntries(parseProperties(text).map(({ key, value }) => [key, value]))
const entriesOf = (text: string) => parseProperties(`zookeeper.connect=localhost:2181\n${text}`, 'f')
const parsed = (text: string, more = {}) =>
  parseBrokerConfig(entriesOf(text), { ...nodeSources(), environment: { RACK: 'east', EMPTY: '', ...more } })
const messages = (text: string): string => parsed(text).refusals.reduce((all, { message }) => `${all}${message}\n`, '')

test("placeholders are found as by Apache's pattern", () => {
  const pattern = /\$\{([^}]*?):(?:([^}]*?):)?([^}]*?)\}/g
  fc.assert(
    fc.property(fc.array(fc.constantFrom('${', '$', '{', '}', ':', 'a', 'b'), { maxLength: 20, size: 'max' }), (parts) => {
      const text = parts.join('')
      expect(placeholdersIn(text)).toEqual(
        [...text.matchAll(pattern)].map(({ index, 0: all, 1: provider, 2: path = '', 3: name }) => {
          return { start: index, end: index + all.length, provider, path, name }
        }),
      )
    }),
    { numRuns: 2000 },
  )
})

test.each([
  ['${env:RACK}', 'east'],
  ['${env::RACK}-${env:EMPTY}-${env:RACK}', 'east--east'],
  [`\${file:${secrets}:pw}`, 'hush # $& ${env:RACK}'],
  [`\${file:${secrets}:a:b}`, 'colon'],
  [`a-\${dir:${folder}/open:rack}-b`, 'a-west-b'],
  ['${name}', '${name}'],
])('%s is %s', (value, wanted) => {
  const { settings, refusals, notices } = parsed(`${declared}broker.rack=${value}`)
  expect([refusals, notices]).toEqual([[], []])
  expect(settings!.values['broker.rack']).toBe(wanted)
})

test.each([
  ['${other:x}', '', 'no provider has this name'],
  ['${vault:a:b}', '', 'the class a.Vault of the JVM cannot work here'],
  ['${env:NONE}', '', 'the environment has no variable NONE'],
  ['${env:toString}', '', 'the environment has no variable toString'],
  ['${env:a:RACK}', '', 'the environment has no paths'],
  ['${env:RACK}', 'env.param.allowlist.pattern=RAC|ACK', 'does not match'],
  ['${file:pw}', '', 'a path is missing'],
  [`\${file:${secrets}:none}`, '', 'has no key none'],
  [`\${file:${folder}/none:pw}`, '', 'there is no file'],
  [`\${file:${folder}:pw}`, '', 'is not a regular file'],
  [`\${file:${secrets}:pw}`, `file.param.allowed.paths=${folder}/open`, "outside the provider's allowed.paths"],
  [`\${file:${folder}/open/../secrets.properties:pw}`, `file.param.allowed.paths=${folder}/open`, 'outside'],
  [`\${dir:${folder}/opened:rack}`, `dir.param.allowed.paths=${folder}/open`, 'outside'],
  [`\${dir:${folder}/open:../secrets.properties}`, `dir.param.allowed.paths=${folder}/open`, 'is not the name of a file'],
  ['${SECRET}', '', 'it names no provider'],
])('%s with %j never becomes a password', (value, limit, reason) => {
  const text = messages(`delegation.token.secret.key=${value}\n${declared}${limit && `config.providers.${limit}`}`)
  expect(text).toContain(`f:2: delegation.token.secret.key has the placeholder ${value}, which is not resolved: `)
  expect(text).toContain(reason)
})

test('limits that allow a placeholder let it through, and invalid or misspelled ones are refused', () => {
  const limits = `config.providers.dir.param.allowed.paths=${secrets},${folder}/open\nconfig.providers.env.param.allowlist.pattern=^RA.*\n`
  expect(parsed(`${declared}${limits}broker.rack=\${dir:${folder}/open:rack}\${env:RACK}`).settings!.values['broker.rack']).toBe('westeast')
  expect(messages(`${declared}config.providers.file.param.allowed.paths=here`)).toContain('Path here is not absolute')
  expect(messages(`${declared}config.providers.file.param.allowed.paths=${folder}/none`)).toContain('does not exist')
  expect(messages(`${declared}config.providers.env.param.allowlist.pattern=(`)).toContain('Invalid value ( for configuration')
  expect(messages(`${declared}config.providers.file.allowed.paths=/`)).toContain('did you mean config.providers.file.param.allowed.paths?')
})

test('a refusal shows the placeholder and not its value', () => {
  expect(messages(`${declared}num.partitions=\${file:${secrets}:pw}`)).toContain(`Invalid value \${file:${secrets}:pw} for configuration`)
})

test('an unresolved placeholder in a key without effect does not stop the broker, and is not kept', () => {
  const { settings } = parsed('listener.name.a.plain.sasl.jaas.config=${file:x:y}\nconfluent.license=${securepass:x:y}')
  expect(settings!.loginOf('a', 'PLAIN').text).toBeNull()
})

test('a folder that has a placeholder in its name stays in use', () => {
  const dirs = `${folder}/\${env:RACK}`
  expect(parsed(`${declared}log.dirs=${dirs}`).settings!.values['log.dirs']).toBe(`${folder}/east`)
  mkdirSync(dirs)
  expect(parsed(`${declared}log.dirs=${dirs}`).settings!.values['log.dirs']).toBe(dirs)
})

test("another machine's placeholders need a provider, and are not read here", () => {
  const keys = (text: string): string[] => parseBrokerConfig(entriesOf(text)).refusals.map(({ key }) => key)
  expect(keys(`${declared}listeners=\${env:THERE}\ninter.broker.listener.name=A\nnum.partitions=\${file:/there:count}`)).toEqual([])
  expect(keys(`${declared}delegation.token.secret.key=\${file:/there:pw}\nlog.roll.ms=0`)).toEqual(['log.roll.ms'])
  expect(keys('delegation.token.secret.key=${file:/there:pw}')).toEqual(['delegation.token.secret.key'])
})

test('a placeholder in a JAAS file is refused', () => {
  expect(() => parseLoginFile('KafkaServer { a.B required user_app="${file:x:pw}"; };')).toThrow(
    /user_app in the section KafkaServer has a/,
  )
  expect(() => parseLoginFile('Client { a.B required password="${PASSWORD}"; };')).toThrow(/has a placeholder/)
})

const dynamic = (text: string) => Object.entries(asObject(text))
const refused = (settings: BrokerSettings, text: string): string => settings.checkDynamic('broker', dynamic(text))[0]?.message ?? ''
const count = `\${file:${secrets}:count}`

test('dynamic entries use the providers of server.properties; defaults and synonyms show the placeholder', () => {
  const settings = parsed(declared).settings!
  expect(settings.setDynamic('clusterDefault', [['log.retention.ms', count]])).toEqual([])
  expect(settings.values['log.retention.ms']).toBe(7)
  expect(settings.describeBroker(['log.retention.ms'])[0]).toMatchObject({ value: '7', synonyms: [{ value: count }, {}] })
  expect(settings.describeClusterDefault()).toMatchObject([{ value: count }])
  const key = 'listener.name.a.plain.sasl.jaas.config'
  expect(settings.setDynamic('broker', [[key, `\${file:${secrets}:pw}`]])).toEqual([])
  expect(settings.loginOf('a', 'PLAIN').text).toContain('hush')
  expect(JSON.stringify(settings.describeBroker())).not.toContain('hush')
  expect(settings.setDynamic('broker', [[key, `\${file:${secrets}:none}`]])).toHaveLength(1)
  expect(settings.loginOf('a', 'PLAIN').text).toBeNull()
})

test('a client can declare providers, and cannot read files with them', () => {
  const open = parsed('').settings!
  expect(refused(open, `log.retention.ms=${count}`)).toContain('no provider has this name')
  expect(refused(open, `${declared}log.retention.ms=${count}`)).toBe('')
  expect(refused(open, `${declared}log.retention.ms=\${file:${secrets}:pw}`)).toMatch(/^Invalid value \$\{file:[^}]*\} for/)
  expect(refused(open, `${declared}listener.name.a.ssl.cipher.suites=${count}`)).toContain('declare file in server.properties')
  const limited = parsed(`${declared}config.providers.file.param.allowed.paths=${folder}/open`).settings!
  expect(refused(limited, `${declared}log.retention.ms=${count}`)).toContain('outside')
  const closed = parsed('', { KAFKA_OPTS: '-Dorg.apache.kafka.automatic.config.providers=none' }).settings!
  expect(refused(closed, `${declared}log.retention.ms=${count}`)).toContain('FileConfigProvider is not allowed')
})

test('the password of a provider logs in at a broker, and the text of its placeholder does not', async () => {
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
  const password = `\${file:${secrets}:pw}`
  const ottla = await Ottla.start({
    protocol: 'SASL_PLAINTEXT',
    broker: asObject(`${declared}security.inter.broker.protocol=SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.sasl_plaintext.plain.sasl.jaas.config=${module} username="app" password="${password}" user_app="${password}";`),
  })
  const as = (text: string, providers = declared): string[] => {
    const login = `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${module} username="app" password="${text}";`
    return ['--bootstrap-server', ottla.bootstrapServers, '--command-config', written('client.properties', providers + login)]
  }
  try {
    expect(await runTool(kafkaTopics, [...as(password), '--list'])).toMatchObject({ code: 0, err: '' })
    written('literal', password)
    const literal = await runTool(kafkaTopics, [...as(`\${dir:${folder}:literal}`), '--list'])
    expect(literal.out + literal.err).toMatch(/Invalid username or password/)
    const undeclared = await runTool(kafkaTopics, [...as(password, ''), '--list'])
    expect(undeclared.out + undeclared.err).toContain('client.properties:3: sasl.jaas.config has the placeholder')

    const change = ['--alter', '--broker-defaults', '--add-config', `log.retention.ms=${count}`]
    expect(await runTool(kafkaConfigs, [...as(password), ...change])).toMatchObject({ code: 0, err: '' })
    const { settings, stores } = ottla.broker.services
    expect(settings.values['log.retention.ms']).toBe(7)
    expect(await stores.configs.get('brokers', '<default>')).toEqual({ 'log.retention.ms': count })
  } finally {
    await ottla.stop()
  }
})
