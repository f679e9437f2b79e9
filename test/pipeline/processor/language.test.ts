import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { PluginNode } from '../../../src/pipeline/processor/language/ast.ts'
import { PipelineConfigError } from '../../../src/pipeline/processor/language/config-error.ts'
import { parsePipeline } from '../../../src/pipeline/processor/language/parse.ts'

const parse = (text: string, options = {}) => parsePipeline([{ file: 'a.conf', text }], options)
const filterOf = (text: string) => parse(`filter { ${text} }`).filter[0] as PluginNode

describe('a configuration', () => {
  test('from a tutorial is read', () => {
    const { input, filter, output } = parse(`
      input { kafka { bootstrap_servers => "127.0.0.1:9092" topics => "nginx" codec => "json" } } # comment
      output {
        if "access" in [tags] { elasticsearch { hosts => ["127.0.0.1:9200"] index => "nginx_access-%{+YYYY.MM.dd}" } }
        if "error" in [tags] { elasticsearch { hosts => ["127.0.0.1:9200"] } }
      }`)
    expect(input).toMatchObject([{ kind: 'plugin', name: 'kafka' }])
    expect(filter).toEqual([])
    expect(output).toMatchObject([{ kind: 'branch', cases: [{ condition: { kind: 'in' } }] }, { kind: 'branch' }])
  })
  test('may be in several files', () => {
    const { filter } = parsePipeline([
      { file: 'a', text: 'filter { drop { } }' },
      { file: 'b', text: 'filter { clone { clones => x1 } }' },
    ])
    expect(filter.map((statement) => (statement as PluginNode).name)).toEqual(['drop', 'clone'])
  })
  test('may have any line ends, white space and comments', () => {
    const text = 'filter {\n  mutate {\n    add_field => { "a" => "1" }\n    # more\n  }\n}\n'
    const plain = filterOf('mutate { add_field => { "a" => "1" } }').settings
    for (const variant of [
      text,
      text.replaceAll('\n', '\r\n'),
      text.replaceAll('\n', '\r'),
      text.replaceAll('  ', '\t'),
      text.replaceAll('\n', '\n\n'),
    ])
      expect((parse(variant).filter[0] as PluginNode).settings).toEqual(plain)
  })
  test('may repeat a setting, whose values are joined', () => {
    const settings = filterOf(
      'grok { match => { "a" => "1" } match => { "b" => "2" } tag_on_failure => "x" tag_on_failure => "y" }',
    ).settings
    expect(settings.get('match')).toMatchObject({
      entries: [
        ['a', { text: '1' }],
        ['b', { text: '2' }],
      ],
    })
    expect(settings.get('tag_on_failure')).toMatchObject({ items: [{ text: 'x' }, { text: 'y' }] })
  })
  test('may use environment variables', () => {
    const variable = (name: string) => ({ HOST: 'es1' })[name]
    const of = (text: string) => (parse(`output { x { hosts => "${text}" } }`, { variable }).output[0] as PluginNode).settings.get('hosts')
    expect(of('${HOST}:9200')).toMatchObject({ text: 'es1:9200' })
    expect(of('${NOPE:localhost}')).toMatchObject({ text: 'localhost' })
    expect(() => of('${NOPE}')).toThrow('a.conf:1:23: the environment has no variable NOPE')
  })
  test('`and` binds more strongly than `or`', () => {
    const branch = parse('filter { if [a] or [b] and [c] { drop { } } }').filter[0]
    expect(branch).toMatchObject({ cases: [{ condition: { kind: 'or', right: { kind: 'and' } } }] })
  })
})

describe('an error names file, line and column, and what was expected', () => {
  test.each([
    ['inputs { }', 'a.conf:1:1: expected input, filter or output, found inputs'],
    ['filter {\n  grok {\n    match = "x"\n  }\n}', 'a.conf:3:11: expected => after match, found ='],
    ['filter {\r\n  drop { }', 'a.conf:2:11: expected a plugin, if, or }, found the end of the file'],
    ['filter { if [a] = 5 { drop { } } }', 'a.conf:1:17: expected {, found ='],
    ['filter { if ["a", "b"] { drop { } } }', 'a.conf:1:24: expected ==, !=, <, <=, >, >=, =~, !~, in or not in, found {'],
    ['filter { mutate { add_tag => "x } }', 'a.conf:1:30: this text has no closing "'],
    ['filter { mutate { add_field => { "a" => 1 "a" => 2 } } }', 'a.conf:1:43: the hash contains the key "a" twice; remove one'],
    ['filter { mutate { add_tag => ["a" "b"] } }', 'a.conf:1:35: expected , or ], found "b"]'],
  ])('%j', (text, message) => {
    expect(() => parse(text)).toThrow(message)
  })
  test('nesting that is too deep', () => {
    expect(() => parse(`filter { ${'if [a] { '.repeat(5_000)}`)).toThrow(/nested more than 100 deep/)
    expect(() => parse(`filter { x { a => ${'['.repeat(50_000)}`)).toThrow(/nested more than 100 deep/)
    expect(() => parse(`filter { if ${'('.repeat(50_000)}`)).toThrow(/nested more than 100 deep/)
  })
  test('any text gives such an error or a pipeline', () => {
    const pieces = fc.constantFrom(
      'input',
      'filter',
      'output',
      'if',
      'else',
      'in',
      'not in',
      'and',
      '{',
      '}',
      '[',
      ']',
      '(',
      ')',
      '=>',
      '==',
      '=~',
      '/x/',
      '"a"',
      "'b'",
      '[f]',
      '5',
      ',',
      '!',
      '#c\n',
      'grok',
      'x',
    )
    fc.assert(
      fc.property(fc.array(pieces, { maxLength: 40 }), fc.string({ maxLength: 5 }), (words, more) => {
        try {
          parse(`${words.join(' ')}${more}`)
        } catch (error) {
          expect(error).toBeInstanceOf(PipelineConfigError)
        }
      }),
      { numRuns: 3_000 },
    )
  })
})
