/** JSON Web Tokens: signed ones (RFC 7515, RFC 7519) with the public keys that verify them (RFC 7517), and unsecured ones for tests. */
import { createPublicKey, type KeyObject } from 'node:crypto'

/** A token that is not accepted. The message has no part of the token. */
export class TokenError extends Error {
  override readonly name = 'TokenError'
}
type Claims = Readonly<Record<string, unknown>>
export interface Token {
  readonly header: Claims
  readonly claims: Claims
  readonly text: string
}

export function parseToken(text: string): Token {
  const parts = text.split('.')
  if (parts.length !== 3 || parts.some((part) => !/^[\w-]*$/.test(part))) throw new TokenError('the token does not have three parts')
  const read = (part: string, what: string): Claims => {
    let value: unknown
    try {
      value = JSON.parse(Buffer.from(part, 'base64url').toString())
    } catch (cause) {
      throw new TokenError(`the ${what} of the token is not JSON`, { cause })
    }
    if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new TokenError(`the ${what} of the token is no object`)
    return value as Claims
  }
  return { header: read(parts[0], 'header'), claims: read(parts[1], 'content'), text }
}
/** A token without a signature: its receiver has to trust the sender. */
export function unsecuredToken(claims: Claims): string {
  const text = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  return `${text({ alg: 'none' })}.${text(claims)}.`
}
/** A time in the token, in ms since 1970. */
export function timeIn({ claims }: Pick<Token, 'claims'>, name: 'exp' | 'iat' | 'nbf'): number | undefined {
  const seconds = claims[name]
  if (seconds === undefined || seconds === null) return undefined
  if (typeof seconds !== 'number' || !Number.isFinite(seconds)) throw new TokenError(`the claim ${name} is no time`)
  return seconds * 1000
}

/** A public key of the issuer, with what its document says about its use. */
export interface VerificationKey {
  readonly id: unknown
  readonly algorithm: unknown
  /** `RSA`, or the name of a curve. */
  readonly kind: unknown
  readonly key: KeyObject
}
const bitsMin = 2048

/** The keys in a JSON Web Key Set that can verify signatures. Throws a TokenError for another document. */
export function keysIn(document: string): VerificationKey[] {
  let set: { keys?: unknown }
  try {
    set = JSON.parse(document) as typeof set
  } catch (cause) {
    throw new TokenError('it is not JSON', { cause })
  }
  if (!Array.isArray(set?.keys)) throw new TokenError('it has no list `keys`')
  return set.keys.flatMap((jwk: Record<string, unknown> | null) => {
    // Other kinds of keys are secrets or serve other purposes.
    if (!['RSA', 'EC', 'OKP'].includes(String(jwk?.kty)) || (jwk!.use !== undefined && jwk!.use !== 'sig')) return []
    try {
      const key = createPublicKey({ key: jwk as Record<string, string>, format: 'jwk' })
      return key.asymmetricKeyType === 'rsa' && (key.asymmetricKeyDetails?.modulusLength ?? 0) < bitsMin
        ? []
        : [{ id: jwk!.kid, algorithm: jwk!.alg, kind: jwk!.kty === 'RSA' ? 'RSA' : jwk!.crv, key }]
    } catch {
      return []
    }
  })
}

/** The kind of key for each algorithm. `none` and algorithms with shared secrets are not among them. */
const keyKinds: ReadonlyMap<unknown, string> = new Map([
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'].map((name) => [name, 'RSA'] as const),
  ...Object.entries({ ES256: 'P-256', ES384: 'P-384', ES512: 'P-521', EdDSA: 'Ed25519' }),
])

/** The keys that the token may be signed with. Throws a TokenError for an algorithm that does not prove who signed. */
function keysFor({ header: { alg, kid, crit } }: Token, keys: readonly VerificationKey[]): VerificationKey[] {
  if (!keyKinds.has(alg)) throw new TokenError('the token is not signed, or with an algorithm that is not accepted')
  // An extension that must be understood.
  if (crit !== undefined) throw new TokenError('the token has an extension that is not known')
  return keys.filter(
    ({ id, algorithm, kind }) =>
      (kid === undefined || kid === id) && (algorithm === undefined || algorithm === alg) && kind === keyKinds.get(alg),
  )
}
/** Whether one of the keys may have signed the token. If not, the issuer may have new keys. */
export const hasKeyFor = (token: Token, keys: readonly VerificationKey[]): boolean => keysFor(token, keys).length > 0

/** The library only verifies. Its key sets would refuse a key that has its private part or other `key_ops`. */
export async function isSignedBy(keys: readonly VerificationKey[], token: Token): Promise<boolean> {
  const { compactVerify } = await import('jose/jws/compact/verify')
  const results = await Promise.allSettled(keysFor(token, keys).map(({ key }) => compactVerify(token.text, key)))
  return results.some(({ status }) => status === 'fulfilled')
}
