/** Access control: the permissions of ACL lists, and the schemes that identify a connection. */
import { createHash, timingSafeEqual } from 'node:crypto'
import { addressBytes } from '../../text/ip-address.ts'
import { openAcl } from '../protocol/open-acl.ts'
import type { Acl, Id } from '../protocol/records.ts'

interface Scheme {
  /** Whether the id is valid in an ACL. */
  isValid(id: string): boolean
  /** Whether a connection with the id `known` of this scheme matches the id `wanted` of an ACL. */
  matches(known: string, wanted: string): boolean
  /** Whether ids of this scheme are authenticated. The ACL scheme `auth` stands for all authenticated ids of a connection. */
  readonly authenticated: boolean
}

/** Schemes by name. `world` and `auth` are not among them: `isAllowed` and `fixedAcl` handle them. `super` never appears in an ACL. */
export type Schemes = ReadonlyMap<string, Scheme>

export const builtInSchemes: Schemes = new Map<string, Scheme>([
  ['digest', { isValid: isDigestId, matches: (known, wanted) => known === wanted, authenticated: true }],
  ['ip', { isValid: (id) => parseNetwork(id) !== undefined, matches: isInNetwork, authenticated: false }],
])
/**
 * The scheme `sasl`: names of users that have logged in. The user `super` matches every id. The id `anyUser` stands for all users, if it is
 * given.
 */
export const saslScheme = (anyUser: string | undefined): Scheme => ({
  // A name may have the form of Kerberos: SERVICE/HOST@REALM.
  isValid: (id) => !id.includes('@') || /^[^/@]*(\/[^/@]*)?@[^/@]*$/.test(id),
  matches: (known, wanted) => known === wanted || known === 'super' || (anyUser !== undefined && wanted === anyUser),
  authenticated: true,
})

/** The scheme `x509`: subjects of certificates, such as `CN=alice,O=Example`. */
export const x509Scheme: Scheme = {
  isValid: (id) => id === '' || /^\s*[\w.]+\s*=/.test(id),
  matches: (known, wanted) => known === wanted,
  authenticated: true,
}

/** An id has two parts with a colon between them. Trailing colons are ignored, as in Apache's server: `a:b:` is valid, `a:` is not. */
function isDigestId(id: string): boolean {
  let end = id.length
  while (id[end - 1] === ':') end--
  return id.slice(0, end).split(':').length === 2
}
/** The id of the scheme `digest`: `user:base64(hash(user:password))`. */
export function digestOf(userAndPassword: string, hash = 'sha1'): string {
  const [user] = userAndPassword.split(':', 1)
  return `${user}:${createHash(hash).update(userAndPassword).digest('base64')}`
}
/** Compares two secrets in a time that does not depend on how much of them is equal. */
export function isSameSecret(one: string, other: string): boolean {
  const [left, right] = [Buffer.from(one), Buffer.from(other)]
  return left.length === right.length && timingSafeEqual(left, right)
}

/** Whether the list grants a connection with these ids one of the permission bits `wanted`. */
export function isAllowed(acl: readonly Acl[], wanted: number, ids: readonly Id[], schemes: Schemes): boolean {
  if (acl === openAcl || acl.length === 0) return true
  for (const { perms, id } of acl) if (perms & wanted && id.scheme === 'world' && id.id === 'anyone') return true
  for (const { scheme } of ids) if (scheme === 'super') return true
  for (const { perms, id } of acl) {
    if (!(perms & wanted)) continue
    const scheme = schemes.get(id.scheme)
    if (!scheme) continue
    for (const known of ids) if (known.scheme === id.scheme && scheme.matches(known.id, id.id)) return true
  }
  return false
}

/** Returns the list as it is stored, without duplicates and with `auth` expanded, or undefined if the list is invalid. */
export function fixedAcl(acl: readonly Acl[] | null, ids: readonly Id[], schemes: Schemes): Acl[] | undefined {
  if (!acl || acl.length === 0) return undefined
  if (acl === openAcl) return openAcl as Acl[]
  const fixed: Acl[] = []
  const add = (entry: Acl): void => {
    if (!fixed.some(({ perms, id }) => perms === entry.perms && id.scheme === entry.id.scheme && id.id === entry.id.id)) fixed.push(entry)
  }
  for (const entry of acl) {
    const { scheme, id } = entry.id
    if (scheme === 'world') {
      if (id !== 'anyone') return undefined
      add(entry)
    } else if (scheme === 'auth') {
      let found = false
      for (const known of ids) {
        if (!schemes.get(known.scheme)?.authenticated) continue
        found = true
        add({ perms: entry.perms, id: known })
      }
      if (!found) return undefined
    } else {
      if (!schemes.get(scheme)?.isValid(id)) return undefined
      add(entry)
    }
  }
  return fixed
}
/** The list as getACL returns it to a client without the ADMIN permission: user names without their digests. */
export function maskedAcl(acl: readonly Acl[]): Acl[] {
  return acl.map(({ perms, id }) =>
    id.scheme === 'digest'
      ? { perms, id: { scheme: id.scheme, id: `${id.id.slice(0, Math.max(0, id.id.indexOf(':')))}:x` } }
      : { perms, id },
  )
}

// network := address [ '/' bits ]
function parseNetwork(text: string): { bytes: Buffer; bits: number } | undefined {
  const [address, suffix, ...rest] = text.split('/')
  const bytes = addressBytes(address)
  if (!bytes || rest.length > 0) return undefined
  const bits = suffix === undefined ? bytes.length * 8 : /^\d+$/.test(suffix) ? Number(suffix) : -1
  return bits < 0 || bits > bytes.length * 8 ? undefined : { bytes, bits }
}
function isInNetwork(known: string, wanted: string): boolean {
  const network = parseNetwork(wanted)
  const address = addressBytes(known)
  if (!network || !address || address.length !== network.bytes.length) return false
  for (let at = 0, bits = network.bits; bits > 0; at++, bits -= 8) {
    const mask = bits >= 8 ? 0xff : (0xff << (8 - bits)) & 0xff
    if ((address[at] ^ network.bytes[at]) & mask) return false
  }
  return true
}
