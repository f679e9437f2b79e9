/** Passwords among the dynamic settings of a broker: changed while it runs, before it starts, and with a new secret. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { kafkaConfigs } from '../../../src/cli/kafka/kafka-configs.ts'
import { Ottla } from '../../../src/ottla.ts'
import { zooKeeperConfig } from '../../../src/zookeeper/server/config.ts'
import { ZooKeeperServer } from '../../../src/zookeeper/server/server.ts'
import { runTool } from '../../cli/tool-run.ts'
import { testHost } from '../../zookeeper/client/service.ts'

const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
let folder: string
let zookeeper: ZooKeeperServer
let at: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ottla-passwords-'))
  const config = { 'dataDir': join(folder, 'zookeeper'), 'clientPort': 0, 'clientPortAddress': '127.0.0.1', 'admin.enableServer': false }
  zookeeper = await ZooKeeperServer.start(testHost, zooKeeperConfig(config))
  at = `127.0.0.1:${zookeeper.port}/kafka`
})
afterAll(async () => {
  await zookeeper.stop()
  await rm(folder, { recursive: true })
})

const start = (settings: Record<string, string>): Promise<Ottla> =>
  Ottla.start({
    dataDir: join(folder, 'broker'),
    zookeeperConnect: at,
    broker: { 'broker.id': '1', 'listeners': 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0', ...settings },
  })
const keyStore = 'listener.name.ssl.ssl.keystore'
const inUse = (ottla: Ottla): Promise<string> =>
  new Promise((done, failed) => {
    const { port } = ottla.broker.listeners.find(({ listener }) => listener === 'SSL')!
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false }, () => {
      done(String(socket.getPeerCertificate().subject.CN))
      socket.destroy()
    })
    socket.on('error', failed)
  })
const tool = (...argv: string[]) => runTool(kafkaConfigs, [...argv, '--entity-type', 'brokers', '--entity-name', '1'])
const alter = (ottla: Ottla, configs: string) => tool('--bootstrap-server', ottla.bootstrapServers, '--alter', '--add-config', configs)
const offline = (...argv: string[]) => tool('--zookeeper', at, ...argv)

test('a broker gets its certificate and password before it starts, changes them, and keeps them with a new secret', async () => {
  const first = `${keyStore}.location=${store('server.p12')},${keyStore}.password=hush-hush`
  expect((await offline('--alter', '--add-config', first)).err).toContain('password.encoder.secret must be specified to update')
  expect((await offline('--alter', '--add-config', `${first},password.encoder.secret=one`)).out).toContain("brokers '1'")
  const shown = (await offline('--describe')).out
  expect(shown).toContain(`${keyStore}.password=[hidden]`)

  let ottla = await start({ 'password.encoder.secret': 'one', 'ssl.allow.dn.changes': 'true', 'ssl.allow.san.changes': 'true' })
  try {
    expect(await inUse(ottla)).toBe('localhost')
    expect((await offline('--describe')).err).toContain('broker 1 is running')
    expect((await alter(ottla, `${keyStore}.password=wrong`)).err).toContain('the password is wrong')
    expect((await alter(ottla, 'ssl.keystore.password=hush-hush')).err).toContain('only per-listener using the listener prefix')
    expect(await alter(ottla, `${keyStore}.location=${store('client.p12')}`)).toMatchObject({ code: 0, err: '' })
    expect(await inUse(ottla)).toBe('alice')
  } finally {
    await ottla.stop()
  }

  // The second start finds only the new secret.
  const secret = { 'password.encoder.secret': 'two' }
  for (const settings of [{ ...secret, 'password.encoder.old.secret': 'one' }, secret]) {
    ottla = await start(settings)
    try {
      expect(await inUse(ottla)).toBe('alice')
      const stored = await ottla.broker.services.stores.configs.get('brokers', '1')
      expect(stored[`${keyStore}.password`]).toMatch(/encryptedPassword:/)
    } finally {
      await ottla.stop()
    }
  }
  await expect(start({ 'password.encoder.secret': 'three' })).rejects.toThrow('ssl.keystore.location')
})

test('without a secret, a broker refuses passwords as Apache does', async () => {
  const ottla = await Ottla.start()
  try {
    const args = ['--bootstrap-server', ottla.bootstrapServers, '--entity-type', 'brokers', '--entity-name', '0', '--alter']
    const { code, err } = await runTool(kafkaConfigs, [...args, '--add-config', `${keyStore}.password=hush-hush`])
    expect(code).toBe(1)
    expect(err).toContain(
      "InvalidConfigurationException: Invalid config value for resource ConfigResource(type=BROKER, name='0'): Password encoder secret not configured",
    )
    expect(err).not.toContain('hush')
  } finally {
    await ottla.stop()
  }
})
