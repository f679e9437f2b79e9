/**
 * Decodes CBOR (RFC 8949) into the values of JSON: bytes become Base64, and integers beyond 2^53 bigints. Jackson writes long texts in
 * several pieces, which `cborg` refuses.
 */

interface CborReading {
  /** Keeps a float apart from an integer. */
  readonly float: (value: number) => unknown
  readonly text: (bytes: Buffer) => string
  readonly valuesMax?: number
  /** Receives each text and each string of bytes that comes in one piece. */
  readonly onString?: (value: string, size: number) => void
  /** Must call `content` once. Without this function, tags are skipped. */
  readonly tagged?: (tag: number, content: () => unknown) => unknown
}
class CborError extends Error {}

const depthMax = 1_000
const [indefinite, breakByte] = [31, 0xff]

export function decodeCbor(bytes: Buffer, { float, text, valuesMax = Infinity, onString, tagged }: CborReading): unknown {
  let at = 0
  let count = 0

  function take(size: number): Buffer {
    if (at + size > bytes.length) throw new CborError('the data ends in the middle of a value')
    return bytes.subarray(at, (at += size))
  }
  function head(): number {
    if (++count > valuesMax) throw new CborError(`it has more than ${valuesMax} values`)
    return take(1)[0]
  }
  function argument(info: number): number | bigint {
    if (info < 24) return info
    if (info > 27) throw new CborError(`unknown length ${info} at byte ${at - 1}`)
    const size = 2 ** (info - 24)
    return size === 8 ? take(8).readBigUInt64BE() : take(size).readUIntBE(0, size)
  }
  function items<T>(info: number, item: () => T): T[] {
    const all: T[] = []
    if (info === indefinite) {
      while (bytes[at] !== breakByte) all.push(item())
      at++
    } else for (let left = Number(argument(info)); left > 0; left--) all.push(item())
    return all
  }
  function piece(major: number, first: number): Buffer {
    if (first >> 5 !== major) throw new CborError(`a text in several pieces has a piece of another type at byte ${at - 1}`)
    return take(Number(argument(first & 31)))
  }
  function simple(info: number): unknown {
    if (info === 20 || info === 21) return info === 21
    if (info === 22 || info === 23) return null
    if (info === 25) return float(halfFloat(take(2).readUInt16BE()))
    if (info === 26) return float(take(4).readFloatBE())
    if (info === 27) return float(take(8).readDoubleBE())
    throw new CborError(`unknown simple value ${info} at byte ${at - 1}`)
  }
  function value(depth: number): unknown {
    if (depth > depthMax) throw new CborError(`it is nested more than ${depthMax} deep`)
    const first = head()
    const [major, info] = [first >> 5, first & 31]
    if (major < 2) {
      const integer = major === 0 ? BigInt(argument(info)) : -1n - BigInt(argument(info))
      return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer
    }
    if (major < 4) {
      const content = info === indefinite ? Buffer.concat(items(info, () => piece(major, head()))) : piece(major, first)
      const string = major === 2 ? content.toString('base64') : text(content)
      if (info !== indefinite) onString?.(string, content.length)
      return string
    }
    if (major === 7) return simple(info)
    const inner = (): unknown => value(depth + 1)
    if (major === 4) return items(info, inner)
    if (major === 5) return Object.fromEntries(items(info, () => [String(inner()), inner()] as const))
    const tag = Number(argument(info))
    return tagged ? tagged(tag, inner) : inner()
  }

  const result = value(1)
  if (at < bytes.length) throw new CborError(`${bytes.length - at} bytes follow the value`)
  return result
}
function halfFloat(bits: number): number {
  const [sign, exponent, fraction] = [bits & 0x8000 ? -1 : 1, (bits >> 10) & 31, bits & 1023]
  if (exponent === 31) return fraction === 0 ? sign * Infinity : NaN
  return sign * (exponent === 0 ? fraction * 2 ** -24 : (1 + fraction / 1024) * 2 ** (exponent - 15))
}
