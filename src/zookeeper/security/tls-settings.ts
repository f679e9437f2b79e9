/**
 * TLS from ZooKeeper's settings, which have the same names with different prefixes: `ssl.` for a server's clients, `ssl.quorum.` among the
 * members of an ensemble, `zookeeper.ssl.` for a client.
 */
import type { TlsOptions } from '../../host/host.ts'
import { readIdentity, readTrusted } from '../../security/key-store.ts'
import { StoreError } from '../../security/store-content.ts'
import { ciphersOf, versionsOf } from '../../security/tls.ts'
import { SecuritySettingError } from './setting-error.ts'

interface TlsSettings {
  readonly prefix: 'ssl.' | 'ssl.quorum.' | 'zookeeper.ssl.'
  readonly side: 'server' | 'client'
  /** The text of a setting with its prefix; '' or undefined if it is not set. */
  readonly textOf: (key: string) => string | undefined
  readonly readFile: (path: string) => Buffer
}

const clientCertificates: Readonly<Record<string, TlsOptions['clientCertificate']>> = { none: 'none', want: 'requested', need: 'required' }

/** Settings that would change the protection and do not work. */
const missing = {
  'crl': { harmless: /^(|false)$/i, why: 'lists of revoked certificates are not supported' },
  'ocsp': { harmless: /^(|false)$/i, why: 'OCSP is not supported' },
  'context.supplier.class': { harmless: /^$/, why: 'classes of Java cannot be loaded' },
  'authProvider': { harmless: /^(|x509)$/, why: 'the scheme x509 is the only one for certificates' },
} as const

/** Throws a SecuritySettingError that names the setting or file. */
export function tlsFrom({ prefix, side, textOf, readFile }: TlsSettings): TlsOptions {
  const text = (name: string): string => textOf(prefix + name)?.trim() ?? ''
  const list = (name: string): string[] =>
    text(name)
      .split(',')
      .flatMap((item) => item.trim() || [])
  const reading = <T>(what: string, read: () => T): T => {
    try {
      return read()
    } catch (cause) {
      if (cause instanceof StoreError || (cause as NodeJS.ErrnoException).code !== undefined)
        throw new SecuritySettingError(`${what} cannot be used: ${(cause as Error).message}`, { cause })
      throw cause
    }
  }
  for (const [name, { harmless, why }] of Object.entries(missing))
    if (!harmless.test(text(name)))
      throw new SecuritySettingError(`${prefix}${name}=${text(name)} is refused: ${why}. Remove the line to start without it`)
  /** The file has precedence, as in Apache's server. */
  const passwordOf = (store: string): string => {
    const path = text(`${store}.passwordPath`)
    if (path === '') return textOf(`${prefix}${store}.password`) ?? ''
    return reading(`${prefix}${store}.passwordPath=${path}`, () =>
      readFile(path)
        .toString()
        .replace(/[\r\n]+$/, ''),
    )
  }
  const storeOf = <T>(store: string, read: (bytes: Buffer, password: string) => T): T | undefined => {
    const path = text(`${store}.location`)
    if (path === '') return undefined
    const password = passwordOf(store)
    return reading(`${prefix}${store}.location=${path}`, () => read(readFile(path), password))
  }
  const own = storeOf('keyStore', (bytes, password) => readIdentity(bytes, { password }))
  const trusted = storeOf('trustStore', (bytes, password) => readTrusted(bytes, { password: password || null }))
  if (side === 'server' && !own)
    throw new SecuritySettingError(
      `TLS needs the server's key and certificate: set ${prefix}keyStore.location and ${prefix}keyStore.password`,
    )
  const clientAuth = text('clientAuth').toLowerCase() || 'need'
  const clientCertificate = clientCertificates[clientAuth]
  if (clientCertificate === undefined)
    throw new SecuritySettingError(`${prefix}clientAuth=${text('clientAuth')} is none of need, want and none`)
  if (side === 'server' && clientCertificate !== 'none' && !trusted)
    throw new SecuritySettingError(
      `${prefix}clientAuth=${clientAuth} needs ${prefix}trustStore.location: the certificates that may sign those of clients. ` +
        `${prefix}clientAuth=none lets clients in without one`,
    )
  const verifies = text('hostnameVerification').toLowerCase() || 'true'
  if (verifies !== 'true' && verifies !== 'false')
    throw new SecuritySettingError(`${prefix}hostnameVerification=${text('hostnameVerification')} is neither true nor false`)
  const { only, ...ciphers } = reading(`${prefix}ciphersuites`, () => ciphersOf(list('ciphersuites')))
  const said = list('enabledProtocols')
  const protocol = text('protocol')
  const enabled = said.length > 0 ? said : protocol === '' || protocol === 'TLS' ? ['TLSv1.2', 'TLSv1.3'] : [protocol]
  return {
    ...reading(said.length > 0 ? `${prefix}enabledProtocols` : `${prefix}protocol`, () =>
      versionsOf(only === undefined ? enabled : enabled.filter((version) => (version === 'TLSv1.3') === (only === 'TLSv1.3'))),
    ),
    ...ciphers,
    key: own?.key,
    chain: own?.chain,
    trusted,
    clientCertificate: side === 'server' ? clientCertificate : 'none',
    checksName: verifies === 'true',
    acceptsAliases: trusted !== undefined,
  }
}
