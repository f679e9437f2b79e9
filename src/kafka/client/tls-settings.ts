/** TLS from the settings that Apache's brokers and clients have in common: `ssl.keystore.…`, `ssl.truststore.…` and others. */
import type { TlsOptions } from '../../host/host.ts'
import { StoreError } from '../../security/store-content.ts'
import { readIdentity, readTrusted } from '../../security/key-store.ts'
import { ciphersOf, versionsOf } from '../../security/tls.ts'
import { LoginSettingError } from './login-setting-error.ts'

interface TlsSettingsOptions {
  readonly side: 'server' | 'client'
  /** The text of a setting; null or '' if it is not set. */
  readonly textOf: (key: string) => string | null
  readonly readFile: (path: string) => Buffer
  /** Stands in for a trust store that the settings do not name. */
  readonly trustedByDefault?: () => readonly string[]
}

/** Throws a LoginSettingError that names the setting or file. */
export function tlsFrom({ side, textOf, readFile, trustedByDefault }: TlsSettingsOptions): TlsOptions {
  const text = (key: string): string | null => textOf(key)?.trim() || null
  const list = (key: string): string[] => (text(key) ?? '').split(',').flatMap((item) => item.trim() || [])
  const reading = <T>(what: string, read: () => T): T => {
    try {
      return read()
    } catch (cause) {
      if (cause instanceof StoreError || (cause as NodeJS.ErrnoException).code !== undefined)
        throw new LoginSettingError(`${what} cannot be used: ${(cause as Error).message}`, { cause })
      throw cause
    }
  }
  const store = (location: string, inline: string | null): { what: string; read: () => Buffer } | undefined => {
    const path = text(location)
    if (inline !== null) return { what: `the certificate in the settings (beside ${location})`, read: () => Buffer.from(inline) }
    return path === null ? undefined : { what: `${location}=${path}`, read: () => readFile(path) }
  }
  const key = text('ssl.keystore.key')
  const identity = store('ssl.keystore.location', key && `${key}\n${text('ssl.keystore.certificate.chain') ?? ''}`)
  const trust = store('ssl.truststore.location', text('ssl.truststore.certificates'))
  if (side === 'server' && !identity)
    throw new LoginSettingError('a listener with TLS needs a certificate: set ssl.keystore.location and ssl.keystore.password')
  const { only, ...ciphers } = reading('ssl.cipher.suites', () => ciphersOf(list('ssl.cipher.suites')))
  const enabled = text('ssl.enabled.protocols') === null ? ['TLSv1.2', 'TLSv1.3'] : list('ssl.enabled.protocols')
  const own =
    identity &&
    reading(identity.what, () =>
      readIdentity(identity.read(), { password: text('ssl.keystore.password'), keyPassword: text('ssl.key.password') ?? undefined }),
    )
  const clientAuth = side === 'server' ? (text('ssl.client.auth') ?? 'none').toLowerCase() : 'none'
  if (clientAuth !== 'none' && !trust && !trustedByDefault)
    throw new LoginSettingError(
      `ssl.client.auth=${clientAuth} needs ssl.truststore.location: the certificates that may sign those of clients`,
    )
  const algorithm = textOf('ssl.endpoint.identification.algorithm')
  return {
    ...reading('ssl.enabled.protocols', () =>
      versionsOf(only === undefined ? enabled : enabled.filter((version) => (version === 'TLSv1.3') === (only === 'TLSv1.3'))),
    ),
    ...ciphers,
    key: own?.key,
    chain: own?.chain,
    trusted: trust
      ? reading(trust.what, () => readTrusted(trust.read(), { password: text('ssl.truststore.password') }))
      : trustedByDefault?.(),
    clientCertificate: clientAuth === 'required' || clientAuth === 'requested' ? clientAuth : 'none',
    checksName: algorithm === null || algorithm.trim() !== '',
  }
}
