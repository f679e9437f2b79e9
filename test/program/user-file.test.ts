import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import { clientProperties } from '../../src/cli/kafka/client-properties.ts'
import { readPropertiesFile } from '../../src/program/properties.ts'
import { readUserJson, readUserText } from '../../src/program/user-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'ottla-user-file-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
function file(content: string | Uint8Array, encoding?: BufferEncoding): string {
  const path = join(folder, 'a file')
  writeFileSync(path, content, encoding)
  return path
}

test('JSON and properties are read by their byte-order mark', () => {
  for (const encoding of ['utf8', 'utf16le'] as const) {
    expect(readUserJson(file('\ufeff{"topic":"t"}\r\n', encoding))).toEqual({ topic: 't' })
    expect(readPropertiesFile(file('\ufeffacks=all\r\nclient.id=grün\r\n', encoding)).map(({ key, value }) => [key, value])).toEqual([
      ['acks', 'all'],
      ['client.id', 'grün'],
    ])
  }
})
test('properties that are not UTF-8 and have no byte-order mark are Latin-1, as in Java', () => {
  expect(readPropertiesFile(file('client.id=grün', 'latin1'))[0].value).toBe('grün')
})
test('quotes around the path are removed', () => {
  const path = file('{}')
  expect([`"${path}"`, `'${path}'`].map(readUserJson)).toEqual([{}, {}])
})
test('an unreadable file is refused with its name and the reason', () => {
  expect(() => readUserText(join(folder, 'none'))).toThrow(/none: there is no such file$/)
  expect(() => readUserText(folder)).toThrow(/: it is a folder, and a file is expected$/)
  expect(() => readUserJson(file(' \n'))).toThrow(/a file is empty, and JSON is expected$/)
  expect(() => readUserJson(file('{"a":1,}'))).toThrow(/a file is not JSON: /)
  expect(() => readUserJson(file('{"a":"\xfc"}', 'latin1'))).toThrow(
    /a file is not UTF-8: line 1 holds bytes of another encoding. Save the file as UTF-8$/,
  )
})
test('a client file without settings is not ignored in silence', () => {
  const said = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  expect(clientProperties(file('acks=all\n')).size).toBe(1)
  expect(said).not.toHaveBeenCalled()
  expect(clientProperties(file('\ufeff# nothing yet\n')).size).toBe(0)
  expect(said).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('a file holds no settings'))
  said.mockRestore()
})
