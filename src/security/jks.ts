/**
 * Java's own key stores, JKS and JCEKS. JCEKS begins with 0xcececece, and encrypts its keys with triple DES.
 *
 *     store    := 0xfeedfeed version:int32 count:int32 entry… sha1
 *     entry    := 1 alias date:int64 key:bytes count:int32 certificate…  |  2 alias date:int64 certificate
 *     certificate := type size:int32 der
 *     key      := PKCS#8 EncryptedPrivateKeyInfo of: salt, key xor sha1 chain, sha1     (aliases and types have an int16 size)
 */
import { createDecipheriv, createHash, timingSafeEqual } from 'node:crypto'
import { Reader } from '../wire/reader.ts'
import { derValues, iterationsOf, oidOf, part, partsOf, type DerValue } from './der.ts'
import { StoreError, type StoreContent, type StoredCertificate } from './store-content.ts'

export const isJks = (bytes: Buffer): boolean => bytes.length > 12 && [0xfeedfeed, 0xcececece].includes(bytes.readUInt32BE(0))
const sha1Size = 20
const tripleDes = '1.3.6.1.4.1.42.2.19.1'
const wrongKeyPassword = 'the password of the key is wrong, or it is damaged'

/** The password only protects the check sum: without one, Java reads the certificates unchecked. */
export function readJks(bytes: Buffer, password: string | null): StoreContent {
  const body = bytes.subarray(0, -sha1Size)
  if (password !== null) {
    const digest = createHash('sha1').update(wide(password)).update('Mighty Aphrodite').update(body).digest()
    if (!timingSafeEqual(digest, bytes.subarray(-sha1Size))) throw new StoreError('the password is wrong, or it is damaged')
  }
  const reader = new Reader(body)
  reader.int32()
  const version = reader.int32()
  const count = reader.int32()
  const keys: ((password: string) => Buffer)[] = []
  const certificates: StoredCertificate[] = []
  const text = (): string => reader.utf8(reader.int16())
  const block = (): Buffer => reader.copy(reader.int32())
  const certificate = (role: StoredCertificate['role']): void => {
    if (version === 2) text()
    certificates.push({ der: block(), role })
  }
  for (let entry = 0; entry < count; entry++) {
    const kind = reader.int32()
    const alias = text()
    reader.int64()
    if (kind === 2) certificate('trusted')
    else if (kind === 1) {
      const [algorithm, { content }] = partsOf(derValues(block())[0])
      keys.push((keyPassword) =>
        oidOf(part(algorithm, 0)) === tripleDes ? decrypt(content, part(algorithm, 1), keyPassword) : unlock(content, keyPassword),
      )
      for (let index = 0, chainCount = reader.int32(); index < chainCount; index++) certificate(index === 0 ? 'own' : 'signer')
    } else if (kind === 3)
      throw new StoreError(`its entry ${alias} is a secret key, which only Java can read. Remove it with keytool -delete`)
    else throw new StoreError(`it has an entry of the unknown kind ${kind}`)
  }
  return { keys, certificates }
}

/** Java's PBEWithMD5AndTripleDES: each half of the salt gives half of the key and the initialization vector. */
function decrypt(locked: Buffer, parameters: DerValue, password: string): Buffer {
  const [{ content: salt }, iterations] = partsOf(parameters)
  const count = iterationsOf(iterations)
  const secret = Buffer.from(password, 'latin1')
  const halves = [Buffer.from(salt.subarray(0, 4)), salt.subarray(4)]
  if (halves[0].equals(halves[1])) halves[0].reverse()
  const derived = Buffer.concat(
    halves.map((half) => {
      let hash = half
      for (let round = 0; round < count; round++) hash = createHash('md5').update(hash).update(secret).digest()
      return hash
    }),
  )
  try {
    const decipher = createDecipheriv('des-ede3-cbc', derived.subarray(0, 24), derived.subarray(24))
    return Buffer.concat([decipher.update(locked), decipher.final()])
  } catch (cause) {
    throw new StoreError(wrongKeyPassword, { cause })
  }
}
function unlock(locked: Buffer, password: string): Buffer {
  const secret = wide(password)
  const encrypted = locked.subarray(sha1Size, -sha1Size)
  const key = Buffer.alloc(encrypted.length)
  let mask = locked.subarray(0, sha1Size)
  for (let at = 0; at < key.length; at++) {
    if (at % sha1Size === 0) mask = createHash('sha1').update(secret).update(mask).digest()
    key[at] = encrypted[at] ^ mask[at % sha1Size]
  }
  if (!timingSafeEqual(createHash('sha1').update(secret).update(key).digest(), locked.subarray(-sha1Size)))
    throw new StoreError(wrongKeyPassword)
  return key
}
const wide = (password: string): Buffer => Buffer.from(password, 'utf16le').swap16()
