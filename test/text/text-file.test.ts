import { expect, test } from 'vitest'
import { decodeText, linesOfText } from '../../src/text/text-file.ts'

const utf16be = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16()

test('a byte-order mark sets the encoding and is not part of the text', () => {
  const text = 'topic=grüße\n'
  expect(decodeText(Buffer.from(text))).toBe(text)
  expect(decodeText(Buffer.from(`\ufeff${text}`))).toBe(text)
  expect(decodeText(Buffer.from(`\ufeff${text}`, 'utf16le'))).toBe(text)
  expect(decodeText(utf16be(`\ufeff${text}`))).toBe(text)
  expect(decodeText(Buffer.alloc(0))).toBe('')
})
test('text with an unknown encoding is refused with its line and a remedy', () => {
  expect(() => decodeText(Buffer.from('one\r\ntwo\r\ngr\xfc\xdfe', 'latin1'))).toThrow(
    'is not UTF-8: line 3 holds bytes of another encoding. Save the file as UTF-8',
  )
  expect(() => decodeText(Buffer.from('{}', 'utf16le'))).toThrow(
    'holds a zero byte (line 1): it is UTF-16 without a byte-order mark, or not a text file',
  )
  expect(() => decodeText(Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]))).toThrow('UTF-32')
  expect(() => decodeText(Buffer.from([0xff, 0xfe, 0x61]))).toThrow('not valid UTF-16')
  expect(() => decodeText(Buffer.from([0xfe, 0xff, 0, 0x61, 0]))).toThrow('not valid UTF-16')
})
test('the message for a format with a legacy encoding names that encoding', () => {
  expect(decodeText(Buffer.from('gr\xfc\xdfe', 'latin1'), { otherwise: 'latin1' })).toBe('grüße')
  expect(decodeText(Buffer.from('grüße'), { otherwise: 'latin1' })).toBe('grüße')
})
test('any line end is accepted', () => {
  expect(linesOfText('a\nb\r\nc\rd\r\n\r\n')).toEqual(['a', 'b', 'c', 'd', ''])
  expect(linesOfText('')).toEqual([])
})
