/** Host names and their addresses on Node, from the resolver of the system. */
import { lookup, lookupService } from 'node:dns/promises'

/** Those of IPv4 come first, as in Java. */
export async function addressesOf(host: string): Promise<string[]> {
  const found = await lookup(host, { all: true })
  return found.toSorted((one, other) => one.family - other.family).map(({ address }) => address)
}

/** The name of an address counts only if it has this address in turn, because the owner of an address can give it any name. */
export async function nameOf(address: string): Promise<string | undefined> {
  try {
    const { hostname } = await lookupService(address, 0)
    return hostname !== address && (await addressesOf(hostname)).includes(address) ? hostname : undefined
  } catch {
    return undefined
  }
}
