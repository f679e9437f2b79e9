/** The encoding of a log file. */
import type { Section } from './settings.ts'

/** Names that Filebeat has and `TextDecoder` does not. `utf-16-bom` takes the byte order from the file's mark. */
const names: Readonly<Record<string, string>> = {
  'nop': 'utf-8',
  'plain': 'utf-8',
  'utf8': 'utf-8',
  'iso8859-1': 'latin1',
  'utf-16-bom': 'utf-16le',
  'utf-16be-bom': 'utf-16be',
  'utf-16le-bom': 'utf-16le',
  'hz-gb-2312': 'gb18030',
}

/** Undefined if the encoding is not set. The byte-order mark then decides, and a file without one is UTF-8. */
export function encodingOf(settings: Section): string | undefined {
  const given = settings.text('encoding')?.toLowerCase()
  if (given === undefined || given === 'plain' || given === 'utf-16-bom') return undefined
  const name = Object.hasOwn(names, given) ? names[given] : given.replace(/^iso8859(?:-(\d+)[ei]?)$/, 'iso-8859-$1')
  try {
    return new TextDecoder(name).encoding
  } catch {
    return settings.fail('encoding', given, 'the name of an encoding, such as utf-8, utf-16le or windows-1252,')
  }
}
/** The encoding and the size of a byte-order mark at the beginning. */
export function markOf(first: Buffer, encoding: string | undefined): { encoding: string; size: number } {
  const head = first.toString('hex', 0, 3)
  const marked = head === 'efbbbf' ? 'utf-8' : head.startsWith('fffe') ? 'utf-16le' : head.startsWith('feff') ? 'utf-16be' : undefined
  return {
    encoding: encoding ?? marked ?? 'utf-8',
    size: marked === undefined || (encoding !== undefined && encoding !== marked) ? 0 : marked === 'utf-8' ? 3 : 2,
  }
}
