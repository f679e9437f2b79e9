/** Private keys and trusted certificates in PEM, PKCS#12, JKS and JCEKS. The format is recognised by the content, as Java does. */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { isJks, readJks } from './jks.ts'
import { readPkcs12 } from './pkcs12.ts'
import { StoreError, type StoreContent } from './store-content.ts'

/** In PEM. */
interface TlsIdentity {
  readonly key: string
  /** The own certificate, then those that signed it. */
  readonly chain: string
}
interface Passwords {
  readonly password: string | null
  /** Default: the password of the store. */
  readonly keyPassword?: string | null
}

/** The key and its certificates. */
export function readIdentity(bytes: Buffer, { password, keyPassword = password }: Passwords): TlsIdentity {
  if (isPem(bytes)) return identityIn(bytes.toString(), keyPassword ?? password)
  const { keys, certificates } = contentOf(bytes, password)
  if (keys.length === 0) throw new StoreError('it has no private key')
  // An older certificate of the same key may be among the trusted ones.
  const ownFirst = certificates.toSorted((one, other) => Number(other.role === 'own') - Number(one.role === 'own'))
  return identityOf(
    keys.map((open) => intact(() => createPrivateKey({ key: open(keyPassword ?? password ?? ''), format: 'der', type: 'pkcs8' }))),
    ownFirst.map(({ der }) => certificateOf(der)),
  )
}
/** The certificates to trust, in PEM. As in Java, the certificate of a key in the store is trusted, and the rest of its chain is not. */
export function readTrusted(bytes: Buffer, { password }: Pick<Passwords, 'password'>): string[] {
  if (isPem(bytes)) return certificatesIn(bytes.toString()).map(String)
  const all = contentOf(bytes, password).certificates.map(({ der, role }) => ({ role, certificate: certificateOf(der) }))
  // openssl does not mark a certificate as trusted. A root that is alone in its store can have no other purpose.
  const chosen = all.filter(({ role, certificate }) => role !== 'signer' || (all.length === 1 && isSelfSigned(certificate)))
  if (chosen.length === 0)
    throw new StoreError('it has no trusted certificate. Import one with keytool -importcert -alias ca -file ca.pem -keystore STORE')
  return chosen.map(({ certificate }) => certificate.toString())
}

const isPem = (bytes: Buffer): boolean => bytes.includes('-----BEGIN ')

function contentOf(bytes: Buffer, password: string | null): StoreContent {
  if (isJks(bytes)) return intact(() => readJks(bytes, password))
  if (bytes[0] === 0x30) return intact(() => readPkcs12(bytes, password))
  throw new StoreError('it is neither PEM nor PKCS#12 nor JKS')
}
function intact<T>(read: () => T): T {
  try {
    return read()
  } catch (cause) {
    if (cause instanceof StoreError) throw cause
    throw new StoreError('it is damaged', { cause })
  }
}

function identityIn(text: string, password: string | null): TlsIdentity {
  const key = /-----BEGIN ([A-Z ]*)PRIVATE KEY-----.*?-----END \1PRIVATE KEY-----/s.exec(text)?.[0]
  if (key === undefined) throw new StoreError('it has no private key')
  let opened: KeyObject
  try {
    opened = createPrivateKey({ key, ...(password !== null && { passphrase: password }) })
  } catch (cause) {
    throw new StoreError('its private key cannot be read: it is damaged, or the password is missing or wrong', { cause })
  }
  return identityOf([opened], certificatesIn(text))
}
function certificatesIn(text: string): X509Certificate[] {
  const found = text.match(/-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----/gs) ?? []
  if (found.length === 0) throw new StoreError('it has no certificate')
  return found.map(certificateOf)
}
function certificateOf(source: Buffer | string): X509Certificate {
  try {
    return new X509Certificate(source)
  } catch (cause) {
    throw new StoreError('a certificate in it is damaged', { cause })
  }
}
const isSelfSigned = (certificate: X509Certificate): boolean => certificate.checkIssued(certificate)

/** The first key with a certificate, and the chain of its signers. */
function identityOf(keys: readonly KeyObject[], certificates: readonly X509Certificate[]): TlsIdentity {
  for (const key of keys) {
    const own = certificates.find((certificate) => certificate.checkPrivateKey(key))
    if (!own) continue
    const chain = [own]
    for (let last = own; !isSelfSigned(last);) {
      const signer = certificates.find((certificate) => last.checkIssued(certificate) && !chain.includes(certificate))
      if (!signer) break
      chain.push((last = signer))
    }
    return { key: String(key.export({ format: 'pem', type: 'pkcs8' })), chain: chain.map(String).join('') }
  }
  throw new StoreError('it has no certificate for its private key')
}
