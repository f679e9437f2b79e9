/** Queries for places, and queries that prefer documents by distance, date or a feature. */
import { parsingError, SearchError } from '../body/errors.ts'
import { newBits, setBit } from '../engine/bits.ts'
import type { Field } from '../mapping/field.ts'
import { distance, metresOf, placeOf, type Place } from '../mapping/geo-point.ts'
import type { Json } from '../body/json-text.ts'
import { boostOf, type QueryContext } from './context.ts'
import { distancesFrom } from './function-score.ts'
import { constant, matchNone, type Query } from './matches.ts'
import { withNumber } from './column-bits.ts'

function places(context: QueryContext, kind: string, path: string, options: Json): Field | undefined {
  const field = context.field(path)
  if (!field) {
    if (options.ignore_unmapped === true) return undefined
    throw new SearchError(400, 'query_shard_exception', `failed to find geo field [${path}]`)
  }
  if (field.type !== 'geo_point')
    throw new SearchError(400, 'query_shard_exception', `Field [${path}] is of unsupported type [${field.type}] for [${kind}] query`)
  return field
}
function within(field: Field, boost: number, accepts: (place: Place) => boolean): Query {
  return constant(boost, ({ segment }) => {
    const part = segment.numbers(field.path)
    return part ? withNumber(part, segment.size, (lat, lon) => accepts({ lat, lon })) : newBits(segment.size)
  })
}
const settings = new Set(['boost', '_name', 'distance', 'distance_type', 'validation_method', 'ignore_unmapped', 'type', 'unit'])

export const geoQueries: Readonly<Record<string, (body: unknown, context: QueryContext) => Query>> = {
  geo_distance: (body, context) => {
    const options = (body ?? {}) as Json
    const [entry] = Object.entries(options).filter(([key]) => !settings.has(key))
    if (!entry) throw parsingError('[geo_distance] requires a field name')
    const field = places(context, 'geo_distance', entry[0], options)
    const center = placeOf(entry[1])
    const radius = metresOf(options.distance, options.unit === undefined ? 'm' : String(options.unit))
    return field ? within(field, boostOf(options), (place) => distance(center, place) <= radius) : matchNone
  },
  geo_bounding_box: (body, context) => {
    const options = (body ?? {}) as Json
    const [entry] = Object.entries(options).filter(([key]) => !settings.has(key))
    if (!entry) throw parsingError('[geo_bounding_box] requires a field name')
    const box = entry[1] as Json
    const northWest = box.top_left === undefined ? undefined : placeOf(box.top_left)
    const southEast = box.bottom_right === undefined ? undefined : placeOf(box.bottom_right)
    const northEast = box.top_right === undefined ? undefined : placeOf(box.top_right)
    const southWest = box.bottom_left === undefined ? undefined : placeOf(box.bottom_left)
    const top = northWest?.lat ?? northEast?.lat ?? Number(box.top)
    const bottom = southEast?.lat ?? southWest?.lat ?? Number(box.bottom)
    const left = northWest?.lon ?? southWest?.lon ?? Number(box.left)
    const right = southEast?.lon ?? northEast?.lon ?? Number(box.right)
    if (top < bottom)
      throw new SearchError(400, 'parse_exception', `failed to parse bounding box: top is below bottom corner: ${top} vs. ${bottom}`)
    const field = places(context, 'geo_bounding_box', entry[0], options)
    const isInside = ({ lat, lon }: Place): boolean =>
      lat <= top && lat >= bottom && (left <= right ? lon >= left && lon <= right : lon >= left || lon <= right)
    return field ? within(field, boostOf(options), isInside) : matchNone
  },
  distance_feature: (body, context) => {
    const options = (body ?? {}) as Json
    const path = String(options.field)
    const field = context.field(path)
    if (!field) return matchNone
    if (!/^(date|date_nanos|geo_point)$/.test(field.type))
      throw new SearchError(
        400,
        'query_shard_exception',
        `Illegal data type of [${field.type}]![distance_feature] query can only be run on a date, date_nanos or geo_point field type!`,
      )
    const { scale, of } = distancesFrom(context, path, options.origin)
    const pivot = scale(options.pivot)
    const boost = boostOf(options)
    return {
      highlights: [],
      run: (view) => {
        const { size } = view.segment
        const bits = newBits(size)
        const scores = new Float32Array(size)
        const distanceOf = of(view)
        for (let document = 0; document < size; document++) {
          const value = distanceOf(document)
          if (Number.isNaN(value)) continue
          setBit(bits, document)
          scores[document] = (boost * pivot) / (pivot + value)
        }
        return { bits, scores }
      },
    }
  },
  rank_feature: (body, context) => {
    const options = (body ?? {}) as Json
    const field = context.field(String(options.field))
    if (!field) return matchNone
    const boost = boostOf(options)
    const { saturation, log, sigmoid, linear } = options as { saturation?: Json; log?: Json; sigmoid?: Json; linear?: Json }
    return {
      highlights: [],
      run: ({ segment }) => {
        const bits = newBits(segment.size)
        const scores = new Float32Array(segment.size)
        const part = segment.numbers(field.path)
        if (!part) return { bits, scores }
        const values = part.values.filter((value) => value === value)
        const pivot = Number(saturation?.pivot ?? (values.reduce((sum, value) => sum + value, 0) / values.length || 1))
        for (let document = 0; document < segment.size; document++) {
          const value = part.starts ? part.values[part.starts[document]] : part.values[document]
          if (value !== value) continue
          setBit(bits, document)
          if (linear) scores[document] = boost * value
          else if (log) scores[document] = boost * Math.log(Number(log.scaling_factor) + value)
          else if (sigmoid) {
            const power = value ** Number(sigmoid.exponent)
            scores[document] = (boost * power) / (power + Number(sigmoid.pivot) ** Number(sigmoid.exponent))
          } else scores[document] = (boost * value) / (value + pivot)
        }
        return { bits, scores }
      },
    }
  },
}
