/** The conditions of `when:`, such as `equals: {a.b: 1}`. */
import { BlockList, isIP } from 'node:net'
import { compareNumbers, isNumeric } from '../../text/numbers.ts'
import type { ShippedEvent, Value } from './event.ts'
import { goRegExp } from './go-regexp.ts'
import { isTree, ShipperConfigError, type Section, type Setting, type SettingTree } from './settings.ts'

type Test = (event: ShippedEvent) => boolean

export function testOf(tree: Setting | undefined, where: string): Test {
  if (!isTree(tree)) return refuse(where, 'a condition')
  const tests = Object.entries(tree).map(([kind, value]) => oneTest(kind, value, `${where}.${kind}`))
  if (tests.length !== 1) return refuse(where, 'one condition (join several with and, or)')
  return tests[0]
}
function refuse(where: string, wanted: string): never {
  throw new ShipperConfigError(`${where} needs ${wanted}`)
}

function oneTest(kind: string, value: Setting, where: string): Test {
  const several = (): Test[] =>
    Array.isArray(value) ? value.map((item: Setting, index) => testOf(item, `${where}.${index}`)) : refuse(where, 'a list of conditions')
  /** True if all fields match. */
  const each = (make: (wanted: Setting, field: string) => (found: Value) => boolean): Test => {
    const tests = (isTree(value) ? leaves(value) : refuse(where, 'a field and a value')).map(
      ([field, wanted]) => [field, make(wanted, field)] as const,
    )
    return (event) =>
      tests.every(([field, test]) => {
        const found = event.get(field)
        return found !== undefined && test(found)
      })
  }
  switch (kind) {
    case 'equals':
      // A number equals only a number, and a text only a text.
      return each((wanted) => (found) => (isNumeric(found) && isNumeric(wanted) ? compareNumbers(found, wanted) === 0 : found === wanted))
    case 'contains':
      return each((wanted) => (found) => textsOf(found).some((text) => text.includes(String(wanted))))
    case 'regexp':
      return each((wanted, field) => {
        const pattern = goRegExp(String(wanted), `${where}.${field}`)
        return (found) => textsOf(found).some((text) => pattern.test(text))
      })
    case 'range':
      return range(value, where)
    case 'network':
      return each((wanted, field) => {
        const networks = (Array.isArray(wanted) ? wanted : [wanted]).map((one: Setting) => networkOf(String(one), `${where}.${field}`))
        return (found) => typeof found === 'string' && isIP(found) !== 0 && networks.some((contains) => contains(found))
      })
    case 'has_fields': {
      const names = Array.isArray(value) ? value.map(String) : refuse(where, 'a list of fields')
      return (event) => names.every((name) => event.get(name) !== undefined)
    }
    case 'and': {
      const tests = several()
      return (event) => tests.every((test) => test(event))
    }
    case 'or': {
      const tests = several()
      return (event) => tests.some((test) => test(event))
    }
    case 'not': {
      const test = testOf(value, where)
      return (event) => !test(event)
    }
    default:
      throw new ShipperConfigError(
        `${where}: unknown condition; supported are equals, contains, regexp, range, network, has_fields, and, or, not`,
      )
  }
}
const textsOf = (value: Value): string[] =>
  typeof value === 'string' ? [value] : Array.isArray(value) ? value.filter((item) => typeof item === 'string') : []

function range(value: Setting, where: string): Test {
  const limits = (isTree(value) ? leaves(value) : refuse(where, 'a field with gte, gt, lte or lt')).map(([path, limit]) => {
    const [, field, operator] = /^(.*)\.(gte|gt|lte|lt)$/.exec(path) ?? refuse(where, 'a field with gte, gt, lte or lt')
    if (!Number.isFinite(Number(limit))) refuse(`${where}.${path}`, 'a number')
    return [field, operator, isNumeric(limit) ? limit : Number(limit)] as const
  })
  const holds = (order: number, operator: string): boolean =>
    operator === 'gte' ? order >= 0 : operator === 'gt' ? order > 0 : operator === 'lte' ? order <= 0 : order < 0
  return (event) =>
    limits.every(([field, operator, limit]) => {
      const number = event.get(field)
      return isNumeric(number) && holds(compareNumbers(number, limit), operator)
    })
}

const named: Readonly<Record<string, readonly string[]>> = {
  loopback: ['127.0.0.0/8', '::1/128'],
  private: ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7'],
  link_local_unicast: ['169.254.0.0/16', 'fe80::/10'],
  link_local_multicast: ['224.0.0.0/24', 'ff02::/16'],
  interface_local_multicast: ['ff01::/16'],
  multicast: ['224.0.0.0/4', 'ff00::/8'],
  unspecified: ['0.0.0.0/32', '::/128'],
}
const neverPublic = ['loopback', 'private', 'link_local_unicast', 'link_local_multicast', 'interface_local_multicast', 'unspecified']
function networkOf(name: string, where: string): (address: string) => boolean {
  if (name === 'public') return outside([...neverPublic.flatMap((one) => named[one]), '255.255.255.255/32'])
  if (name === 'unicast' || name === 'global_unicast')
    return outside([...['loopback', 'link_local_unicast', 'multicast', 'unspecified'].flatMap((one) => named[one]), '255.255.255.255/32'])
  const list = listOf(Object.hasOwn(named, name) ? named[name] : [name], where)
  return (address) => list.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4')
}
function outside(networks: readonly string[]): (address: string) => boolean {
  const list = listOf(networks, '')
  return (address) => !list.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4')
}
function listOf(networks: readonly string[], where: string): BlockList {
  const list = new BlockList()
  for (const network of networks) {
    const [, address, bits] = /^([^/]+)\/(\d+)$/.exec(network) ?? []
    const family = isIP(address ?? '')
    if (family === 0 || Number(bits) > (family === 6 ? 128 : 32))
      refuse(
        where,
        `a network such as 192.0.2.0/24, or one of ${[...Object.keys(named), 'public', 'unicast', 'global_unicast'].join(', ')}`,
      )
    list.addSubnet(address, Number(bits), family === 6 ? 'ipv6' : 'ipv4')
  }
  return list
}

/** Flattens `a: {b: 1}` to `a.b: 1`. */
function leaves(tree: SettingTree, prefix = ''): [string, Setting][] {
  return Object.entries(tree).flatMap(([name, value]): [string, Setting][] =>
    isTree(value) ? leaves(value, `${prefix}${name}.`) : [[prefix + name, value]],
  )
}

/** Reads the condition under `when:` in a part of the settings. */
export function whenOf(settings: Section): Test {
  return settings.get('when') === undefined ? () => true : testOf(settings.get('when'), `${settings.name}.when`)
}
