/** The znodes of delegation tokens. They do not contain the secret part, which brokers derive from the id. */
import { desanitize, sanitize } from '../config-store.ts'
import type { TokenFacts } from '../token-store.ts'
import { asList, asText, encodeZnode, parseZnode, ZnodeError, type Json } from './znode-json.ts'
import { paths } from './znode-paths.ts'

export function encodeToken({ id, owner, requester, renewers, issuedAt, expiresAt, endsAt }: TokenFacts): Buffer {
  return encodeZnode({
    version: 3,
    owner: sanitize(owner),
    tokenRequester: sanitize(requester),
    renewers: renewers.map(sanitize),
    issueTimestamp: issuedAt,
    maxTimestamp: endsAt,
    expiryTimestamp: expiresAt,
    tokenId: id,
  })
}
export function decodeToken(id: string, data: Uint8Array | null): TokenFacts {
  const path = paths.token(id)
  const json = parseZnode(path, data)
  const time = (key: string): number => {
    const value = json[key]
    if (typeof value !== 'number' || !Number.isSafeInteger(value)) throw new ZnodeError(path, `has no time as '${key}'`)
    return value
  }
  const principal = (value: Json | undefined): string => desanitize(asText(path, 'a principal', value))
  const owner = principal(json.owner)
  return {
    id,
    owner,
    // Older releases have written none.
    requester: json.tokenRequester === undefined ? owner : principal(json.tokenRequester),
    renewers: asList(path, 'renewers', json.renewers).map(principal),
    issuedAt: time('issueTimestamp'),
    expiresAt: time('expiryTimestamp'),
    endsAt: time('maxTimestamp'),
  }
}
