/** Keys and certificates in PEM, made for one test. */
import { generateKeyPairSync, randomBytes, type KeyObject } from 'node:crypto'
import { issueCertificate } from '../../src/security/certificates.ts'

export interface Identity {
  readonly subject: string
  readonly privateKey: KeyObject
  readonly key: string
  readonly certificate: string
  /** The certificate, then those of its signers up to the root. */
  readonly chain: string
}
const day = 86_400_000

/** An authority without `hosts`, and signed by itself without a `signer`. */
export function identity(
  subject: string,
  { signer, hosts, hasExpired = false }: { signer?: Identity; hosts?: readonly string[]; hasExpired?: boolean } = {},
): Identity {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const certificate = issueCertificate({
    subject,
    key: privateKey,
    issuer: signer && { subject: signer.subject, key: signer.privateKey },
    hosts,
    serial: randomBytes(8),
    from: Date.now() - 2 * day,
    until: Date.now() + (hasExpired ? -day : 100 * day),
  })
  const key = String(privateKey.export({ format: 'pem', type: 'pkcs8' }))
  return { subject, privateKey, key, certificate, chain: certificate + (signer?.chain ?? '') }
}
