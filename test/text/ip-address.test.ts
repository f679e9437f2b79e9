import fc from 'fast-check'
import { expect, test } from 'vitest'
import { addressBytes, addressGroups } from '../../src/text/ip-address.ts'

test('an IPv6 address has the groups that a URL reads in it', () => {
  const canonical = (address: string): string => new URL(`http://[${address}]`).host
  fc.assert(fc.property(fc.ipV6(), (address) => canonical(addressGroups(addressBytes(address)!).join(':')) === canonical(address)))
})
test.each([
  ['10.0.0.255', '0a0000ff'],
  ['::1.2.3.4', '00000000000000000000000001020304'],
  ['::ffff:1.2.3.4', '00000000000000000000ffff01020304'],
  ['fe80::1%br-0a.1', 'fe800000000000000000000000000001'],
])('%s has the bytes %s', (address, hex) => {
  expect(addressBytes(address)?.toString('hex')).toBe(hex)
})
test.each(['', '010.0.0.1', '10.1', '0x7f.0.0.1', '10.0.0.1%eth0', '1::2::3', '1:2:3:4:5:6:7', ' ::1'])('%j is not an address', (text) => {
  expect(addressBytes(text)).toBeUndefined()
})
