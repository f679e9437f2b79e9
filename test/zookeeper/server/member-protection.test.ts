import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectSecurely } from 'node:tls'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Network } from '../../../src/host/host.ts'
import { consoleLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { ZooKeeperClient } from '../../../src/zookeeper/client/client.ts'
import { ConfigError, parseZooCfg } from '../../../src/zookeeper/server/config.ts'
import { ZooKeeperServer } from '../../../src/zookeeper/server/server.ts'
import { identity } from '../../security/identities.ts'
import { freePorts, until } from './ensemble.ts'

const store = (name: string): string => join(import.meta.dirname, '../../security/stores', name)
const tls = `
ssl.quorum.keyStore.location=${store('server.p12')}
ssl.quorum.keyStore.password=hush-hush
ssl.quorum.trustStore.location=${store('trust.jks')}
ssl.quorum.trustStore.password=hush-hush
`
const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
const jaas = (password: string): string =>
  `QuorumServer { ${module} user_member="shared secret"; }; QuorumLearner { ${module} username="member" password="${password}"; };`
const all = `${tls}sslQuorum=true\nquorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n`

let folder = ''
let members = ''
let clientPorts: number[] = []
const lines: string[] = []
const host = nodeHost({ logger: consoleLogger({ clock: nodeHost().clock, sink: (line) => void lines.push(line) }) })
const servers = new Map<number, ZooKeeperServer>()

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ottla-members-'))
  const ports = await freePorts(9)
  clientPorts = ports.slice(6)
  members = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:${ports[id - 1]}:${ports[id + 2]}\n`).join('')
  writeFileSync(join(folder, 'jaas.conf'), jaas('shared secret'))
  writeFileSync(join(folder, 'wrong.conf'), jaas('another secret'))
})
afterEach(async () => {
  await Promise.all([...servers.values()].map((server) => server.stop()))
  servers.clear()
  lines.splice(0)
  rmSync(folder, { recursive: true })
})
async function start(id: number, settings: string, loginFile = 'jaas.conf', on = host): Promise<void> {
  await servers.get(id)?.stop()
  const dataDir = join(folder, String(id))
  mkdirSync(dataDir, { recursive: true })
  writeFileSync(join(dataDir, 'myid'), String(id))
  const text = `dataDir=${dataDir}\ntickTime=200\ninitLimit=50\nsyncLimit=50\nclientPort=${clientPorts[id - 1]}\nadmin.enableServer=false\n${members}`
  const { config } = parseZooCfg(`${text}java.security.auth.login.config=${join(folder, loginFile)}\n${settings}`, 'zoo.cfg')
  servers.set(id, await ZooKeeperServer.start(on, config))
}
const serving = (...ids: number[]) => until('they serve', () => ids.every((id) => servers.get(id)?.isServing))

test('an ensemble changes from clear text to TLS and logins, one server after the other, and clients keep their sessions', async () => {
  await Promise.all([1, 2, 3].map((id) => start(id, '')))
  await serving(1, 2, 3)
  const client = await ZooKeeperClient.connect(host, {
    connect: clientPorts.map((port) => `127.0.0.1:${port}`).join(),
    sessionTimeoutMs: 4_000,
    connectTimeoutMs: 60_000,
  })
  const { id: session } = client.session
  await client.create('/mine', 'x', { mode: 'ephemeral' })
  const enabled = `${tls}quorum.auth.enableSasl=true\n`
  for (const step of [
    `${enabled}portUnification=true\n`,
    `${enabled}portUnification=true\nsslQuorum=true\nquorum.auth.learnerRequireSasl=true\n`,
    all,
  ])
    for (const id of [1, 2, 3]) {
      await start(id, step)
      await serving(1, 2, 3)
    }
  await client.connected(60_000)
  expect(client.session.id).toBe(session)
  expect(await client.getEphemerals()).toEqual(['/mine'])
  await client.close()
  expect(lines.join('\n')).not.toMatch(/secret|hush-hush/)
})

test('a server without a login, with a wrong password or without TLS does not become a member', async () => {
  await Promise.all([start(1, all), start(2, all)])
  await serving(1, 2)
  const refusals: [string, string, RegExp][] = [
    [`${tls}sslQuorum=true\n`, 'jaas.conf', /it does not log in, and quorum\.auth\.serverRequireSasl=true/],
    [all, 'wrong.conf', /the user or the password is wrong/],
    [all.replace('sslQuorum=true', ''), 'jaas.conf', /wrong version number|packet length too long|http request/],
  ]
  for (const [settings, loginFile, because] of refusals) {
    lines.splice(0)
    await start(3, settings, loginFile)
    await until('the refusal', () => lines.some((line) => because.test(line)))
    expect(servers.get(3)!.isServing).toBe(false)
  }
  await start(3, all)
  await serving(1, 2, 3)
})

test('settings that contradict each other, and sections that are missing, stop the start', async () => {
  writeFileSync(join(folder, 'half.conf'), 'QuorumServer { x.DigestLoginModule required; };')
  for (const [settings, message] of [
    ['quorum.auth.serverRequireSasl=true', /needs quorum\.auth\.enableSasl=true/],
    ['quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true', /needs quorum\.auth\.learnerRequireSasl=true/],
    ['quorum.auth.enableSasl=true', /half\.conf has no section QuorumLearner/],
    ['sslQuorum=true', /set ssl\.quorum\.keyStore\.location/],
  ] as const) {
    await expect(start(1, settings, 'half.conf')).rejects.toThrow(ConfigError)
    await expect(start(1, settings, 'half.conf')).rejects.toThrow(message)
  }
})

test('with sslQuorumReloadCertFiles members use a replaced certificate without a restart', async () => {
  const file = join(folder, 'member.p12')
  copyFileSync(store('server.p12'), file)
  const settings = `${tls.replace(store('server.p12'), file)}sslQuorum=true\nssl.quorum.hostnameVerification=false\n`
  await Promise.all([1, 2].map((id) => start(id, `${settings}sslQuorumReloadCertFiles=true\n`)))
  await serving(1, 2)
  const [, , , port] = /server\.1=([^:]*):(\d+):(\d+)/.exec(members)!
  const shown = (): Promise<string> =>
    new Promise((done, failed) => {
      const socket = connectSecurely({ host: '127.0.0.1', port: Number(port), rejectUnauthorized: false }, () => {
        done(String(socket.getPeerCertificate().subject.CN))
        socket.destroy()
      })
      socket.on('error', failed)
    })
  expect(await shown()).toBe('localhost')
  copyFileSync(store('client.p12'), file)
  await expect.poll(shown, { timeout: 10_000 }).toBe('alice')
  await start(3, settings)
  await serving(1, 2, 3)
})

test('a member accepts a certificate with a wildcard for the name of the address that it comes from', async () => {
  const authority = identity('issuing', { signer: identity('root') })
  const { key, chain } = identity('members', { signer: authority, hosts: ['*.zk'] })
  writeFileSync(join(folder, 'own.pem'), key + chain)
  writeFileSync(join(folder, 'trust.pem'), authority.certificate)
  const settings = `sslQuorum=true\nssl.quorum.keyStore.location=${folder}/own.pem\nssl.quorum.trustStore.location=${folder}/trust.pem\n`
  let name = 'one.other'
  const network: Network = {
    ...host.network,
    nameOf: async () => name,
    // Only the member that accepts a connection checks the name here.
    connect: (to) => host.network.connect({ ...to, tls: to.tls && { ...to.tls, checksName: false } }),
  }
  await Promise.all([1, 2].map((id) => start(id, settings, 'jaas.conf', { ...host, network })))
  await until('the refusal', () => lines.some((line) => line.includes('a connection of another server was refused')))
  expect([servers.get(1)!.isServing, servers.get(2)!.isServing]).toEqual([false, false])
  name = 'one.zk'
  await serving(1, 2)
})
