/**
 * Which certificates are trusted, by Java's rules: every certificate in a trust store ends a chain. OpenSSL by itself accepts only chains
 * that end in a root.
 */
import { X509Certificate } from 'node:crypto'

type Side = 'server' | 'client'
const purposes = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const
const pemBlock = /-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----/g
/** What `openssl x509 -addtrust serverAuth -addtrust clientAuth` appends to a certificate. */
const trustSettings = Buffer.from('30163014' + '06082b06010505070301' + '06082b06010505070302', 'hex')

/**
 * The same PEM text with certificates that OpenSSL accepts as the end of a chain, also those of intermediate authorities. Node's option
 * `allowPartialTrustChain` does that for clients only.
 */
export const asAnchors = (pem: string): string =>
  pem.replace(pemBlock, (_, base64: string) => {
    const lines = Buffer.concat([Buffer.from(base64, 'base64'), trustSettings])
      .toString('base64')
      .replace(/.{1,64}/g, '$&\n')
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`
  })
export const certificatesInPem = (texts: readonly string[]): X509Certificate[] =>
  texts.flatMap((text) => text.match(pemBlock) ?? []).map((block) => new X509Certificate(block))

/**
 * Whether Java accepts the certificate of this side, which OpenSSL refuses with `error`. There are two such cases. The certificate itself
 * is in the trust store. Or its signer has the same name, so that OpenSSL takes it for signed by itself; Java looks at the signature.
 */
export function isTrustedDespite(error: string, own: X509Certificate, side: Side, trusted: readonly X509Certificate[]): boolean {
  if (!isInForce(own, Date.now())) return false
  if (isAmong(own, trusted)) return true
  return (
    error === 'DEPTH_ZERO_SELF_SIGNED_CERT' &&
    servesAs(own, side) &&
    trusted.some((root) => isInForce(root, Date.now()) && root.verify(root.publicKey) && hasSigned(root, own))
  )
}

export const isAmong = (own: X509Certificate, others: readonly X509Certificate[]): boolean => others.some(({ raw }) => raw.equals(own.raw))
export const hasSigned = (signer: X509Certificate, own: X509Certificate): boolean => own.checkIssued(signer) && own.verify(signer.publicKey)
export const isInForce = ({ validFrom, validTo }: X509Certificate, nowMs: number): boolean =>
  Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo)
/** Whether the extended key usage allows this side of a connection. Node has it in `keyUsage`, which is undefined for any usage. */
export const servesAs = (own: X509Certificate, side: Side): boolean =>
  (own as { keyUsage?: readonly string[] }).keyUsage?.includes(purposes[side]) ?? true
