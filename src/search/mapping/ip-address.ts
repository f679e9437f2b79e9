/** IP addresses as terms of 32 hexadecimal digits, whose order is that of the addresses. */
import { isIPv4 } from 'node:net'
import { addressBytes, addressGroups } from '../../text/ip-address.ts'

const v4Prefix = '00000000000000000000ffff'

const hexBytes = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'))

/** Parses the text in one pass, because most log lines have an address. Undefined if it is not an IPv4 address. */
function v4Term(text: string): string | undefined {
  let term = v4Prefix
  let byte = -1
  let parts = 0
  for (let at = 0; at <= text.length; at++) {
    const digit = at === text.length ? -1 : text.charCodeAt(at) - 48
    if (digit >= 0 && digit <= 9) {
      if (byte === 0) return undefined
      byte = byte === -1 ? digit : byte * 10 + digit
      if (byte > 255) return undefined
    } else if ((digit === -2 || digit === -1) && byte !== -1 && parts < 4 && (digit === -2) === at < text.length) {
      term += hexBytes[byte]
      byte = -1
      parts++
    } else return undefined
  }
  return parts === 4 ? term : undefined
}

export function addressTerm(text: string): string | undefined {
  return v4Term(text) ?? (text.includes('%') ? undefined : addressBytes(text)?.toString('hex'))
}
export function addressText(term: string): string {
  if (term.startsWith(v4Prefix)) return [24, 26, 28, 30].map((at) => parseInt(term.slice(at, at + 2), 16)).join('.')
  const groups = addressGroups(Buffer.from(term, 'hex'))
  // The longest run of zeros, at least two, becomes `::`.
  let from = -1
  let length = 1
  for (let start = 0; start < 8; start++) {
    let end = start
    while (end < 8 && groups[end] === '0') end++
    if (end - start > length) {
      from = start
      length = end - start
    }
  }
  if (from === -1) return groups.join(':')
  return `${groups.slice(0, from).join(':')}::${groups.slice(from + length).join(':')}`
}
/** The first and the last address of `10.0.0.0/8`. */
export function blockBounds(text: string): { from: string; to: string } | undefined {
  const [address, length] = text.split('/')
  const term = addressTerm(address)
  const size = Number(length)
  if (term === undefined || length === undefined || !/^\d+$/.test(length) || size > (isIPv4(address) ? 32 : 128)) return undefined
  const bits = isIPv4(address) ? size + 96 : size
  const value = BigInt(`0x${term}`)
  const rest = (1n << BigInt(128 - bits)) - 1n
  const hex = (one: bigint): string => one.toString(16).padStart(32, '0')
  return { from: hex(value & ~rest), to: hex(value | rest) }
}
