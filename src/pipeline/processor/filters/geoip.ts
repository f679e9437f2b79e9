import { createRequire } from 'node:module'
import { isIP } from 'node:net'
import { floatOf } from '../../../text/numbers.ts'
import { copyOf, type Value } from '../event/event.ts'
import { textOf } from '../event/template.ts'
import { wantsEcs, type FilterFactory } from '../filter.ts'

/** The part of `mmdb-lib` that is used. The library is loaded at first use. */
interface MaxMind {
  readonly Reader: new (file: Buffer) => {
    readonly metadata: { readonly databaseType: string }
    getWithPrefixLength(address: string): [Entry | null, number]
  }
}
interface Named {
  readonly names?: Readonly<Record<string, string>>
  readonly iso_code?: string
  readonly code?: string
}
/** A record of a MaxMind database, with the fields of all its types. */
interface Entry {
  readonly city?: Named
  readonly country?: Named
  readonly continent?: Named
  readonly subdivisions?: readonly Named[]
  readonly postal?: { readonly code?: string }
  readonly location?: { readonly latitude?: number; readonly longitude?: number; readonly metro_code?: number; readonly time_zone?: string }
  readonly traits?: Readonly<Record<string, Value>>
  readonly [name: string]: unknown
}
interface Found {
  readonly record: Entry
  readonly address: string
  readonly network: string
}

const trait = ({ record }: Found, name: string): Value | undefined => (record.traits?.[name] ?? record[name]) as Value | undefined
const degrees = (value: number | undefined): Value | undefined => (value === undefined ? undefined : floatOf(value))
const flag =
  (name: string) =>
  (found: Found): Value =>
    trait(found, name) === true
/** For each name in `fields`: the field of the Elastic Common Schema ('' for none), the older field, and the value. */
const fields = {
  autonomous_system_number: ['[as][number]', '[asn]', (found) => trait(found, 'autonomous_system_number')],
  autonomous_system_organization: ['[as][organization][name]', '[as_org]', (found) => trait(found, 'autonomous_system_organization')],
  city_name: ['[geo][city_name]', '[city_name]', ({ record }) => record.city?.names?.['en']],
  country_name: ['[geo][country_name]', '[country_name]', ({ record }) => record.country?.names?.['en']],
  continent_code: ['[geo][continent_code]', '[continent_code]', ({ record }) => record.continent?.code],
  continent_name: ['[geo][continent_name]', '[continent_name]', ({ record }) => record.continent?.names?.['en']],
  country_code2: ['[geo][country_iso_code]', '[country_code2]', ({ record }) => record.country?.iso_code],
  country_code3: ['', '[country_code3]', ({ record }) => record.country?.iso_code],
  domain: ['[domain]', '[domain]', (found) => trait(found, 'domain')],
  ip: ['[ip]', '[ip]', ({ address }) => address],
  isp: ['[mmdb][isp]', '[isp]', (found) => trait(found, 'isp')],
  postal_code: ['[geo][postal_code]', '[postal_code]', ({ record }) => record.postal?.code],
  dma_code: ['[mmdb][dma_code]', '[dma_code]', ({ record }) => record.location?.metro_code],
  region_name: ['[geo][region_name]', '[region_name]', ({ record }) => record.subdivisions?.at(-1)?.names?.['en']],
  region_code: ['[geo][region_code]', '[region_code]', ({ record }) => record.subdivisions?.at(-1)?.iso_code],
  region_iso_code: [
    '[geo][region_iso_code]',
    '[region_iso_code]',
    ({ record }) => {
      const [country, region] = [record.country?.iso_code, record.subdivisions?.at(-1)?.iso_code]
      return country === undefined || region === undefined ? undefined : `${country}-${region}`
    },
  ],
  timezone: ['[geo][timezone]', '[timezone]', ({ record }) => record.location?.time_zone],
  location: [
    '[geo][location]',
    '[location]',
    ({ record: { location } }) =>
      location?.latitude === undefined || location.longitude === undefined
        ? undefined
        : { lat: floatOf(location.latitude), lon: floatOf(location.longitude) },
  ],
  latitude: ['[geo][location][lat]', '[latitude]', ({ record }) => degrees(record.location?.latitude)],
  longitude: ['[geo][location][lon]', '[longitude]', ({ record }) => degrees(record.location?.longitude)],
  organization: ['[mmdb][organization]', '[organization]', (found) => trait(found, 'organization')],
  network: ['[ip_traits][network]', '[network]', ({ network }) => network],
  hosting_provider: ['[ip_traits][hosting_provider]', '[hosting_provider]', flag('is_hosting_provider')],
  tor_exit_node: ['[ip_traits][tor_exit_node]', '[tor_exit_node]', flag('is_tor_exit_node')],
  anonymous_vpn: ['[ip_traits][anonymous_vpn]', '[anonymous_vpn]', flag('is_anonymous_vpn')],
  anonymous: ['[ip_traits][anonymous]', '[anonymous]', flag('is_anonymous')],
  public_proxy: ['[ip_traits][public_proxy]', '[public_proxy]', flag('is_public_proxy')],
  residential_proxy: ['[ip_traits][residential_proxy]', '[residential_proxy]', flag('is_residential_proxy')],
} as const satisfies Readonly<Record<string, readonly [string, string, (found: Found) => Value | undefined]>>
type Name = keyof typeof fields

/** The default fields, by a part of the database type. */
const defaults: readonly (readonly [string, readonly Name[]])[] = [
  [
    'City',
    [
      'ip',
      'city_name',
      'continent_code',
      'country_name',
      'country_code2',
      'country_code3',
      'postal_code',
      'dma_code',
      'region_name',
      'region_iso_code',
      'timezone',
      'location',
      'latitude',
      'longitude',
    ],
  ],
  ['Country', ['ip', 'country_code2', 'country_name', 'continent_name']],
  ['GeoIP2-Domain', ['domain']],
  ['GeoLite2-ASN', ['ip', 'autonomous_system_number', 'autonomous_system_organization']],
  ['GeoIP2-ISP', ['ip', 'autonomous_system_number', 'autonomous_system_organization', 'isp', 'organization']],
  ['Enterprise', ['ip', 'country_code2', 'country_name', 'continent_name', 'region_iso_code', 'region_name', 'city_name', 'location']],
  ['GeoIP2-Anonymous-IP', ['hosting_provider', 'tor_exit_node', 'anonymous_vpn', 'anonymous', 'public_proxy', 'residential_proxy']],
]
const cacheMax = 10_000

/** Adds the location of an IP address from a MaxMind database, which the user provides. */
export const geoip: FilterFactory = (settings, context) => {
  const source = settings.required('source')
  const ecs = wantsEcs(settings, context)
  const automatic = source.endsWith('[ip]') && source.length > 4 ? source.slice(0, -4) : undefined
  const target =
    settings.text('target') ??
    (ecs ? (automatic ?? settings.fail(`needs the setting target, because source => ${source} is not a field like [client][ip]`)) : 'geoip')
  const path =
    settings.text('database') ??
    settings.fail('needs the setting database: the path of a MaxMind file such as GeoLite2-City.mmdb, which comes from maxmind.com')
  const failureTags = settings.list('tag_on_failure', ['_geoip_lookup_failure'])
  settings.accept('default_database_type', 'cache_size')
  let reader: InstanceType<MaxMind['Reader']>
  try {
    const { Reader } = createRequire(import.meta.url)('mmdb-lib') as MaxMind
    reader = new Reader(context.readBytes(path))
  } catch (error) {
    return settings.fail(`database => ${path}: ${(error as Error).message}`, error)
  }
  const type = reader.metadata.databaseType
  const [kind, usual] = defaults.find(([part]) => type.includes(part)) ?? settings.fail(`database => ${path}: its type ${type} is unknown`)
  const given = settings.list('fields').map((name) => {
    const lower = name.toLowerCase()
    return Object.hasOwn(fields, lower)
      ? (lower as Name)
      : settings.fail(`fields => ${name}: expected one of ${Object.keys(fields).join(', ')}`)
  })
  const wanted = given.length > 0 ? given : usual.map((name) => (name === 'region_iso_code' && !ecs ? 'region_code' : name))
  const outer = target.startsWith('[') ? target : `[${target}]`
  const values = wanted.flatMap((name) => {
    const [now, before, value] = fields[name]
    return (ecs ? now : before) === '' ? [] : [[outer + (ecs ? now : before), value] as const]
  })

  const known = new Map<string, readonly (readonly [string, Value])[]>()
  const lookUp = (address: string): readonly (readonly [string, Value])[] => {
    if (isIP(address) === 0) return []
    const [record, length] = reader.getWithPrefixLength(address)
    if (!record || (kind === 'City' && record.location?.latitude === undefined && record.location?.longitude === undefined)) return []
    const found: Found = { record, address, network: `${networkOf(address, length)}/${length}` }
    return values.flatMap(([name, value]) => {
      const result = value(found)
      return result === undefined ? [] : [[name, result] as const]
    })
  }
  return (event) => {
    const value = event.get(source)
    const address = textOf((Array.isArray(value) ? value[0] : value) ?? '').trim()
    let found = known.get(address)
    if (!found) {
      if (known.size >= cacheMax) known.clear()
      known.set(address, (found = address === '' ? [] : lookUp(address)))
    }
    if (address !== '' && !event.has(outer)) event.set(outer, {})
    for (const [name, result] of found) event.set(name, copyOf(result))
    if (found.length === 0) for (const tag of failureTags) event.tag(tag)
    return found.length > 0
  }
}

/** The first address of the IPv4 network. For IPv6, the address itself is used instead. */
function networkOf(address: string, length: number): string {
  if (!address.includes('.') || address.includes(':')) return address
  const mask = length === 0 ? 0 : (-1 << (32 - length)) >>> 0
  return address
    .split('.')
    .map((part, index) => Number(part) & ((mask >>> (24 - index * 8)) & 255))
    .join('.')
}
