/** `ssl` of an output. `tls` is the old name. Certificates and keys are PEM, in place or in files. */
import type { TlsOptions } from '../../../host/host.ts'
import type { TlsOptions as HttpTlsOptions } from '../../../host/http.ts'
import { readIdentity, readTrusted } from '../../../security/key-store.ts'
import { StoreError } from '../../../security/store-content.ts'
import { versionsOf } from '../../../security/tls.ts'
import { ShipperConfigError, type Section } from '../settings.ts'

type Read = (file: string) => string

/** For an output that sends requests with https. */
export function tlsOf(settings: Section, read: Read): HttpTlsOptions {
  const ssl = settings.section(settings.get('ssl') === undefined ? 'tls' : 'ssl')
  const options = pemsOf(ssl, read)
  refuseRest(ssl)
  return options
}

/** For an output with connections of its own. Undefined for clear text, which is only used if no TLS is configured or it is disabled. */
export function connectionTlsOf(settings: Section, read: Read): TlsOptions | undefined {
  const name = ['ssl', 'tls'].find((each) => settings.get(each) !== undefined && settings.boolean(`${each}.enabled`, true))
  if (name === undefined) return undefined
  if (settings.get(name) === null) settings.fail(name, null, 'enabled: true, or no such setting,')
  const ssl = settings.section(name)
  const { authorities, certificate, key, passphrase, verifies, checksName = true } = pemsOf(ssl, read)
  const versions = ssl.list('supported_protocols', ['TLSv1.2', 'TLSv1.3']).map((version) => (version === 'TLSv1.0' ? 'TLSv1' : version))
  refuseRest(ssl)
  if ((key === undefined) !== (certificate === undefined))
    throw new ShipperConfigError(`${ssl.name}: certificate and key are only useful together; one of them is missing`)
  const checked = <T>(setting: string, make: () => T): T => {
    try {
      return make()
    } catch (cause) {
      if (!(cause instanceof StoreError)) throw cause
      throw new ShipperConfigError(`${ssl.name}.${setting} cannot be used: ${cause.message}`, { cause })
    }
  }
  const own =
    key === undefined
      ? undefined
      : checked('key', () => readIdentity(Buffer.from(`${key}\n${certificate}`), { password: passphrase ?? null }))
  return {
    ...checked('supported_protocols', () => versionsOf(versions)),
    key: own?.key,
    chain: own?.chain,
    trusted:
      authorities === undefined
        ? undefined
        : checked('certificate_authorities', () => readTrusted(Buffer.from(authorities), { password: null })),
    clientCertificate: 'none',
    checksName,
    verifies,
  }
}

function pemsOf(ssl: Section, read: Read): HttpTlsOptions {
  const pemOf = (name: string, given: string): string => {
    if (given.includes('-----BEGIN')) return given
    try {
      return read(given)
    } catch (cause) {
      throw new ShipperConfigError(`${ssl.name}.${name}: ${given} cannot be read: ${(cause as Error).message}`, { cause })
    }
  }
  const one = (name: string): string | undefined => {
    const given = ssl.text(name)
    return given === undefined ? undefined : pemOf(name, given)
  }
  const authorities = ssl.list('certificate_authorities').map((given) => pemOf('certificate_authorities', given))
  const mode = ssl.text('verification_mode', 'full')
  if (!['full', 'strict', 'certificate', 'none'].includes(mode)) ssl.fail('verification_mode', mode, 'full, strict, certificate or none')
  ssl.accept('enabled', 'renegotiation')
  return {
    authorities: authorities.length === 0 ? undefined : authorities.join('\n'),
    certificate: one('certificate'),
    key: one('key'),
    passphrase: ssl.text('key_passphrase'),
    verifies: mode !== 'none',
    checksName: mode !== 'certificate' && mode !== 'none',
  }
}
/** A setting that would protect the connection is never ignored. */
function refuseRest(ssl: Section): void {
  const [unknown] = ssl.unread()
  if (unknown !== undefined) throw new ShipperConfigError(`${unknown} is not supported`)
}
