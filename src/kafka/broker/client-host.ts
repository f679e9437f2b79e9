/** A client's address as Java prints it (`InetAddress.toString` without a name), for group records and DescribeGroups. */
import { addressBytes, addressGroups } from '../../text/ip-address.ts'

/** An IPv6 address has all eight groups, and keeps its zone. */
export function javaHostOf(address: string): string {
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(address)
  if (mapped) return `/${mapped[1]}`
  const bytes = address.includes(':') ? addressBytes(address) : undefined
  return `/${bytes ? address.replace(/^[^%]*/, addressGroups(bytes).join(':')) : address}`
}
