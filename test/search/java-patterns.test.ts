/** Analyzers and dynamic templates read their patterns as Java does. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { nodeHost, temporaryDirectory } from '../../src/host/node.ts'
import { startServer, type Server } from './server.ts'

const { disk } = nodeHost()
let folder: string
let server: Server
beforeAll(async () => {
  folder = await temporaryDirectory('ottla-patterns-')
  server = await startServer({ disk, folder })
  await server.node.indices.load()
})
afterAll(async () => {
  await server.stop()
  await rm(folder, { recursive: true })
})
async function terms(body: object, index = ''): Promise<string[] | string> {
  const answer = (await server.call('POST', `${index}/_analyze`, body)).body
  return answer.error?.reason ?? answer.tokens.map(({ token }: { token: string }) => token)
}

test.each([
  [{ pattern: '(?<=\\p{Lower})(?=\\p{Upper})' }, 'fooBarBaz', ['foo', 'Bar', 'Baz']],
  [{ pattern: '[\\p{L}&&[^\\p{Lu}]]+ # lower', flags: 'COMMENTS|MULTILINE', group: 0 }, 'AbéCd', ['bé', 'd']],
  [{ pattern: '\\W+', flags: 'UNICODE_CHARACTER_CLASS' }, 'grün blau', ['grün', 'blau']],
  [{ pattern: 'x.', flags: 'LITERAL|CASE_INSENSITIVE' }, 'aX.bxyc', ['a', 'bxyc']],
  [{ pattern: '\\w++=(\\w*)', group: 1 }, 'a=1 b= c=3', ['1', '3']],
  [{ pattern: 'a', flags: 'NONE' }, '', 'the regex flag [NONE] is unknown or not supported'],
  [{ pattern: '\\X' }, '', 'the pattern [\\X] cannot be used: \\X is not supported'],
])('the tokenizer %j', async (settings, text, wanted) => {
  expect(await terms({ tokenizer: { type: 'pattern', ...settings }, text })).toEqual(wanted)
})

test("filters take Java's replacements and flags", async () => {
  const replace = { type: 'pattern_replace', pattern: '(?<x>a)', flags: 'CASE_INSENSITIVE', replacement: '\\$${x}$0' }
  expect(await terms({ tokenizer: 'keyword', char_filter: [replace], text: 'Aba' })).toEqual(['$AAb$aa'])
  expect(await terms({ tokenizer: 'keyword', filter: [{ ...replace, all: false }], text: 'Aba' })).toEqual(['$AAba'])
})

test('a dynamic template matches with a Java pattern', async () => {
  const template = { match_pattern: 'regex', match: '(?i)id_\\p{Digit}+', mapping: { type: 'keyword' } }
  await server.call('PUT', '/dynamic', { mappings: { dynamic_templates: [{ ids: template }] } })
  await server.call('PUT', '/dynamic/_doc/1', { ID_1: 'a', id_x: 'b' })
  const { properties } = (await server.call('GET', '/dynamic/_mapping')).body.dynamic.mappings
  expect([properties.ID_1.type, properties.id_x.type]).toEqual(['keyword', 'text'])
})

test("a stored index with a pattern in JavaScript's syntax opens, and a new one is refused", async () => {
  const index = (pattern: string) => ({
    settings: { analysis: { analyzer: { own: { type: 'pattern', pattern } } } },
    mappings: { properties: { text: { type: 'text', analyzer: 'own' } } },
  })
  expect((await server.call('PUT', '/old', index('\\p{Punctuation}'))).body).toMatchObject({
    status: 400,
    error: { reason: expect.stringContaining('the property \\p{Punctuation} is unknown') },
  })
  await server.call('PUT', '/old', index('\\p{Punct}'))
  await server.call('PUT', '/old/_doc/1', { text: 'a,b' })
  await server.stop()
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((one) => one.endsWith('.json')))
    writeFileSync(join(folder, name), readFileSync(join(folder, name), 'utf8').replace('{Punct}', '{Punctuation}'))
  server = await startServer({ disk, folder })
  await server.node.indices.load()
  expect((await server.call('POST', '/old/_count', { query: { match: { text: 'b' } } })).body.count).toBe(1)
  expect(await terms({ analyzer: 'own', text: 'a¿b' }, '/old')).toEqual(['a', 'b'])
})
