/** Geographic points: the forms in documents and queries, and distances. */
import { illegalArgument, SearchError } from '../body/errors.ts'

export interface Place {
  lat: number
  lon: number
}
const base32 = '0123456789bcdefghjkmnpqrstuvwxyz'
const earthRadius = 6_371_008.7714

export function placeOf(value: unknown, isLenient = false): Place {
  const place = read(value)
  if (!isLenient && (Math.abs(place.lat) > 90 || Number.isNaN(place.lat)))
    throw illegalArgument(`illegal latitude value [${place.lat}] for location`)
  if (!isLenient && (Math.abs(place.lon) > 180 || Number.isNaN(place.lon)))
    throw illegalArgument(`illegal longitude value [${place.lon}] for location`)
  return place
}
function read(value: unknown): Place {
  if (Array.isArray(value)) return { lat: Number(value[1]), lon: Number(value[0]) }
  if (value !== null && typeof value === 'object') {
    const { lat, lon, coordinates, geohash } = value as { lat?: unknown; lon?: unknown; coordinates?: unknown[]; geohash?: string }
    if (coordinates) return read(coordinates)
    if (geohash !== undefined) return ofHash(geohash)
    if (lat === undefined) throw new SearchError(400, 'parse_exception', 'field [lat] missing')
    if (lon === undefined) throw new SearchError(400, 'parse_exception', 'field [lon] missing')
    return { lat: Number(lat), lon: Number(lon) }
  }
  const text = String(value)
  const point = /^POINT\s*\(\s*(\S+)\s+(\S+)\s*\)$/i.exec(text)
  if (point) return { lat: Number(point[2]), lon: Number(point[1]) }
  if (text.includes(',')) {
    const [lat, lon] = text.split(',').map((part) => Number(part.trim()))
    return { lat, lon }
  }
  return ofHash(text)
}
/** The centre of the cell. */
function ofHash(hash: string): Place {
  const lat = [-90, 90]
  const lon = [-180, 180]
  let isLon = true
  for (const character of hash.toLowerCase()) {
    const value = base32.indexOf(character)
    if (value === -1) {
      const reason = `unsupported symbol [${character}] in geohash [${hash}]`
      throw new SearchError(400, 'parse_exception', reason, {}, illegalArgument(reason))
    }
    for (let bit = 4; bit >= 0; bit--) {
      const range = isLon ? lon : lat
      const middle = (range[0] + range[1]) / 2
      range[(value >> bit) & 1 ? 0 : 1] = middle
      isLon = !isLon
    }
  }
  return { lat: (lat[0] + lat[1]) / 2, lon: (lon[0] + lon[1]) / 2 }
}

/** In metres, along the surface of a sphere. */
export function distance(a: Place, b: Place): number {
  const radians = Math.PI / 180
  const lat = Math.sin(((b.lat - a.lat) * radians) / 2)
  const lon = Math.sin(((b.lon - a.lon) * radians) / 2)
  const chord = lat * lat + Math.cos(a.lat * radians) * Math.cos(b.lat * radians) * lon * lon
  return 2 * earthRadius * Math.asin(Math.min(1, Math.sqrt(chord)))
}
const unitMetres: Readonly<Record<string, number>> = {
  m: 1,
  meters: 1,
  km: 1000,
  kilometers: 1000,
  mi: 1609.344,
  miles: 1609.344,
  yd: 0.9144,
  yards: 0.9144,
  ft: 0.3048,
  feet: 0.3048,
  in: 0.0254,
  inch: 0.0254,
  cm: 0.01,
  centimeters: 0.01,
  mm: 0.001,
  millimeters: 0.001,
  NM: 1852,
  nmi: 1852,
  nauticalmiles: 1852,
}
export function metresOf(value: unknown, defaultUnit = 'm'): number {
  const match = /^\s*([\d.eE+-]+?)\s*([a-zA-Z]*)\s*$/.exec(String(value))
  const factor = match ? unitMetres[match[2] || defaultUnit] : undefined
  if (!match || factor === undefined || Number.isNaN(Number(match[1])))
    throw new SearchError(400, 'parse_exception', `failed to parse distance [${String(value)}]`)
  return Number(match[1]) * factor
}
export const metresIn = (unit: string): number => unitMetres[unit] ?? 1
