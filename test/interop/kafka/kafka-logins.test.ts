/**
 * Logins and TLS: Ottla's and Apache's broker log in to each other with SCRAM over TLS; Apache's tools, kcat, Kafka 4's Java client,
 * franz-go and Ottla's own tools as clients.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { run, succeed, until } from '../process.ts'
import { describeWith, go, java as javaClient, smallJava, where } from '../programs.ts'
import { disposeOf, program, startKafka, startZookeeper, type Server } from '../target.ts'

const modules = 'org.apache.kafka.common.security'
const mechanisms = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const
type Mechanism = (typeof mechanisms)[number]

const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
const stores = (name: 'server' | 'client') => ({
  'ssl.keystore.location': store(`${name}.p12`),
  'ssl.keystore.password': 'hush-hush',
  'ssl.truststore.location': store('trust.jks'),
  'ssl.truststore.password': 'hush-hush',
})

describeWith(['apache', 'kcat', 'kafka4', 'go'], 'a cluster whose clients and brokers log in', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-logins-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  let zookeeper: Server | undefined
  const brokers: Server[] = []
  const addresses: string[] = []
  const certifiedAddresses: string[] = []
  disposeOf(() => [...brokers, zookeeper])

  beforeAll(async () => {
    zookeeper = await startZookeeper({ maker: 'ottla' })
    const scram = 'SCRAM-SHA-512=[password=between brokers],SCRAM-SHA-256=[iterations=8192,password=between brokers]'
    const first = await succeed(program('kafka-configs.sh'), [
      '--zookeeper',
      zookeeper.address,
      '--alter',
      '--add-config',
      scram,
      '--entity-type',
      'users',
      '--entity-name',
      'broker',
    ])
    expect(first.stdout).toBe("Completed updating config for entity: user-principal 'broker'.\n")
    // Apache's tool encrypts the password of the certificate of Ottla's broker, and the other way round.
    const storePassword = 'listener.name.certified.ssl.keystore.password=hush-hush,password.encoder.secret=shared'
    const args = ['--zookeeper', zookeeper.address, '--alter', '--entity-type', 'brokers', '--add-config', storePassword, '--entity-name']
    await java('kafka.admin.ConfigCommand', ...args, '1')
    await succeed(program('kafka-configs.sh'), [...args, '2'])
    for (const [index, maker] of (['ottla', 'apache'] as const).entries()) {
      const [port, inside, between, certified] = [await freePort(), await freePort(), await freePort(), await freePort()]
      addresses.push(`127.0.0.1:${inside}`)
      certifiedAddresses.push(`127.0.0.1:${certified}`)
      brokers.push(
        await startKafka({
          maker,
          zookeeper: zookeeper.address,
          port,
          config: {
            'broker.id': index + 1,
            // No broker is killed here, and a slow machine can pause for longer than the 6 s that are usual in tests.
            'zookeeper.session.timeout.ms': 30_000,
            'listeners': `PLAINTEXT://127.0.0.1:${port},INSIDE://127.0.0.1:${inside},BETWEEN://127.0.0.1:${between},CERTIFIED://127.0.0.1:${certified}`,
            'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,INSIDE:SASL_PLAINTEXT,BETWEEN:SASL_SSL,CERTIFIED:SSL',
            'inter.broker.listener.name': 'BETWEEN',
            ...stores('server'),
            'listener.name.certified.ssl.client.auth': 'required',
            'listener.name.certified.ssl.keystore.password': 'wrong',
            'password.encoder.secret': 'shared',
            'listener.name.between.sasl.enabled.mechanisms': 'SCRAM-SHA-512',
            'sasl.enabled.mechanisms': mechanisms.join(),
            'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
            'listener.name.inside.plain.sasl.jaas.config': `${modules}.plain.PlainLoginModule required user_alice="in the file";`,
            'listener.name.inside.scram-sha-256.sasl.jaas.config': `${modules}.scram.ScramLoginModule required;`,
            'listener.name.inside.scram-sha-512.sasl.jaas.config': `${modules}.scram.ScramLoginModule required;`,
            'listener.name.between.scram-sha-512.sasl.jaas.config': `${modules}.scram.ScramLoginModule required username="broker" password="between brokers";`,
            'min.insync.replicas': 2,
            'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
            'super.users': 'User:broker;User:alice',
            'allow.everyone.if.no.acl.found': true,
            'delegation.token.secret.key': 'shared by the brokers',
          },
        }),
      )
    }
  })

  const settingsFor = (mechanism: Mechanism, username: string, password: string): string => {
    const file = join(folder, `${mechanism}-${username}-${password.length}.properties`)
    const module = mechanism === 'PLAIN' ? 'plain.PlainLoginModule' : 'scram.ScramLoginModule'
    writeFileSync(
      file,
      `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=${mechanism}\nsasl.jaas.config=${modules}.${module} required \\\n  username="${username}" \\\n  password="${password}";\n`,
    )
    return file
  }
  const java = (className: string, ...args: string[]) => succeed('java', [...smallJava, '-cp', where('apache'), className, ...args])
  const logins: [Mechanism, string, string][] = [
    ['PLAIN', 'alice', 'in the file'],
    ['SCRAM-SHA-256', 'bob', 'in ZooKeeper'],
    ['SCRAM-SHA-512', 'bob', 'in ZooKeeper'],
  ]

  test("Apache's tool sets passwords that both brokers accept", async () => {
    await java(
      'kafka.admin.ConfigCommand',
      '--bootstrap-server',
      addresses[0],
      '--command-config',
      settingsFor('PLAIN', 'alice', 'in the file'),
      '--alter',
      '--add-config',
      'SCRAM-SHA-256=[password=in ZooKeeper],SCRAM-SHA-512=[password=in ZooKeeper]',
      '--entity-type',
      'users',
      '--entity-name',
      'bob',
    )
    for (const [mechanism, username, password] of logins) {
      for (const address of addresses) {
        const kcat = (word: string) =>
          run(where('kcat'), [
            '-b',
            address,
            '-L',
            '-m',
            '3',
            '-X',
            'security.protocol=SASL_PLAINTEXT',
            '-X',
            `sasl.mechanisms=${mechanism}`,
            '-X',
            `sasl.username=${username}`,
            '-X',
            `sasl.password=${word}`,
          ])
        await until(`${address} knows ${username} by ${mechanism}`, async () => (await kcat(password)).stdout.includes('2 brokers:'))
        const refused = await kcat('wrong')
        expect(refused.code).not.toBe(0)
        expect(refused.stderr).toMatch(/SASL authentication error: Authentication failed/)
      }
    }
  })

  test('both brokers hold all records, written and read with each mechanism by Apache’s and Ottla’s tools', async () => {
    const config = (login: [Mechanism, string, string]): string => settingsFor(...login)
    await java(
      'org.apache.kafka.tools.TopicCommand',
      '--bootstrap-server',
      addresses[0],
      '--command-config',
      config(logins[0]),
      '--create',
      '--topic',
      'both',
      '--replica-assignment',
      '1:2,2:1',
    )
    const sent: string[] = []
    for (const [index, login] of logins.entries()) {
      const lines = Array.from({ length: 10 }, (_, at) => `${login[0]} ${at}`)
      sent.push(...lines)
      const args = ['--bootstrap-server', addresses[index % 2], '--topic', 'both', '--producer.config', config(login)]
      const input = lines.map((line) => `${line}\n`).join('')
      if (index === 1) await succeed('java', [...smallJava, '-cp', where('apache'), 'kafka.tools.ConsoleProducer', ...args], { input })
      else await succeed(program('kafka-console-producer.sh'), args, { input })
    }
    for (const login of logins) {
      const args = ['--bootstrap-server', addresses[1], '--topic', 'both', '--from-beginning', '--max-messages', String(sent.length)]
      const { stdout } = await succeed(program('kafka-console-consumer.sh'), [...args, '--consumer.config', config(login)])
      expect(stdout.trim().split('\n').toSorted()).toEqual(sent.toSorted())
    }
    const { stdout } = await java(
      'org.apache.kafka.tools.consumer.ConsoleConsumer',
      '--bootstrap-server',
      addresses[0],
      '--topic',
      'both',
      '--from-beginning',
      '--max-messages',
      String(sent.length),
      '--consumer.config',
      config(logins[2]),
    )
    expect(stdout.trim().split('\n').toSorted()).toEqual(sent.toSorted())
    await until(
      'both replicas are in sync',
      async () =>
        (
          await succeed(program('kafka-topics.sh'), [
            '--bootstrap-server',
            addresses[0],
            '--command-config',
            config(logins[1]),
            '--describe',
            '--topic',
            'both',
          ])
        ).stdout.match(/Isr: (1,2|2,1)/g)?.length === 2,
    )
  })

  test('both brokers serve a client with a certificate and refuse one without', async () => {
    const file = join(folder, 'certified.properties')
    const lines = Object.entries({ 'security.protocol': 'SSL', ...stores('client') }).map(([key, value]) => `${key}=${value}\n`)
    writeFileSync(file, lines.join(''))
    for (const address of certifiedAddresses) {
      const args = ['--bootstrap-server', address, '--command-config', file, '--list']
      expect((await java('org.apache.kafka.tools.TopicCommand', ...args)).stdout).toContain('both')
      expect((await succeed(program('kafka-topics.sh'), args)).stdout).toContain('both')
      const kcat = (...more: string[]) =>
        run(where('kcat'), [
          '-b',
          address,
          '-L',
          '-m',
          '3',
          '-X',
          'security.protocol=ssl',
          '-X',
          `ssl.ca.location=${store('ca.pem')}`,
          ...more,
        ])
      const certificate = ['-X', `ssl.keystore.location=${store('client.p12')}`, '-X', 'ssl.keystore.password=hush-hush']
      expect((await kcat(...certificate)).stdout).toContain('2 brokers:')
      expect((await kcat()).code).not.toBe(0)
    }
  })

  test('Apache’s and Ottla’s brokers share the ACLs that the tools of both set', async () => {
    const root = settingsFor('PLAIN', 'alice', 'in the file')
    const argsFor = (address: string): string[] => ['--bootstrap-server', address, '--command-config', root]
    const own = async (address: string, ...args: string[]) =>
      (await succeed(program('kafka-acls.sh'), [...argsFor(address), ...args])).stdout
    const apache = async (address: string, ...args: string[]) => (await java('kafka.admin.AclCommand', ...argsFor(address), ...args)).stdout
    const sorted = (text: string): string[] =>
      text
        .split('\n')
        .map((line) => line.trim())
        .toSorted()
    const [ottla, other] = addresses
    const bob = ['--command-config', settingsFor('SCRAM-SHA-256', 'bob', 'in ZooKeeper')]
    const topicsOfBob = async (address: string) =>
      (await succeed(program('kafka-topics.sh'), ['--bootstrap-server', address, ...bob, '--list'])).stdout.split('\n')
    for (const address of addresses) expect(await topicsOfBob(address)).toContain('both')

    const secret = ['--topic', 'bo', '--resource-pattern-type', 'prefixed']
    await own(other, '--add', '--consumer', '--topic', 'orders', '--group', 'readers', '--allow-principal', 'User:bob')
    await apache(ottla, '--add', ...secret, '--deny-principal', 'User:bob', '--deny-host', '127.0.0.1')
    for (const address of addresses)
      await until(`${address} hides the topic from bob`, async () => !(await topicsOfBob(address)).includes('both'))
    const listed = await own(ottla, '--list')
    expect(listed.match(/principal=User:bob/g)).toHaveLength(4)
    expect(sorted(await apache(other, '--list'))).toEqual(sorted(listed))
    expect(sorted(await apache(ottla, '--list'))).toEqual(sorted(listed))

    await own(other, '--remove', '--force', ...secret)
    for (const address of addresses)
      await until(`${address} shows the topic again`, async () => (await topicsOfBob(address)).includes('both'))
    expect(await own(ottla, '--list', '--topic', 'orders')).toContain('operation=READ, permissionType=ALLOW')
  })

  test("a delegation token from Apache's or Ottla's broker and tool works at both brokers, with the tools of both", async () => {
    const alice = settingsFor('PLAIN', 'alice', 'in the file')
    const commands = [
      (...args: string[]) => java('org.apache.kafka.tools.DelegationTokenCommand', ...args),
      (...args: string[]) => succeed(program('kafka-delegation-tokens.sh'), args),
    ]
    const wish = ['--command-config', alice, '--create', '--max-life-time-period', '-1', '--renewer-principal', 'User:b c']
    for (const [index, address] of addresses.toReversed().entries()) {
      const { stdout } = await commands[index]('--bootstrap-server', address, ...wish)
      const [, id, hmac] = /^(\S{22}) (\S{86}==) User:alice/m.exec(stdout)!
      const token = join(folder, `token-${index}.properties`)
      const module = `${modules}.scram.ScramLoginModule required username="${id}" password="${hmac}" tokenauth="true";`
      writeFileSync(token, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${module}\n`)
      for (const at of addresses) {
        const args = ['--bootstrap-server', at, '--command-config', token, '--list']
        expect((await succeed(program('kafka-topics.sh'), args)).stdout).toContain('both')
        if (at !== address) expect((await java('org.apache.kafka.tools.TopicCommand', ...args)).stdout).toContain('both')
        expect(await go('franz', 'token', at, '', id, hmac)).toBe(2)
      }
      expect(await javaClient('kafka4', 'KafkaClient', 'login', addresses[0], '', module)).toBe(2)
      const other = ['--bootstrap-server', addresses[index], '--command-config', alice]
      await commands[1 - index](...other, '--expire', '--hmac', hmac, '--expiry-time-period', '-1')
      const refused = ['--bootstrap-server', addresses[index], '--command-config', token, '--list']
      expect((await run(program('kafka-topics.sh'), refused)).code).toBe(1)
    }
  })

  test('a wrong password ends a tool at once; the error has the reason and not the password', async () => {
    const refused = await run(program('kafka-topics.sh'), [
      '--bootstrap-server',
      addresses[0],
      '--command-config',
      settingsFor('PLAIN', 'alice', 'wrong'),
      '--list',
    ])
    expect(refused.code).not.toBe(0)
    expect(refused.stdout + refused.stderr).toContain('Authentication failed: Invalid username or password')
    expect(brokers[0].log()).not.toMatch(/in the file|between brokers|in ZooKeeper/)
  })
})

describeWith(['apache', 'kcat'], 'the files of ottla up --secure', () => {
  test("serve Apache's tools and librdkafka", async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-secure-'))
    const child = spawn(program('ottla'), ['up', '--secure', '--no-console', '--kafka-port', '0', '--zookeeper-port', '0'], { cwd: folder })
    try {
      let said = ''
      child.stdout.on('data', (chunk: Buffer) => (said += chunk.toString()))
      await until('the broker is ready', async () => said.includes('Ctrl-C'))
      const address = /Kafka +(\S+)/.exec(said)![1]
      const settings = join(folder, 'data/security/client.properties')
      const args = ['--bootstrap-server', address, '--command-config', settings, '--create', '--topic', 'secured']
      await succeed('java', [...smallJava, '-cp', where('apache'), 'org.apache.kafka.tools.TopicCommand', ...args])
      const password = /password="(.*)"/.exec(readFileSync(settings, 'utf8'))![1]
      const login = Object.entries({
        'security.protocol': 'sasl_ssl',
        'sasl.mechanisms': 'PLAIN',
        'sasl.username': 'admin',
        'sasl.password': password,
        'ssl.ca.location': join(folder, 'data/security/ca.pem'),
      }).flatMap(([key, value]) => ['-X', `${key}=${value}`])
      expect((await succeed(where('kcat'), ['-b', address, '-L', ...login])).stdout).toContain('topic "secured"')
    } finally {
      const ended = new Promise((done) => child.once('exit', done))
      child.kill('SIGTERM')
      await ended
      rmSync(folder, { recursive: true, force: true })
    }
  })
})
