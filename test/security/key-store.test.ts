/** Stores as keytool and openssl write them. Their password is `hush-hush`, that of some keys `other-hush`. */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { readIdentity, readTrusted } from '../../src/security/key-store.ts'
import { StoreError } from '../../src/security/store-content.ts'
import { ciphersOf, versionsOf } from '../../src/security/tls.ts'

const store = (name: string): Buffer => readFileSync(join(import.meta.dirname, 'stores', name))
const password = 'hush-hush'
const namesIn = (chain: string): string[] =>
  chain.match(/-----BEGIN.*?-----END CERTIFICATE-----/gs)!.map((pem) => new X509Certificate(pem).subject.split('\n').at(-1)!)
const plain = readIdentity(store('server.pem'), { password: null })

test.each([
  ['server.pem', { password: null }],
  ['server-locked.pem', { password: null, keyPassword: 'other-hush' }],
  ['server.p12', { password }],
  ['server-3des.p12', { password }],
  ['old.p12', { password }],
  ['server-rc2.p12', { password }],
  ['server.jks', { password, keyPassword: 'other-hush' }],
  ['server.jceks', { password, keyPassword: 'other-hush' }],
])('%s has the key and its chain', (name, passwords) => {
  const { key, chain } = readIdentity(store(name), passwords)
  expect(key).toBe(plain.key)
  expect(namesIn(chain)).toEqual(['CN=localhost', 'CN=Test authority'])
})

test.each(['ca.pem', 'trust.p12', 'trust.jks'])('%s has the trusted authority', (name) => {
  expect(readTrusted(store(name), { password }).map((pem) => namesIn(pem)[0])).toEqual(['CN=Test authority'])
})

const trustedIn = (name: string, given: string | null): string[] =>
  readTrusted(store(name), { password: given })
    .map((pem) => namesIn(pem)[0])
    .sort()

test('a trust store needs no password unless its certificates are encrypted, and a wrong one is refused', () => {
  for (const name of ['trust.jks', 'trust-plain.p12']) {
    expect(trustedIn(name, null)).toEqual(['CN=Test authority'])
    expect(() => trustedIn(name, 'wrong')).toThrow('the password is wrong')
  }
  expect(() => trustedIn('trust.p12', null)).toThrow('its certificates are encrypted, and no password is set')
})

test('a trust store may hold a key with another password', () => {
  for (const given of [password, null]) expect(trustedIn('with-key.jks', given)).toEqual(['CN=Test authority', 'CN=localhost'])
})

test.each(['server.p12', 'server-3des.p12', 'server.jks', 'server.jceks'])(
  'the key store %s trusts its own certificate, and not the signer in its chain',
  (name) => {
    expect(trustedIn(name, password)).toEqual(['CN=localhost'])
  },
)

test('a damaged store without a check of its sum gives certificates or a StoreError', () => {
  const whole = store('with-key.jks')
  fc.assert(
    fc.property(fc.nat(whole.length - 1), fc.nat(255), (at, byte) => {
      try {
        expect(readTrusted(Buffer.from(whole).fill(byte, at, at + 1), { password: null })).not.toEqual([])
      } catch (error) {
        expect(error).toBeInstanceOf(StoreError)
      }
    }),
  )
})

test('an unreadable store is refused with the reason, and never with a password', () => {
  for (const [name, passwords, words] of [
    ['server.p12', { password: 'wrong' }, 'the password is wrong'],
    ['server.jks', { password: 'wrong' }, 'the password is wrong'],
    ['server.jks', { password }, 'the password of the key is wrong'],
    ['server.jceks', { password, keyPassword: 'wrong' }, 'the password of the key is wrong'],
    ['server-locked.pem', { password: null }, 'the password is missing or wrong'],
    ['ca.pem', { password: null }, 'no private key'],
    ['trust.p12', { password }, 'no private key'],
  ] as const) {
    expect(() => readIdentity(store(name), passwords), name).toThrow(words)
    expect(() => readIdentity(store(name), passwords), name).not.toThrow('hush')
  }
  expect(() => readTrusted(Buffer.from('nonsense'), { password })).toThrow('neither PEM nor PKCS#12 nor JKS')
  for (const name of ['server.p12', 'server.jks'])
    for (let size = 0; size < store(name).length; size += 97)
      expect(() => readIdentity(store(name).subarray(0, size), { password })).toThrow(/damaged|neither/)
})

test("versions and ciphers are known by Java's names", () => {
  expect(versionsOf(['TLSv1.3', 'TLSv1.2'])).toEqual({ minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' })
  expect(() => versionsOf(['SSLv3'])).toThrow('SSLv3')
  expect(ciphersOf(['TLS_AES_128_GCM_SHA256', 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384'])).toEqual({
    ciphers: 'TLS_AES_128_GCM_SHA256:ECDHE-RSA-AES256-GCM-SHA384',
  })
  expect(ciphersOf(['TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256'])).toEqual({ ciphers: 'ECDHE-ECDSA-AES128-SHA256', only: 'TLSv1.2' })
  expect(() => ciphersOf(['TLS_RSA_WITH_RC4_128_MD5'])).toThrow('RC4')
})

test('obsolete versions and ciphers may be in a list beside current ones, and misspelled ones may not', () => {
  expect(versionsOf(['TLSv1.2', 'SSLv3', 'SSLv2Hello'])).toEqual({ minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' })
  expect(() => versionsOf(['TLSv1.2', 'TLS1.3'])).toThrow('TLS1.3')
  const obsolete = ['TLS_DHE_DSS_WITH_AES_256_GCM_SHA384', 'TLS_ECDH_RSA_WITH_AES_128_CBC_SHA', 'SSL_RSA_WITH_3DES_EDE_CBC_SHA']
  expect(ciphersOf([...obsolete, 'TLS_EMPTY_RENEGOTIATION_INFO_SCSV', 'TLS_AES_128_GCM_SHA256']).ciphers).toBe('TLS_AES_128_GCM_SHA256')
  expect(() => ciphersOf(['TLS_AES_128_GCM_SHA256', 'TLS_AES_256'])).toThrow('TLS_AES_256 is not')
})
