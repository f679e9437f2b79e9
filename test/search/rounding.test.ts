import { expect, test } from 'vitest'
import { rounding } from '../../src/search/aggregation/rounding.ts'
import { DateFormats } from '../../src/search/dates/date-format.ts'
import { TimeZones } from '../../src/text/time-zones.ts'

const formats = new DateFormats(new TimeZones())

test.each([
  [{ fixed: '12h', zone: 'Europe/Berlin' }, '2026-03-29T00:00+01:00', '2026-03-29T12:00+02:00'],
  [{ fixed: '1d', zone: 'Europe/Berlin' }, '2026-10-25T00:00+02:00', '2026-10-26T00:00+01:00'],
  [{ fixed: '2h', zone: 'Europe/Berlin' }, '2026-03-29T03:00+02:00', '2026-03-29T04:00+02:00'],
  [{ fixed: '2h', zone: 'Europe/Berlin' }, '2026-10-25T02:00+02:00', '2026-10-25T02:00+01:00'],
  [{ calendar: 'day', zone: 'America/Santiago' }, '2024-09-08T01:00-03:00', '2024-09-09T00:00-03:00'],
])('when the clocks change, %j has one bucket from %s to %s', (interval, from, to) => {
  const { floor, next } = rounding(formats, interval)
  const [start, end] = [from, to].map(Date.parse)
  expect([floor(start), floor(end - 1), next(start), floor(end)]).toEqual([start, start, end, end])
})
