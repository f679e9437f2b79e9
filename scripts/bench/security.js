/**
 * `npm run bench -- security`: what logins, TLS and ACLs cost, for one broker of Apache and one of Ottla. Their runs alternate. Every
 * listener is measured on the same broker, so its rows can be compared.
 */
import { createPrivateKey, generateKeyPairSync } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { issueCertificate } from '../../dist/security/certificates.js'
import { Figures } from './figures.js'
import { cpuOf, kafkaServers } from './kafka-servers.js'
import { common, kafkaLibs, makersOf, optionsOf } from './options.js'
import { fetchJobs, freePort, load, machine, MiB, Processes, runToEnd, touchPages } from './processes.js'
import { undisturbed } from './stolen.js'

const listeners = ['PLAINTEXT', 'SASL_PLAINTEXT', 'SSL', 'SASL_SSL']
const options = optionsOf('security', {
  ...common,
  only: { value: listeners.join(), words: listeners, list: true, says: 'measure these listeners' },
  rounds: { value: 'N', number: true, says: 'runs of Apache and of Ottla (5, or 3 with --quick); a shared machine needs more' },
})
const { quick } = options
const libs = kafkaLibs()
const makers = makersOf(options, libs)
const folder = mkdtempSync(join(tmpdir(), 'ottla-bench-security-'))
const processes = new Processes(folder)
const servers = kafkaServers(processes, { libs, profiles: options.profile })
const figures = new Figures()
const runs = options.rounds ?? (quick ? 3 : 5)
const bytes = (quick ? 256 : 512) * MiB

const user = 'bench'
const login = `\0${user}\0hush`
const day = 86_400_000

/** A certificate for 127.0.0.1 that signs itself, and its key. */
function certificate() {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const key = createPrivateKey(privateKey.export({ format: 'pem', type: 'pkcs8' }))
  const times = { from: Date.now() - day, until: Date.now() + 30 * day }
  const serial = Buffer.alloc(8, 1)
  const authority = { subject: 'bench authority', key }
  const ca = issueCertificate({ ...authority, ...times, issuer: undefined, hosts: undefined, serial })
  const own = issueCertificate({ subject: 'bench', key, issuer: authority, hosts: ['127.0.0.1', 'localhost'], serial, ...times })
  writeFileSync(join(folder, 'server.pem'), `${key.export({ format: 'pem', type: 'pkcs8' })}${own}`)
  return ca
}

async function main() {
  touchPages(folder, 2 * 1024 * MiB)
  const ca = certificate()
  const protocols = { PLAINTEXT: {}, SASL_PLAINTEXT: { login }, SSL: { ca }, SASL_SSL: { ca, login } }
  const clusters = []
  for (const maker of makers) {
    const ports = { SASL_PLAINTEXT: await freePort(), SSL: await freePort(), SASL_SSL: await freePort() }
    const properties = (port) =>
      [
        `listeners=PLAINTEXT://127.0.0.1:${port},${Object.entries(ports)
          .map(([name, own]) => `${name}://127.0.0.1:${own}`)
          .join()}`,
        'sasl.enabled.mechanisms=PLAIN',
        ...['sasl_plaintext', 'sasl_ssl'].map(
          (name) =>
            `listener.name.${name}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_${user}="hush";`,
        ),
        'ssl.keystore.type=PEM',
        `ssl.keystore.location=${join(folder, 'server.pem')}`,
        'offsets.topic.replication.factor=1',
        '',
      ].join('\n')
    const cluster = await servers.start(maker, { brokers: 1, properties })
    clusters.push({ ...cluster, ports: { PLAINTEXT: cluster.ports[0], ...ports } })
  }
  for (let run = -1; run < runs; run++)
    for (const protocol of options.only ?? listeners)
      for (const cluster of clusters) {
        const { maker, ports } = cluster
        const admin = { ports: [ports.PLAINTEXT] }
        let topic
        const newTopic = async (tries) => {
          if (topic) await load({ kind: 'deleted', ...admin, topic })
          topic = `${protocol.toLowerCase()}-${run + 1}-${tries}`
          await load({ kind: 'placed', ...admin, topic, isrSize: 1 })
          // A virtual machine gives free memory back to its host soon.
          touchPages(folder, bytes * 1.5)
        }
        const measured = (job, prepare) =>
          undisturbed(async () => {
            const before = cpuOf(cluster)
            const result = await load({ ...job, port: ports[protocol], topic, security: protocols[protocol] })
            return { ...result, cpu: cpuOf(cluster) - before }
          }, prepare)
        const note = (name, unit, value, better) => run >= 0 && figures.note(`${protocol}: ${name}`, unit, maker, value, better)
        for (const [name, job, prepare] of [
          ['produce', { kind: 'produce', records: 500, size: 1000, bytes, inFlight: 8 }, newTopic],
          ...fetchJobs(bytes),
        ]) {
          const { seconds, bytes: moved, cpu } = await measured(job, prepare)
          note(name, 'MB/s', moved / 1e6 / seconds, 'more')
          note(`${name}, CPU of the broker`, 's/GB', cpu / (moved / 1e9))
        }
        const { seconds, requests } = await measured({ kind: 'requests', size: 100, connections: 16, inFlight: 1, seconds: quick ? 1 : 2 })
        note('single records, 16 connections', '/s', requests / seconds, 'more')
        await load({ kind: 'deleted', ...admin, topic })
      }
  for (const cluster of clusters) await servers.stop(cluster)
  console.log(`${machine}\n\n${figures.table('one broker, batches of 500 × 1,000 B')}`)
  if (options.json) writeFileSync(options.json, `${JSON.stringify({ machine, ...figures.all }, null, 2)}\n`)
  rmSync(folder, { recursive: true, force: true })
}

await runToEnd(processes, main)
