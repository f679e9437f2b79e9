import type { ListenerTls, TlsOptions } from '../../host/host.ts'
import type { TlsOptions as HttpTlsOptions } from '../../host/http.ts'
import { readIdentity, readTrusted } from '../../security/key-store.ts'
import { StoreError } from '../../security/store-content.ts'
import { ciphersOf, versionsOf } from '../../security/tls.ts'
import type { PluginIo } from './plugin-io.ts'
import type { Settings } from './settings.ts'

const switches = ['ssl_enabled', 'ssl_enable', 'ssl']
const names = [
  'ssl_certificate',
  'ssl_key',
  'ssl_key_passphrase',
  'ssl_keystore_path',
  'ssl_keystore_password',
  'ssl_keystore_type',
  'ssl_truststore_path',
  'ssl_truststore_password',
  'ssl_truststore_type',
  'ssl_certificate_authorities',
  'ssl_client_authentication',
  'ssl_verification_mode',
  'ssl_handshake_timeout',
  'ssl_cipher_suites',
  'ssl_supported_protocols',
  'ssl_extra_chain_certs',
  'ssl_cert',
  'ssl_verify',
  'ssl_verify_mode',
]
/** Fails for settings that would protect nothing. */
function isEnabled(settings: Settings): boolean {
  if (switches.filter((name) => settings.boolean(name, false)).length > 0) return true
  settings.accept(...names)
  const idle = names.find((name) => settings.has(name))
  if (idle !== undefined && !switches.some((name) => settings.has(name))) settings.fail(`${idle} has no effect without ssl_enabled => true`)
  return false
}

/** Settings that would protect a connection are refused where they do not work, never ignored. */
const clientNamesMissing = ['ca_trusted_fingerprint', 'ssl_cipher_suites', 'ssl_supported_protocols']
/** TLS of an output that sends HTTP requests. The address decides whether it is used. */
export function clientTlsOf(settings: Settings, io: Pick<PluginIo, 'readText' | 'readBytes'>): HttpTlsOptions {
  const [authorities, certificates, keys] = [
    ['ssl_certificate_authorities', 'cacert'],
    ['ssl_certificate', 'client_cert'],
    ['ssl_key', 'client_key'],
  ].map((names) => names.flatMap((name) => settings.list(name)).map((file) => io.readText(file)))
  const verifies =
    settings.choice('ssl_verification_mode', ['full', 'none'], 'full') === 'full' && settings.boolean('ssl_certificate_verification', true)
  for (const name of clientNamesMissing) if (settings.has(name)) settings.fail(`${name} is not supported yet`)
  if (certificates.length !== keys.length) settings.fail('ssl_certificate and ssl_key belong together; set both, or none')
  authorities.push(...(storeOf('truststore', settings, io, readTrusted) ?? []))
  const own = storeOf('keystore', settings, io, readIdentity)
  if (own && keys.length > 0) settings.fail('ssl_keystore_path and ssl_certificate both name a certificate; remove one of them')
  return {
    authorities: authorities.length === 0 ? undefined : authorities.join('\n'),
    certificate: own?.chain ?? certificates[0],
    key: own?.key ?? keys[0],
    verifies,
  }
}
/** Reads `ssl_KIND_path` with `ssl_KIND_password`. Their older names are `KIND` and `KIND_password`. */
function storeOf<T>(
  kind: 'keystore' | 'truststore',
  settings: Settings,
  { readBytes }: Pick<PluginIo, 'readBytes'>,
  read: (bytes: Buffer, passwords: { password: string | null }) => T,
): T | undefined {
  const name = settings.has(kind) ? kind : `ssl_${kind}_path`
  const path = settings.text(name)
  if (path === undefined) return undefined
  // The format of a store is recognised by its content.
  settings.accept(`ssl_${kind}_type`, `${kind}_type`)
  const password = settings.text(`ssl_${kind}_password`) ?? settings.text(`${kind}_password`)
  return usable(settings, name, () => read(readBytes(path), { password: password || null }))
}
function usable<T>(settings: Settings, name: string, make: () => T): T {
  try {
    return make()
  } catch (error) {
    if (!(error instanceof StoreError) && (error as NodeJS.ErrnoException).code === undefined) throw error
    return settings.fail(`${name} cannot be used: ${(error as Error).message}`, error)
  }
}
/** TLS of an input that connects to a server. Undefined for clear text. */
export function connectionTlsOf(settings: Settings, io: Pick<PluginIo, 'readText' | 'readBytes'>): TlsOptions | undefined {
  if (!isEnabled(settings)) return undefined
  const { authorities, certificate, key, verifies } = clientTlsOf(settings, io)
  return {
    key,
    chain: certificate,
    trusted: authorities === undefined ? undefined : [authorities],
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    clientCertificate: 'none',
    checksName: true,
    verifies,
  }
}

/** The older values of the setting for client certificates. */
const verifyModes = { none: 'none', peer: 'optional', force_peer: 'required' } as const
const requests = { none: 'none', optional: 'requested', required: 'required' } as const

/** TLS of an input that accepts connections. Undefined for clear text. */
export function listenerTlsOf(settings: Settings, { logger, readBytes }: PluginIo): ListenerTls | undefined {
  if (!isEnabled(settings)) return undefined
  const checked = <T>(name: string, make: () => T): T => usable(settings, name, make)
  const pem = (name: string): Buffer | undefined => {
    const path = settings.text(name)
    return path === undefined ? undefined : checked(name, () => readBytes(path))
  }
  const certificate = pem(settings.has('ssl_cert') ? 'ssl_cert' : 'ssl_certificate')
  const key = pem('ssl_key')
  const more = settings.list('ssl_extra_chain_certs').map((path) => checked('ssl_extra_chain_certs', () => readBytes(path)))
  const passphrase = settings.text('ssl_key_passphrase')
  const trusted = [
    ...settings
      .list('ssl_certificate_authorities')
      .flatMap((path) => checked('ssl_certificate_authorities', () => readTrusted(readBytes(path), { password: null }))),
    ...(storeOf('truststore', settings, { readBytes }, readTrusted) ?? []),
  ]
  const stored = storeOf('keystore', settings, { readBytes }, readIdentity)
  const mode = settings.has('ssl_verify_mode')
    ? verifyModes[settings.choice('ssl_verify_mode', ['none', 'peer', 'force_peer'], 'none')]
    : settings.choice('ssl_client_authentication', ['none', 'optional', 'required'], 'none')
  const versions = settings.list('ssl_supported_protocols', ['TLSv1.2', 'TLSv1.3'])
  const suites = settings.list('ssl_cipher_suites')
  settings.accept('ssl_handshake_timeout')
  if (stored && certificate) settings.fail('ssl_keystore_path and ssl_certificate both name a certificate; remove one of them')
  const pems = key && certificate && Buffer.concat([key, certificate, ...more].flatMap((each) => [each, newline]))
  const own = stored ?? (pems && checked('ssl_certificate', () => readIdentity(pems, { password: passphrase ?? null })))
  if (!own) return settings.fail('ssl_enabled => true needs ssl_certificate and ssl_key, or ssl_keystore_path')
  if (mode !== 'none' && trusted.length === 0)
    settings.fail(`ssl_client_authentication => ${mode} needs ssl_certificate_authorities: the certificates that may sign those of clients`)
  const { only, ...ciphers } = checked('ssl_cipher_suites', () => ciphersOf(suites))
  return {
    options: {
      ...checked('ssl_supported_protocols', () =>
        versionsOf(only === undefined ? versions : versions.filter((version) => version === only)),
      ),
      ...ciphers,
      key: own.key,
      chain: own.chain,
      trusted: trusted.length === 0 ? undefined : trusted,
      clientCertificate: requests[mode],
      checksName: false,
    },
    refused: (from, error) => logger.warn('refused a connection without valid TLS', { from, because: error.message }),
  }
}
const newline = Buffer.from('\n')
