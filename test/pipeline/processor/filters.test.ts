import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { contextWith, filtered } from './bench.ts'
import { mmdb } from './mmdb.ts'

const messages = (...texts: string[]): object[] => texts.map((message) => ({ message }))
const filter = (config: string, events: readonly object[], context = contextWith()) => filtered(`filter { ${config} }`, events, context)

describe('aggregate', () => {
  const grok = 'grok { match => { "message" => "%{WORD:task} %{WORD:kind}( %{INT:duration:int})?" } }'
  test('adds up values of all events of a task, and puts the sum into the last one', () => {
    const out = filter(
      `${grok}
      if [kind] == "start" { aggregate { task_id => "%{task}" code => "map['sum'] = 0" map_action => "create" } }
      if [kind] == "sql" { aggregate { task_id => "%{task}" code => "map['sum'] += event.get('duration')" map_action => "update" } }
      if [kind] == "end" {
        aggregate { task_id => "%{task}" code => "event.set('sum', map['sum'])" map_action => "update" end_of_task => true timeout => 120 }
      }`,
      messages('a start', 'b start', 'a sql 12', 'b sql 1', 'a sql 34', 'a end', 'a end'),
    )
    expect(out.map(({ sum }) => sum)).toEqual([undefined, undefined, undefined, undefined, undefined, 46, undefined])
  })
  test('pushes the map as an event when the next task begins, and at the end', () => {
    const out = filter(
      `aggregate {
        task_id => "%{country}"
        code => "
          map['country'] ||= event.get('country')   # once
          map['towns'] ||= []
          map['towns'] << {'name' => event.get('town')}
          map['towns'].each { |t| t['n'] = map['towns'].size }
          event.cancel()
        "
        push_previous_map_as_event => true
        timeout_code => "event.set('many', event.get('towns').length > 1); event.tag('t_' + event.get('country').downcase) unless event.get('many')"
      }`,
      [
        { country: 'France', town: 'Paris' },
        { country: 'France', town: 'Marseille' },
        { country: 'USA', town: 'New York' },
      ],
    )
    expect(out).toMatchObject([
      {
        country: 'France',
        many: true,
        towns: [
          { name: 'Paris', n: 2 },
          { name: 'Marseille', n: 2 },
        ],
      },
      { country: 'USA', many: false, towns: [{ name: 'New York', n: 1 }], tags: ['t_usa', '_aggregatefinalflush'] },
    ])
  })
  test('code that fails adds a tag, and unsupported code is refused with its position', () => {
    expect(filter(`aggregate { task_id => "%{message}" code => "map['n'] += 1" }`, messages('x'))[0]['tags']).toEqual([
      '_aggregateexception',
    ])
    expect(() => filter(`aggregate { task_id => "%{a}" code => "File.read('x')" }`, [])).toThrow('code: File.read is not supported')
    expect(() => filter(`aggregate { task_id => "%{a}" code => "map.instance_eval('x')" }`, [])).toThrow(
      'the method instance_eval is not supported',
    )
  })
  test.each([
    ['7 / 2', 3],
    ['7 / 2.0', 3.5],
    ['-7 % 3', 2],
    ['1 + 2 * 3 ** 2', 19],
    ['[3, 1, 2].sort.map { |n| n * 2 }.join(",")', '2,4,6'],
    ['{"a" => 1}.merge({b: 2}).keys', ['a', 'b']],
    ['"a-b".split("-").last.upcase + "!"', 'B!'],
    ['nil.to_a.empty? ? "none" : "some"', 'none'],
    ['x = 5; if x > 3 && !(x == 4) then "big" elsif x then "small" end', 'big'],
    ['"abc" =~ /b/', 1],
    ['"a1b2".gsub(/(\\d)/, "<\\\\1>")', 'a<1>b<2>'],
    ['[1, 2.5].sum.round(1)', 3.5],
  ])('%s has the same value as in Ruby', (code, result) => {
    expect(
      filter(`aggregate { task_id => "%{message}" code => '${code.replaceAll("'", "\\'")}; ' map_action => "create" }`, messages('x')),
    ).toHaveLength(1)
    const [out] = filter(`aggregate { task_id => "%{message}" code => 'event.set("r", (${code}))' }`, messages('x'))
    expect(out['r']).toEqual(result)
  })
})

test('useragent: browser, system and device, with and without ECS', () => {
  const context = contextWith({ readText: (path) => readFileSync(path, 'utf8') })
  const agent = 'Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/89.0.4389.90 Safari/537.36'
  expect(filter('useragent { source => "message" }', messages(agent), context)).toMatchObject([
    {
      user_agent: {
        name: 'Chrome',
        version: '89.0.4389.90',
        device: { name: 'Mac' },
        os: { name: 'Mac OS X', version: '10.15.7', full: 'Mac OS X 10.15.7' },
      },
    },
  ])
  expect(
    filter('useragent { source => "message" ecs_compatibility => disabled prefix => "ua_" }', messages(agent, ''), context),
  ).toMatchObject([{ ua_name: 'Chrome', ua_major: '89', ua_minor: '0', ua_os: 'Mac OS X', ua_os_major: '10' }, { message: '' }])
})

test("geoip: locations of addresses from the user's database", () => {
  const database = mmdb('GeoLite2-City', '81.2.69.0', 24, {
    city: { names: { en: 'London' } },
    country: { iso_code: 'GB', names: { en: 'United Kingdom' } },
    location: { latitude: 51.5142, longitude: -0.0931, time_zone: 'Europe/London' },
    subdivisions: [{ iso_code: 'ENG', names: { en: 'England' } }],
  })
  const context = contextWith({ readBytes: () => database })
  expect(
    filter(
      'geoip { source => "[client][ip]" database => "x.mmdb" }',
      [{ client: { ip: '81.2.69.142' } }, { client: { ip: '10.0.0.1' } }],
      context,
    ),
  ).toMatchObject([
    {
      client: {
        ip: '81.2.69.142',
        geo: {
          city_name: 'London',
          country_iso_code: 'GB',
          region_iso_code: 'GB-ENG',
          location: { lat: 51.5142, lon: -0.0931 },
          timezone: 'Europe/London',
        },
      },
    },
    { client: { ip: '10.0.0.1' }, tags: ['_geoip_lookup_failure'] },
  ])
  expect(() => filter('geoip { source => "ip" target => "g" }', [])).toThrow('needs the setting database')
})

test('js runs code for each event, and replaces ruby', () => {
  const out = filter(
    `js {
      init => "state.seen = 0"
      code => "if (event.get('message') === 'bad') throw new Error('x'); event.set('[a][n]', ++state.seen); if (state.seen === 2) { event.cancel(); emit({ from: event.get('message') }) }"
      add_tag => ["ok"]
    }`,
    messages('one', 'two', 'bad'),
  )
  expect(out).toMatchObject([{ a: { n: 1 }, tags: ['ok'] }, { from: 'two' }, { message: 'bad', tags: ['_jsexception'] }])
  expect(() => filter('ruby { code => "x" }', [])).toThrow(
    'test.conf:1:10: filter ruby: Ruby code cannot run here. Write it in JavaScript with the filter js',
  )
})

describe('unusual values, as in Logstash', () => {
  test.each<[string, object, object]>([
    ['mutate { convert => { "a" => "integer" } add_tag => "x" }', { a: 'abc' }, { a: 'abc', tags: ['_mutate_error'] }],
    ['mutate { merge => { "a" => ["b", "c"] } }', { a: ['1'], b: '2', c: '3' }, { a: ['1', '2', '3'] }],
    ['mutate { gsub => ["a", "(?<x>b)", "[\\k<x>]"] }', { a: 'abc' }, { a: 'a[b]c' }],
    ['kv { allow_duplicate_values => false }', { message: 'a=xyz a=y a=z1' }, { a: ['xyz', 'z1'] }],
    ['csv { }', { message: 'a,b\nc,d' }, { column1: 'a', column2: 'b' }],
    ['csv { convert => { "column1" => "integer" "column2" => "boolean" } }', { message: '12x,TRUE' }, { column1: '12x', column2: true }],
    ['csv { }', { message: '' }, { tags: ['_csvparsefailure'] }],
    ['json { source => "message" }', { message: '{"[a][b]":1}' }, { a: { b: 1 } }],
    ['grok { match => { "message" => "%{INT:n:int} %{INT:n:int}" } }', { message: '1 2' }, { n: 1 }],
    ['grok { match => { "message" => "%{WORD:w}(?: %{INT:i})?" } keep_empty_captures => true }', { message: 'a' }, { w: 'a', i: null }],
    ['grok { match => { "message" => "%{WORD:w} %{GREEDYDATA:r}" } }', { message: 'a b\nc' }, { w: 'a', r: 'b\nc' }],
    ['date { match => ["t", "ISO8601"] }', { t: '2026-W01-1T10' }, { '@timestamp': '2025-12-29T10:00:00.000Z' }],
    ['date { match => ["t", "ISO8601"] }', { t: '2026-03-04 05:06:07,5' }, { '@timestamp': '2026-03-04T05:06:07.500Z' }],
    ['date { match => ["t", "UNIX"] }', { t: '99999999999' }, { tags: ['_dateparsefailure'] }],
    ['translate { source => "c" target => "t" dictionary => { "404" => "gone" } fallback => "?" }', { c: 404 }, { t: 'gone' }],
    ['translate { iterate_on => "l" source => "l" target => "t" dictionary => { "a" => "1" } }', { l: ['a', 'b'] }, { t: ['1', null] }],
    [
      'translate { iterate_on => "l" source => "k" target => "v" dictionary => { "a" => "1" } }',
      { l: [{ k: 'a' }] },
      { l: [{ k: 'a', v: '1' }] },
    ],
    [
      'fingerprint { source => "a" method => "MURMUR3_128" target => "f" }',
      { a: '123.123.123.123' },
      { f: '41cbc4056eed401d091dfbeabf7ea9e0' },
    ],
    ['fingerprint { source => "a" method => "IPV4_NETWORK" key => 24 target => "f" }', { a: '10.1.2.3' }, { f: '10.1.2.0' }],
    ['mutate { add_field => { "d" => "%{{yyyy-MM-dd}}" "w" => "%{{YYYY-\'W\'ww}}" } }', {}, { d: '2026-12-18', w: '2026-W51' }],
    ['split { add_tag => "part" }', { message: 'a\nb' }, { message: 'a', tags: ['part'] }],
    ['prune { whitelist_values => { "l" => "^a" } }', { l: ['a1', 'b1'] }, { l: ['a1'] }],
  ])('%s', (config, event, result) => {
    expect(filter(config, [event])[0]).toMatchObject(result)
  })
})
