/**
 * PKCS#12 (RFC 7292): private keys and certificates under a password, as keytool and openssl write them.
 */
import { createDecipheriv, createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto'
import { derValues, iterationsOf, oidOf, part, partsOf, type DerValue } from './der.ts'
import { decryptRc2 } from './rc2.ts'
import { StoreError, type StoreContent, type StoredCertificate } from './store-content.ts'

const oids = {
  data: '1.2.840.113549.1.7.1',
  encryptedData: '1.2.840.113549.1.7.6',
  keyBag: '1.2.840.113549.1.12.10.1.1',
  shroudedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certBag: '1.2.840.113549.1.12.10.1.3',
  pbes2: '1.2.840.113549.1.5.13',
  /** A key and its certificate have the same values in these attributes. */
  localKeyId: '1.2.840.113549.1.9.21',
  friendlyName: '1.2.840.113549.1.9.20',
  /** keytool marks the certificates with it that were imported to be trusted. */
  trusted: '2.16.840.1.113894.746875.1.1',
} as const
const digests: Readonly<Record<string, string>> = {
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
}
const ciphers: Readonly<Record<string, { name: string; keySize: number }>> = {
  '2.16.840.1.101.3.4.1.2': { name: 'aes-128-cbc', keySize: 16 },
  '2.16.840.1.101.3.4.1.22': { name: 'aes-192-cbc', keySize: 24 },
  '2.16.840.1.101.3.4.1.42': { name: 'aes-256-cbc', keySize: 32 },
  '1.2.840.113549.3.7': { name: 'des-ede3-cbc', keySize: 24 },
}
/** With a key derived by SHA-1: what keytool wrote before 2021. */
const oldCiphers: Readonly<Record<string, { name: string; keySize: number }>> = {
  '1.2.840.113549.1.12.1.3': { name: 'des-ede3-cbc', keySize: 24 },
  '1.2.840.113549.1.12.1.5': { name: 'rc2', keySize: 16 },
  '1.2.840.113549.1.12.1.6': { name: 'rc2', keySize: 5 },
}

interface Bag {
  readonly kind: string
  readonly value: DerValue
  readonly attributes: ReadonlyMap<string, Buffer>
}

/** Without a password, Java reads what is not encrypted, and leaves the check sum unchecked. */
export function readPkcs12(bytes: Buffer, password: string | null): StoreContent {
  const [, authSafe, mac] = partsOf(part({ tag: 0, content: bytes, whole: bytes }, 0))
  const safe = part(authSafe, 1, 0).content
  const isOpen = !mac || fitsMac(mac, safe, password ?? '')
  if (!isOpen && password !== null) throw new StoreError('the password is wrong, or it is damaged')
  const bags = partsOf(part({ tag: 0, content: safe, whole: safe }, 0)).flatMap((info) => {
    const kind = oidOf(part(info, 0))
    if (kind === oids.data) return bagsIn(part(info, 1, 0).content)
    if (kind !== oids.encryptedData) throw new StoreError(`a part of it is protected in a way that is not supported (${kind})`)
    if (!isOpen) throw new StoreError('its certificates are encrypted, and no password is set')
    const [, algorithm, encrypted] = partsOf(part(info, 1, 0, 1))
    return bagsIn(decrypt(algorithm, encrypted.content, password ?? ''))
  })
  const keys = bags.filter(({ kind }) => kind === oids.keyBag || kind === oids.shroudedKeyBag)
  const certificates = bags.filter(({ kind }) => kind === oids.certBag)
  const sharing = (attribute: string, key: Bag): Bag | undefined => {
    const wanted = key.attributes.get(attribute)
    return wanted && certificates.find(({ attributes }) => attributes.get(attribute)?.equals(wanted))
  }
  const own = new Set(keys.map((key) => sharing(oids.localKeyId, key) ?? sharing(oids.friendlyName, key)))
  const roleOf = (bag: Bag): StoredCertificate['role'] => (bag.attributes.has(oids.trusted) ? 'trusted' : own.has(bag) ? 'own' : 'signer')
  return {
    keys: keys.map(
      ({ kind, value }) =>
        (keyPassword) =>
          kind === oids.keyBag ? value.whole : decrypt(part(value, 0), part(value, 1).content, keyPassword),
    ),
    certificates: certificates.map((bag) => ({ der: part(bag.value, 1, 0).content, role: roleOf(bag) })),
  }
}

const bagsIn = (bytes: Buffer): Bag[] =>
  partsOf(derValues(bytes)[0]).map((bag) => {
    const attributes = partsOf(bag)[2]
    return {
      kind: oidOf(part(bag, 0)),
      value: part(bag, 1, 0),
      attributes: new Map((attributes ? partsOf(attributes) : []).map((each) => [oidOf(part(each, 0)), part(each, 1).content])),
    }
  })

function fitsMac(mac: DerValue, safe: Buffer, password: string): boolean {
  const [info, salt, iterations] = partsOf(mac)
  const digest = digests[oidOf(part(info, 0, 0))]
  if (!digest) throw new StoreError('its check sum has a digest that is not supported')
  const expected = part(info, 1).content
  const key = deriveKey({ digest, purpose: 3, password, salt: salt.content, iterations: iterationsOf(iterations), size: expected.length })
  const actual = createHmac(digest, key).update(safe).digest()
  return actual.length === expected.length && timingSafeEqual(actual, expected)
}

function decrypt(algorithm: DerValue, data: Buffer, password: string): Buffer {
  const kind = oidOf(part(algorithm, 0))
  let cipher: { name: string; key: Buffer; iv: Buffer }
  if (kind === oids.pbes2) {
    const [kdf, encryption] = partsOf(part(algorithm, 1))
    const [salt, iterations, ...more] = partsOf(part(kdf, 1))
    const pseudoRandom = more.find(({ tag }) => tag === 0x30)
    const digest = pseudoRandom ? digests[oidOf(part(pseudoRandom, 0))] : 'sha1'
    const found = ciphers[oidOf(part(encryption, 0))]
    if (!digest || !found) throw new StoreError('it is encrypted in a way that is not supported')
    const key = pbkdf2Sync(password, salt.content, iterationsOf(iterations), found.keySize, digest)
    cipher = { name: found.name, key, iv: part(encryption, 1).content }
  } else {
    const old = oldCiphers[kind]
    if (!old) throw new StoreError('it is encrypted in a way that is not supported')
    const [salt, iterations] = partsOf(part(algorithm, 1))
    const derive = (purpose: number, size: number): Buffer =>
      deriveKey({ digest: 'sha1', purpose, password, salt: salt.content, iterations: iterationsOf(iterations), size })
    cipher = { name: old.name, key: derive(1, old.keySize), iv: derive(2, 8) }
    if (old.name === 'rc2') return decryptRc2(data, cipher.key, cipher.iv)
  }
  try {
    const decipher = createDecipheriv(cipher.name, cipher.key, cipher.iv)
    return Buffer.concat([decipher.update(data), decipher.final()])
  } catch (cause) {
    throw new StoreError('the password of the key is wrong, or it is damaged', { cause })
  }
}

/** The key derivation of PKCS#12 (RFC 7292, appendix B.2). */
function deriveKey({
  digest,
  purpose,
  password,
  salt,
  iterations,
  size,
}: {
  digest: string
  purpose: number
  password: string
  salt: Buffer
  iterations: number
  size: number
}): Buffer {
  const blockSize = /sha(384|512)/.test(digest) ? 128 : 64
  const repeated = (bytes: Buffer): Buffer => {
    const filled = Buffer.alloc(Math.ceil(bytes.length / blockSize) * blockSize)
    for (let at = 0; at < filled.length; at++) filled[at] = bytes[at % bytes.length]
    return filled
  }
  const input = Buffer.concat([repeated(salt), repeated(Buffer.from(`${password}\0`, 'utf16le').swap16())])
  const result: Buffer[] = []
  for (let made = 0; made < size;) {
    let hash = createHash(digest).update(Buffer.alloc(blockSize, purpose)).update(input).digest()
    for (let round = 1; round < iterations; round++) hash = createHash(digest).update(hash).digest()
    result.push(hash)
    made += hash.length
    const addend = repeated(hash).subarray(0, blockSize)
    for (let start = 0; start < input.length; start += blockSize) {
      let carry = 1
      for (let at = blockSize - 1; at >= 0; at--) {
        carry += input[start + at] + addend[at]
        input[start + at] = carry & 0xff
        carry >>= 8
      }
    }
  }
  return Buffer.concat(result).subarray(0, size)
}
