/** Config providers: Apache's and Ottla's brokers start with the same placeholders, and their tools read the same client file. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../../free-port.ts'
import { succeed, until } from '../process.ts'
import { describeWith, smallJava, where } from '../programs.ts'
import { disposeOf, program, startKafka, startZookeeper, type Server } from '../target.ts'

const apache = 'org.apache.kafka.common'
const module = `${apache}.security.plain.PlainLoginModule required`

describeWith(['apache'], 'brokers with placeholders in their settings', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ottla-interop-providers-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  const servers: Server[] = []
  const addresses: string[] = []
  disposeOf(() => servers.toReversed())
  const [secrets, clientFile] = [join(folder, 'secrets'), join(folder, 'client.properties')]
  const providers = {
    'config.providers': 'file,dir,env',
    'config.providers.file.class': `${apache}.config.provider.FileConfigProvider`,
    'config.providers.file.param.allowed.paths': folder,
    'config.providers.dir.class': `${apache}.config.provider.DirectoryConfigProvider`,
    'config.providers.env.class': `${apache}.config.provider.EnvVarConfigProvider`,
    'config.providers.env.param.allowlist.pattern': '(?i)path',
  }

  beforeAll(async () => {
    writeFileSync(secrets, 'pw=hush-hush\nms=86400001\n')
    writeFileSync(join(folder, 'password'), 'hush-hush')
    const login = `${module} username="app" password="\${dir:${folder}:password}";`
    const client = { ...providers, 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': 'PLAIN', 'sasl.jaas.config': login }
    writeFileSync(
      clientFile,
      Object.entries(client).reduce((text, [key, value]) => `${text}${key}=${value}\n`, ''),
    )
    servers.push(await startZookeeper({ maker: 'ottla' }))
    for (const [index, maker] of (['ottla', 'apache'] as const).entries()) {
      const [port, users] = [await freePort(), await freePort()]
      addresses.push(`127.0.0.1:${users}`)
      const config = {
        ...providers,
        'broker.id': index + 1,
        'broker.rack': '${env:PATH}',
        'zookeeper.session.timeout.ms': 30_000,
        'listeners': `PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${users}`,
        'sasl.enabled.mechanisms': 'PLAIN',
        'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${module} user_app="\${file:${secrets}:pw}";`,
        'ssl.keystore.filename': 'left by an image',
        'security.protocol': 'SASL_PLAINTEXT',
      }
      servers.push(await startKafka({ maker, zookeeper: servers[0].address, port, config }))
    }
  })

  test("both accept the provider's password, apply a stored placeholder, and describe it alike", async () => {
    const change = Object.entries({ ...providers, 'log.retention.ms': `\${file:${secrets}:ms}` }).map(([key, value]) => `${key}=[${value}]`)
    const to = (address: string): string[] => ['--bootstrap-server', address, '--command-config', clientFile, '--entity-type', 'brokers']
    const alter = [...to(addresses[0]), '--entity-default', '--alter', '--add-config', change.join()]
    await succeed('java', [...smallJava, '-cp', where('apache'), 'kafka.admin.ConfigCommand', ...alter])
    const described = (...entity: string[]): Promise<string[]> =>
      until('the broker has the stored placeholder', async () => {
        const { stdout } = await succeed(program('kafka-configs.sh'), [...to(addresses[1]), '--describe', ...entity])
        expect(stdout).not.toContain('hush')
        const lines = stdout.split('\n').filter((line) => /^ *(log\.retention\.ms|broker\.rack|listener\.name\S*)=/.test(line))
        return stdout.includes(':ms}') ? lines.sort() : undefined
      })
    const own = await described('--entity-name', '1', '--all')
    expect(own.join('\n')).toContain('log.retention.ms=86400001 ')
    expect(own.join('\n')).toContain(`broker.rack=${process.env['PATH']} `)
    expect(own).toEqual(await described('--entity-name', '2', '--all'))
  })
})
