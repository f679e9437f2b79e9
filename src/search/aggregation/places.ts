/** Aggregations of points for maps: cells of a grid, the enclosing box, and the centre. */
import { illegalArgument } from '../body/errors.ts'
import { double, type Json } from '../body/json-text.ts'
import { placeOf } from '../mapping/geo-point.ts'
import { inside, type Aggregation, type Aggregator, type Group, type Run } from './aggregation.ts'
import { Buckets } from './buckets.ts'
import { eachRange, sourceOf } from './value-source.ts'

type TakePoint = (lat: number, lon: number, place: number, group: number) => void
const eachPoint = (aggregation: Aggregation, groups: readonly Group[], run: Run, take: TakePoint): void =>
  eachRange(groups, sourceOf(aggregation, run), take)
const pointBody = (lat: number, lon: number): Json => ({ lat: double(lat), lon: double(lon) })
/** The number of the step that a share between 0 and 1 is in. */
const stepOf = (share: number, steps: number): number => Math.max(0, Math.min(steps - 1, Math.floor(share * steps)))

interface Grid {
  readonly precisions: { readonly min: number; readonly usual: number; readonly max: number }
  cell(lat: number, lon: number, precision: number): string
}
const geohashLetters = '0123456789bcdefghjkmnpqrstuvwxyz'
const geohash: Grid = {
  precisions: { min: 1, usual: 5, max: 12 },
  cell: (lat, lon, precision) => {
    // The bits of longitude and latitude take turns, five for each letter.
    const steps = [stepOf((lon + 180) / 360, 2 ** 30), stepOf((lat + 90) / 180, 2 ** 30)]
    let text = ''
    for (let bit = 0, letter = 0; text.length < precision; bit++) {
      letter = (letter << 1) | ((steps[bit % 2] >> (29 - (bit >> 1))) & 1)
      if (bit % 5 === 4) text += geohashLetters[letter & 31]
    }
    return text
  },
}
/** The tiles of the Mercator projection. */
const tiles: Grid = {
  precisions: { min: 0, usual: 7, max: 29 },
  cell: (lat, lon, zoom) => {
    const south = 0.5 - Math.atanh(Math.sin((lat * Math.PI) / 180)) / (2 * Math.PI)
    return `${zoom}/${stepOf((lon + 180) / 360, 2 ** zoom)}/${stepOf(south, 2 ** zoom)}`
  },
}
/** A box whose left side is east of its right side crosses the date line. */
function boxTest(bounds: unknown): (lat: number, lon: number) => boolean {
  if (bounds === undefined) return () => true
  const { top_left, bottom_right } = (bounds ?? {}) as Json
  if (top_left === undefined || bottom_right === undefined) throw illegalArgument('[bounds] needs [top_left] and [bottom_right]')
  const [{ lat: top, lon: left }, { lat: bottom, lon: right }] = [placeOf(top_left), placeOf(bottom_right)]
  return (lat, lon) => lat <= top && lat >= bottom && (left <= right ? lon >= left && lon <= right : lon >= left || lon <= right)
}

const gridOf =
  ({ precisions: { min, usual, max }, cell }: Grid): Aggregator =>
  (aggregation, groups, run) => {
    const { body, kind, subs } = aggregation
    const precision = Number(body.precision ?? usual)
    if (!(Number.isInteger(precision) && precision >= min && precision <= max))
      throw illegalArgument(`[precision] of [${kind}] must be a number from ${min} to ${max}, but is [${String(body.precision)}]`)
    const isInBox = boxTest(body.bounds)
    const cells = new Map<string, { number: number; lastDocument: number }>()
    const buckets = new Buckets(groups, subs.length > 0)
    eachPoint(aggregation, groups, run, (lat, lon, place, group) => {
      if (!isInBox(lat, lon)) return
      const key = cell(lat, lon, precision)
      let found = cells.get(key)
      if (!found) cells.set(key, (found = { number: cells.size, lastDocument: -1 }))
      // Several points of a document in one cell count once.
      const document = group * 2 ** 32 + place
      if (found.lastDocument !== document) buckets.add(group, place, found.number)
      found.lastDocument = document
    })
    const groupsOf = buckets.split()
    const shown = [...cells]
      .map(([key, { number }]) => ({ key, number, count: buckets.count(number) }))
      .sort((a, b) => b.count - a.count || (a.key < b.key ? 1 : -1))
      .slice(0, Number(body.size ?? 10_000))
      .map(({ key, number, count }) => ({ key, doc_count: count, ...inside(aggregation, groupsOf(number), run) }))
    return { type: kind, body: { buckets: shown } }
  }

export const placeAggregations: Readonly<Record<string, Aggregator>> = {
  geohash_grid: gridOf(geohash),
  geotile_grid: gridOf(tiles),
  geo_centroid: (aggregation, groups, run) => {
    let [lats, lons, count] = [0, 0, 0]
    eachPoint(aggregation, groups, run, (lat, lon) => {
      lats += lat
      lons += lon
      count++
    })
    return { type: 'geo_centroid', body: { ...(count > 0 && { location: pointBody(lats / count, lons / count) }), count } }
  },
  geo_bounds: (aggregation, groups, run) => {
    const [lats, west, east] = [0, 1, 2].map(() => ({ min: Infinity, max: -Infinity }))
    const widen = (span: typeof lats, value: number): void => {
      span.min = Math.min(span.min, value)
      span.max = Math.max(span.max, value)
    }
    eachPoint(aggregation, groups, run, (lat, lon) => {
      widen(lats, lat)
      widen(lon < 0 ? west : east, lon)
    })
    if (lats.min === Infinity) return { type: 'geo_bounds', body: {} }
    let [left, right] = [Math.min(west.min, east.min), Math.max(west.max, east.max)]
    const isNarrowerAcrossDateLine = Number.isFinite(west.max + east.min) && 360 - east.min + west.max < right - left
    if (isNarrowerAcrossDateLine && String(aggregation.body.wrap_longitude) !== 'false') [left, right] = [east.min, west.max]
    return { type: 'geo_bounds', body: { bounds: { top_left: pointBody(lats.max, left), bottom_right: pointBody(lats.min, right) } } }
  },
}
