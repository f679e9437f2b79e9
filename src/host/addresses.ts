/** What an IP address says about who can reach it. */
import { isIPv4 } from 'node:net'

/** Only this machine can connect. `address` may also be `localhost`. */
export function isLoopback(address: string): boolean {
  const plain = address.replace(/^::ffff:/i, '')
  return plain === 'localhost' || plain === '::1' || (isIPv4(plain) && plain.startsWith('127.'))
}
export const isEveryInterface = (address: string): boolean => address === '' || address === '0.0.0.0' || address === '::'
