/** TLS of a listener or a client: everything that Java's settings describe, in the terms of the host's network. */
import { X509Certificate } from 'node:crypto'
import type { TlsOptions } from '../host/host.ts'
import { StoreError } from './store-content.ts'

const versions = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const
type Version = (typeof versions)[number]
/** Java accepts these names, and does not use them. */
const disabledInJava = ['SSLv3', 'SSLv2Hello']
/** Suites that Java knows and that are not offered here. A list of allowed suites stays safe without them. */
const obsoleteSuite = /^(SSL|TLS)_((DHE?_(DSS|anon)|ECDH_\w+)_(EXPORT_)?WITH_|\w+_WITH_(3?DES|RC4|NULL)|EMPTY_RENEGOTIATION_INFO_SCSV$)/

/** The oldest and newest of the enabled versions. */
export function versionsOf(enabled: readonly string[]): Pick<TlsOptions, 'minVersion' | 'maxVersion'> {
  const unknown = enabled.find((version) => !versions.includes(version as Version) && !disabledInJava.includes(version))
  const known = versions.filter((version) => enabled.includes(version))
  if (unknown !== undefined || known.length === 0)
    throw new StoreError(`${unknown ?? enabled[0] ?? 'an empty list'} is not supported: use ${versions.slice(2).join(', ')}`)
  return { minVersion: known[0], maxVersion: known.at(-1)! }
}

/** OpenSSL's names for Java's names of ciphers. Undefined for the defaults. */
export function ciphersOf(suites: readonly string[]): Pick<TlsOptions, 'ciphers'> & { readonly only?: 'TLSv1.2' | 'TLSv1.3' } {
  if (suites.length === 0) return {}
  const current = suites.filter((suite) => !obsoleteSuite.test(suite))
  const names = (current.length > 0 ? current : suites).map((suite) => {
    if (/^TLS_(AES_(128|256)_(GCM|CCM|CCM_8)|CHACHA20_POLY1305)_SHA(256|384)$/.test(suite)) return suite
    const found = /^TLS_(?:(ECDHE|DHE)_(RSA|ECDSA)|RSA)_WITH_(?:AES_(128|256)_(GCM|CBC)|(CHACHA20_POLY1305))_(SHA(?:256|384)?)$/.exec(suite)
    if (!found) throw new StoreError(`the cipher suite ${suite} is not supported`)
    const [, exchange, signature, bits, mode, chacha, digest] = found
    const start = exchange ? `${exchange}-${signature}-` : ''
    if (chacha) return `${start}CHACHA20-POLY1305`
    return `${start}AES${bits}-${mode === 'GCM' ? 'GCM-' : ''}${digest}`
  })
  const isNew = (name: string): boolean => name.startsWith('TLS_')
  return {
    ciphers: names.join(':'),
    ...(names.every(isNew) ? { only: 'TLSv1.3' as const } : !names.some(isNew) && { only: 'TLSv1.2' as const }),
  }
}

const endsSoonMs = 30 * 86_400_000
/** The end of the certificate, if it is past or within 30 days. Peers refuse it then, and their errors are far from the owner's log. */
export function nearEndOf({ chain }: TlsOptions, nowMs: number): { readonly end: string; readonly hasExpired: boolean } | undefined {
  if (chain === undefined) return undefined
  const { validTo } = new X509Certificate(chain)
  const leftMs = Date.parse(validTo) - nowMs
  return leftMs < endsSoonMs ? { end: validTo, hasExpired: leftMs <= 0 } : undefined
}
