/** Issues X.509 certificates (RFC 5280) for TLS: of an authority, and of servers. The keys are on the curve P-256. */
import { createHash, createPublicKey, sign, X509Certificate, type KeyObject } from 'node:crypto'
import { isIP } from 'node:net'
import { isoTime } from '../text/calendar.ts'
import { addressBytes } from '../text/ip-address.ts'

interface CertificateWish {
  /** The common name. */
  readonly subject: string
  /** The private key. The certificate contains its public part. */
  readonly key: KeyObject
  /** Undefined for a certificate that signs itself. */
  readonly issuer: { readonly subject: string; readonly key: KeyObject } | undefined
  /** Names and addresses of a server. Undefined for an authority, which signs certificates of servers. */
  readonly hosts: readonly string[] | undefined
  /** 8 to 20 random bytes. */
  readonly serial: Uint8Array
  /** Ms since 1970. */
  readonly from: number
  readonly until: number
}

/** value := tag, length, content */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts)
  const size = content.length
  const length = size < 0x80 ? [size] : size < 0x100 ? [0x81, size] : [0x82, size >> 8, size & 0xff]
  return Buffer.concat([Buffer.from([tag, ...length]), content])
}
const sequence = (...parts: readonly Uint8Array[]): Buffer => der(0x30, ...parts)
const octets = (...parts: readonly Uint8Array[]): Buffer => der(0x04, ...parts)
const bits = (unused: number, bytes: Uint8Array): Buffer => der(0x03, Buffer.from([unused]), bytes)
const yes = der(0x01, Buffer.from([0xff]))
/** The numbers of an object identifier as bytes, in hexadecimal digits. */
const object = (digits: string): Buffer => der(0x06, Buffer.from(digits, 'hex'))

const signatureAlgorithm = sequence(object('2a8648ce3d040302')) // ecdsa-with-SHA256
const nameOf = (commonName: string): Buffer => sequence(der(0x31, sequence(object('550403'), der(0x0c, Buffer.from(commonName)))))
/** Years from 2050 on need the longer form. */
function time(ms: number): Buffer {
  const digits = `${isoTime(ms).replace(/\.\d+|\D/g, '')}Z`
  return digits < '2050' ? der(0x17, Buffer.from(digits.slice(2))) : der(0x18, Buffer.from(digits))
}
const extension = (id: string, value: Uint8Array, { isCritical = false } = {}): Buffer =>
  sequence(object(id), ...(isCritical ? [yes] : []), octets(value))

const hostName = (host: string): Buffer => (isIP(host) === 0 ? der(0x82, Buffer.from(host)) : der(0x87, addressBytes(host)!))

/** The certificate in PEM. */
export function issueCertificate({ subject, key, issuer, hosts, serial, from, until }: CertificateWish): string {
  const publicKeyOf = (one: KeyObject): Buffer => createPublicKey(one).export({ format: 'der', type: 'spki' })
  /** The usual identifier: a digest that lets a client find the certificate of the issuer. */
  const idOf = (one: KeyObject): Buffer => createHash('sha1').update(publicKeyOf(one)).digest()
  const signer = issuer ?? { subject, key }
  const extensions = [
    extension('551d0e', octets(idOf(key))),
    extension('551d23', sequence(der(0x80, idOf(signer.key)))),
    extension('551d13', hosts ? sequence() : sequence(yes), { isCritical: true }),
    // An authority signs certificates, and a server its handshakes.
    extension('551d0f', hosts ? bits(7, Buffer.from([0x80])) : bits(1, Buffer.from([0x06])), { isCritical: true }),
    ...(hosts
      ? [
          extension('551d25', sequence(object('2b06010505070301'), object('2b06010505070302'))), // for servers and clients
          extension('551d11', sequence(...hosts.map(hostName))),
        ]
      : []),
  ]
  const content = sequence(
    der(0xa0, der(0x02, Buffer.from([2]))), // version 3
    der(0x02, Buffer.from([0x01]), serial), // The first byte keeps the number positive.
    signatureAlgorithm,
    nameOf(signer.subject),
    sequence(time(from), time(until)),
    nameOf(subject),
    publicKeyOf(key),
    der(0xa3, sequence(...extensions)),
  )
  return new X509Certificate(sequence(content, signatureAlgorithm, bits(0, sign('sha256', content, signer.key)))).toString()
}
