/** Writes the smallest MaxMind database: one network and one record. */
type Data = string | number | readonly Data[] | { readonly [name: string]: Data }

export function mmdb(type: string, address: string, length: number, record: Data): Buffer {
  const bits = address
    .split('.')
    .map((part) => Number(part).toString(2).padStart(8, '0'))
    .join('')
    .slice(0, length)
  const nodes = Buffer.alloc(length * 6)
  const put = (node: number, side: number, value: number): void => void nodes.writeUIntBE(value, node * 6 + side * 3, 3)
  for (let node = 0; node < length; node++) {
    const side = Number(bits[node])
    // A pointer to the number of nodes means that nothing is known. Larger ones point into the data, after 16 more bytes.
    put(node, side, node === length - 1 ? length + 16 : node + 1)
    put(node, 1 - side, length)
  }
  const about = {
    binary_format_major_version: 2,
    binary_format_minor_version: 0,
    build_epoch: 1_700_000_000,
    database_type: type,
    ip_version: 4,
    node_count: length,
    record_size: 24,
    languages: ['en'],
    description: { en: 'test' },
  }
  return Buffer.concat([nodes, Buffer.alloc(16), bytesOf(record), Buffer.from('abcdef4d61784d696e642e636f6d', 'hex'), bytesOf(about)])
}
function control(type: number, size: number): Buffer {
  const [short, more] = size < 29 ? [size, []] : [29, [size - 29]]
  return Buffer.from(type <= 7 ? [(type << 5) | short, ...more] : [short, type - 7, ...more])
}
function bytesOf(data: Data): Buffer {
  if (typeof data === 'string') return Buffer.concat([control(2, Buffer.byteLength(data)), Buffer.from(data)])
  if (typeof data === 'number' && Number.isInteger(data)) {
    const bytes = Buffer.alloc(4)
    bytes.writeUInt32BE(data)
    return Buffer.concat([control(6, 4), bytes])
  }
  if (typeof data === 'number') {
    const bytes = Buffer.alloc(8)
    bytes.writeDoubleBE(data)
    return Buffer.concat([control(3, 8), bytes])
  }
  if (Array.isArray(data)) return Buffer.concat([control(11, data.length), ...(data as readonly Data[]).map(bytesOf)])
  const entries = Object.entries(data as Readonly<Record<string, Data>>)
  return Buffer.concat([control(7, entries.length), ...entries.flatMap(([name, value]) => [bytesOf(name), bytesOf(value)])])
}
