/**
 * The certificates, passwords and client settings of `ottla up --secure`, in the folder `security` of the data folder. They are made at the
 * first start, and only the user of this process can read them.
 */
import { createPrivateKey, generateKeyPairSync, randomBytes, X509Certificate, type KeyObject } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { issueCertificate } from '../security/certificates.ts'
import { msOfDay } from '../text/calendar.ts'
import type { PropertyEntry } from '../text/properties.ts'
import type { User } from '../console/logins.ts'
import { readPropertiesFile } from '../program/properties.ts'
import { UsageError } from '../program/usage-error.ts'
import { readUserText } from '../program/user-file.ts'
import type { UpOptions } from './options.ts'

export interface Protection {
  /** Settings of every broker. */
  readonly broker: readonly PropertyEntry[]
  /** Settings of a client that logs in as the administrator. */
  readonly clientFile: string
  /** A JAAS file with the logins at ZooKeeper, for its servers and clients, and for the members of an ensemble. */
  readonly zookeeperLogins: string
  readonly administrator: User
  /** The certificate of the servers and its key, in PEM. */
  readonly tls: { readonly certificate: string; readonly key: string }
  /** Which files were renewed. Undefined at the first start, and if the files still serve. */
  readonly notice: string | undefined
}

const authorityName = 'Ottla certificate authority'
const administrator = 'admin'
/** The user of the brokers among themselves, and at ZooKeeper. ACLs of znodes name it. */
const broker = 'broker'
/** Half of this time before the end, a start renews a certificate. Copies of the old authority keep working until then. */
const validMs = 3650 * msOfDay
/** Clocks of clients may be late. */
const toleranceMs = msOfDay

const folderOf = (dataDir: string): string => join(dataDir, 'security')
const clientFileOf = (dataDir: string): string => join(folderOf(dataDir), 'client.properties')

/** The client settings for a data folder whose brokers require logins. */
export function clientFileIn(dataDir: string): string | undefined {
  return existsSync(clientFileOf(dataDir)) ? clientFileOf(dataDir) : undefined
}

const zookeeperLoginsOf = (dataDir: string): string => join(folderOf(dataDir), 'zookeeper-jaas.conf')
/** The JAAS file for a data folder whose ZooKeeper requires logins. */
export function zookeeperLoginsIn(dataDir: string): string | undefined {
  return existsSync(zookeeperLoginsOf(dataDir)) ? zookeeperLoginsOf(dataDir) : undefined
}

/** Writes a file that no other user can read. */
export function writePrivate(path: string, content: string): void {
  writeFileSync(`${path}.tmp`, content, { mode: 0o600 })
  // The mode above only counts for a new file.
  chmodSync(`${path}.tmp`, 0o600)
  renameSync(`${path}.tmp`, path)
}

/** Undefined without `--secure`, unless an earlier start on this folder had it: its data stays protected. */
export function protectionOf(options: UpOptions, dataDir: string): Protection | undefined {
  const folder = folderOf(dataDir)
  if (!options.secure && !existsSync(folder)) return undefined
  const because = options.secure ? '--secure' : `${folder}, which a start with --secure made,`
  const instead = `Start it on another folder with --data-dir`
  if (options.brokers === 0) throw new UsageError(`${because} protects brokers, and --brokers 0 starts none. ${instead}`)
  if (options.searchPort !== undefined)
    throw new UsageError(`${because} does not go with --search-port and --logs: the search server has no logins yet. ${instead}`)
  mkdirSync(dataDir, { recursive: true })
  const isFirst = mkdirSync(folder, { recursive: true, mode: 0o700 }) !== undefined
  // Logs of partitions have every record, and ZooKeeper's files the hashes of passwords.
  if (isFirst) chmodSync(dataDir, 0o700)
  const paths = { authorityKey: join(folder, 'ca.key'), authority: join(folder, 'ca.pem'), server: join(folder, 'server.pem') }
  const made: string[] = []
  const now = Date.now()

  const authorityKey = keyIn(paths.authorityKey, made)
  const known = certificateIn(paths.authority)
  const isKept = known !== undefined && known.checkPrivateKey(authorityKey) && !isOld(known, now)
  const validity = { serial: randomBytes(16), from: now - toleranceMs }
  const authority = isKept
    ? known.toString()
    : issueCertificate({
        ...validity,
        subject: authorityName,
        key: authorityKey,
        issuer: undefined,
        hosts: undefined,
        until: now + validMs,
      })
  if (!isKept) {
    writePrivate(paths.authority, authority)
    made.push(paths.authority)
  }

  const hosts = hostsOf(options)
  const certified = certificateIn(paths.server)
  const serves =
    certified?.checkIssued(new X509Certificate(authority)) &&
    certified.verify(new X509Certificate(authority).publicKey) &&
    !isOld(certified, now) &&
    hosts.every((host) => covers(certified, host))
  if (!serves) {
    const key = newKey()
    const until = Date.parse(new X509Certificate(authority).validTo)
    const issuer = { subject: authorityName, key: authorityKey }
    const certificate = issueCertificate({ ...validity, serial: randomBytes(16), subject: 'Ottla', key, issuer, hosts, until })
    writePrivate(paths.server, `${pemOf(key)}${certificate}`)
    made.push(paths.server)
  }

  const passwords = passwordsIn(join(folder, 'passwords.properties'))
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
  const login = (name: string): string => `${module} username="${name}" password="${passwords[name]}"`
  const clientFile = clientFileOf(dataDir)
  writePrivate(
    clientFile,
    [
      '# Written by `ottla up` at each start: change a copy. It contains the password of the administrator.',
      'security.protocol=SASL_SSL',
      'sasl.mechanism=PLAIN',
      `sasl.jaas.config=${login(administrator)};`,
      'ssl.truststore.type=PEM',
      `ssl.truststore.certificates=${authority.trim().replaceAll('\n', '\\n')}`,
      '',
    ].join('\n'),
  )
  const zookeeperLogins = zookeeperLoginsOf(dataDir)
  writePrivate(zookeeperLogins, jaasFile(passwords[broker]))
  const settings = {
    'security.inter.broker.protocol': 'SASL_SSL',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512,SCRAM-SHA-256',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.sasl_ssl.plain.sasl.jaas.config': `${login(broker)} ${[administrator, broker].map((name) => `user_${name}="${passwords[name]}"`).join(' ')};`,
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': paths.server,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': paths.authority,
    'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
    'super.users': `User:${administrator};User:${broker}`,
    'zookeeper.set.acl': 'true',
  }
  const changed = options.overrides.find(({ key }) => key in settings || key === 'listeners' || key === 'advertised.listeners')
  if (changed) throw new UsageError(`--override ${changed.key}: ${because} sets this key`)
  const pem = readUserText(paths.server)
  return {
    broker: Object.entries(settings).map(([key, value]) => ({ key, value })),
    clientFile,
    zookeeperLogins,
    administrator: { name: administrator, password: passwords[administrator], isReadOnly: false },
    tls: { certificate: pem.slice(pem.indexOf('-----BEGIN CERTIFICATE-----')), key: pem },
    notice: isFirst || made.length === 0 ? undefined : `Made anew: ${made.join(', ')}`,
  }
}

const newKey = (): KeyObject => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
const pemOf = (key: KeyObject): string => key.export({ format: 'pem', type: 'pkcs8' }).toString()

const covers = (certificate: X509Certificate, host: string): boolean =>
  isIP(host) === 0 ? (certificate.subjectAltName ?? '').split(', ').includes(`DNS:${host}`) : certificate.checkIP(host) !== undefined
const isOld = ({ validTo }: X509Certificate, now: number): boolean => Date.parse(validTo) < now + validMs / 2

/** Reads the private key, or makes one. */
function keyIn(path: string, made: string[]): KeyObject {
  if (!existsSync(path)) {
    const key = newKey()
    writePrivate(path, pemOf(key))
    made.push(path)
    return key
  }
  return reading(path, () => createPrivateKey(readUserText(path)))
}
const certificateIn = (path: string): X509Certificate | undefined =>
  existsSync(path) ? reading(path, () => new X509Certificate(readUserText(path))) : undefined
function reading<T>(path: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    if (cause instanceof UsageError) throw cause
    throw new UsageError(`${path} is damaged: restore it, or remove it to have a new one made`, { cause })
  }
}

function passwordsIn(path: string): Readonly<Record<string, string>> {
  if (!existsSync(path))
    writePrivate(path, [administrator, broker].map((name) => `${name}=${randomBytes(24).toString('base64url')}\n`).join(''))
  const passwords = Object.fromEntries(readPropertiesFile(path).map(({ key, value }) => [key, value]))
  for (const name of [administrator, broker])
    if (!/^[\w.~!@#$%^&*()+=:,?/-]{8,}$/.test(passwords[name] ?? ''))
      throw new UsageError(
        `${path} has no password for ${name} that can be used: 8 or more letters, digits and signs without quotes, blanks and backslashes. Write ${name}=PASSWORD, or remove the file to have new ones made`,
      )
  return passwords
}

/** Logins at ZooKeeper. Its members need some, too: a server that joins an ensemble receives all znodes. */
function jaasFile(password: string): string {
  const users = `user_${broker}="${password}"`
  const own = `username="${broker}" password="${password}"`
  const sections = { Server: users, Client: own, QuorumServer: users, QuorumLearner: own }
  return [
    '// Written by `ottla up` at each start. The section Client is for tools that connect to ZooKeeper.',
    ...Object.entries(sections).map(
      ([name, options]) => `${name} { org.apache.zookeeper.server.auth.DigestLoginModule required ${options}; };`,
    ),
    '',
  ].join('\n')
}

/** The names and addresses under which clients reach this machine. */
function hostsOf({ host, advertise }: UpOptions): string[] {
  const addresses = Object.values(networkInterfaces()).flatMap((one) => one ?? [])
  const all = [
    'localhost',
    hostname(),
    '127.0.0.1',
    '::1',
    ...addresses.filter(({ scopeid = 0 }) => scopeid === 0).map(({ address }) => address),
    host,
    ...(advertise === undefined ? [] : [advertise.replace(/:\d+$/, '').replace(/^\[|\]$/g, '')]),
  ]
  return [...new Set(all)].filter((name) => /^[\w.:-]+$/.test(name))
}
