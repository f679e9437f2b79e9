/** IP addresses as bytes. Node decides what an address is: `ipaddr.js` also takes `010.1`, and reads `::1.2.3.4` as `::ffff:1.2.3.4`. */
import { isIPv4, isIPv6 } from 'node:net'

/** Four or sixteen bytes, or undefined if the text is not an address. The zone of an IPv6 address (`%eth0`) is ignored. */
export function addressBytes(text: string): Buffer | undefined {
  if (isIPv4(text)) return Buffer.from(bytesOf(text))
  const [plain] = text.split('%')
  if (!isIPv6(plain)) return undefined
  const [head, tail] = plain.split('::')
  const [bytes, end] = [bytesOf(head), bytesOf(tail)]
  while (bytes.length + end.length < 16) bytes.push(0)
  return Buffer.from(bytes.concat(end))
}
function bytesOf(groups: string | undefined): number[] {
  const bytes: number[] = []
  for (const group of groups ? groups.split(':') : []) {
    const value = Number.parseInt(group, 16)
    if (group.includes('.')) bytes.push(...group.split('.').map(Number))
    else bytes.push(value >> 8, value & 0xff)
  }
  return bytes
}
/** The eight groups of an IPv6 address, without leading zeros. */
export const addressGroups = (bytes: Buffer): string[] => [0, 2, 4, 6, 8, 10, 12, 14].map((at) => bytes.readUInt16BE(at).toString(16))
