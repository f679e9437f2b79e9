import fc from 'fast-check'
import { expect, test } from 'vitest'
import { DateFormat } from '../../src/text/date-pattern/joda.ts'
import { DateFormatError } from '../../src/text/date-pattern/pattern.ts'
import { TimeZones } from '../../src/text/time-zones.ts'

const zones = new TimeZones()

test('a format can parse the dates that it has written', () => {
  const formats = [
    'yyyy-MM-dd HH:mm:ss.SSS ZZ',
    'EEE, dd MMM yyyy HH:mm:ss.SSS Z',
    'yyyyMMddHHmmssSSSZ',
    "D yyyy 'at' h:mm:ss.SSS a ZZ",
    "xxxx-'W'ww-e HH:mm:ss.SSS Z",
  ].map((pattern) => new DateFormat(pattern))
  fc.assert(
    fc.property(
      fc.constantFrom(...formats),
      fc.integer({ min: 0, max: 4_102_444_800_000 }),
      fc.constantFrom('UTC', '+05:30', '-0800'),
      (format, ms, zone) => {
        const read = format.read(format.write(ms, zone, zones))
        expect(read && zones.toUtc(read.zone!, read.localMs)).toBe(ms)
      },
    ),
  )
})
test('names of months in another language are valid only for that language', () => {
  const german = new DateFormat('dd. MMMM yyyy', 'de')
  expect(german.read('03. März 2026')).toEqual(new DateFormat('dd. MMMM yyyy').read('03. March 2026'))
  expect(german.read('03. March 2026')).toBeUndefined()
})
test.each(['31.02.2026', '00.01.2026', '01.13.2026', '1.1.2026 ', ''])('%j is not a date', (text) => {
  expect(new DateFormat('dd.MM.yyyy').read(text)).toBeUndefined()
})
test('an invalid pattern is refused', () => {
  expect(() => new DateFormat('yyyy-bb')).toThrow(DateFormatError)
  expect(() => new DateFormat("yyyy 'x")).toThrow("a ' is not closed")
})
test('daylight saving time: one hour is skipped in spring, and one comes twice in autumn', () => {
  const local = (text: string) => Date.parse(`${text}Z`)
  expect(zones.toUtc('Europe/Berlin', local('2026-03-29T02:30:00'))).toBeUndefined()
  expect(zones.toUtc('Europe/Berlin', local('2026-10-25T02:30:00'))).toBe(Date.parse('2026-10-25T00:30:00Z'))
  expect(zones.toUtc('Europe/Berlin', local('2026-07-01T12:00:00'))).toBe(Date.parse('2026-07-01T10:00:00Z'))
})
