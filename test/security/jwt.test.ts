import { constants, createHmac, generateKeyPairSync, sign, type KeyObject } from 'node:crypto'
import { expect, test } from 'vitest'
import { isSignedBy, keysIn, parseToken } from '../../src/security/jwt.ts'

const text = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
const signed = (header: object, signature: (content: Buffer) => Buffer): string => {
  const content = `${text(header)}.${text({ sub: 'alice' })}`
  return `${content}.${signature(Buffer.from(content)).toString('base64url')}`
}
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 })
const small = generateKeyPairSync('rsa', { modulusLength: 1024 })
const ec = (namedCurve: string) => generateKeyPairSync('ec', { namedCurve })
const curves = { ES256: ec('P-256'), ES384: ec('P-384'), ES512: ec('P-521') }
const ed = generateKeyPairSync('ed25519')
const jwk = (key: KeyObject, more: object = {}) => ({ ...key.export({ format: 'jwk' }), ...more })
const setOf = (...keys: object[]) => keysIn(JSON.stringify({ keys }))
const all = setOf(jwk(rsa.publicKey, { kid: 'rsa' }), ...Object.values(curves).map(({ publicKey }) => jwk(publicKey)), jwk(ed.publicKey))
const isAccepted = (token: string, keys = all): Promise<boolean> => isSignedBy(keys, parseToken(token))

test('a token is accepted with each algorithm of public keys, and not when a byte differs', async () => {
  const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST }
  const tokens = [
    ...[256, 384, 512].flatMap((bits) => [
      signed({ alg: `RS${bits}` }, (content) => sign(`sha${bits}`, content, rsa.privateKey)),
      signed({ alg: `PS${bits}` }, (content) => sign(`sha${bits}`, content, { key: rsa.privateKey, ...pss })),
    ]),
    ...Object.entries(curves).map(([alg, { privateKey }]) =>
      signed({ alg }, (content) => sign(`sha${alg.slice(2)}`, content, { key: privateKey, dsaEncoding: 'ieee-p1363' })),
    ),
    signed({ alg: 'EdDSA' }, (content) => sign(null, content, ed.privateKey)),
  ]
  expect(await Promise.all(tokens.map((token) => isAccepted(token)))).toEqual(Array(10).fill(true))
  const other = text({ sub: 'mallory' })
  expect(await Promise.all(tokens.map((token) => isAccepted(token.replace(/\.[^.]+\./, `.${other}.`))))).toEqual(Array(10).fill(false))
})

test('a token that anyone could have made is refused', async () => {
  const withRsa = (content: Buffer): Buffer => sign('sha256', content, rsa.privateKey)
  // The public key as a shared secret, which a careless check would take.
  const pem = rsa.publicKey.export({ format: 'pem', type: 'spki' })
  await expect(isAccepted(signed({ alg: 'HS256' }, (content) => createHmac('sha256', pem).update(content).digest()))).rejects.toThrow(
    'not accepted',
  )
  await expect(isAccepted(signed({ alg: 'none' }, () => Buffer.alloc(0)))).rejects.toThrow('not signed')
  await expect(isAccepted(signed({ alg: 'RS256', crit: ['x'], x: 1 }, withRsa))).rejects.toThrow('extension')
  expect(await isAccepted(signed({ alg: 'RS256', kid: 'other' }, withRsa))).toBe(false)
  expect(await isAccepted(signed({ alg: 'RS256' }, withRsa), setOf(jwk(rsa.publicKey, { use: 'enc' })))).toBe(false)
  expect(await isAccepted(signed({ alg: 'RS256' }, withRsa), setOf(jwk(rsa.publicKey, { alg: 'PS256' })))).toBe(false)
  expect(setOf(jwk(small.publicKey), { kty: 'oct', k: 'c2VjcmV0' }, {})).toEqual([])
  for (const damaged of ['', 'a.b', 'a.b.c.d', `${text({ alg: 'RS256' })}.${text([])}.x`, 'e30.%%.x'])
    expect(() => parseToken(damaged), damaged).toThrow('the token')
  expect(() => keysIn('<html>')).toThrow('not JSON')
})
