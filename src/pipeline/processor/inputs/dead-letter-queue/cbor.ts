/**
 * Decodes CBOR (RFC 8949) as Jackson writes it for Logstash: repeated strings are references, and each value follows the name of its Java
 * class.
 */
import { floatOf, integerOf, numberIn } from '../../../../text/numbers.ts'
import { decodeCbor } from '../../../../wire/cbor.ts'
import { isFields, putField, type Fields, type Value } from '../../event/event.ts'
import { Timestamp } from '../../event/timestamp.ts'

const [tagLarge, tagLargeNegative, tagDecimal] = [2, 3, 4]
const tagReference = 25
const tagReferences = 256

export function readCbor(bytes: Buffer): Value {
  let texts: string[] = []
  /** References use the number of a string. Only strings that are longer than their reference have one. */
  const onString = (text: string, size: number): void => {
    const next = texts.length
    if (size >= (next < 24 ? 3 : next < 256 ? 4 : next < 65_536 ? 5 : 7)) texts.push(text)
  }
  const tagged = (tag: number, content: () => unknown): unknown => {
    if (tag === tagReference) return texts[Number(content())] ?? null
    if (tag === tagLarge || tag === tagLargeNegative) {
      const magnitude = BigInt(`0x0${Buffer.from(String(content()), 'base64').toString('hex')}`)
      // Jackson leaves out the −1 of the standard.
      return integerOf(tag === tagLarge ? magnitude : -magnitude)
    }
    if (tag === tagDecimal) {
      const [exponent, digits] = content() as Value[]
      return numberIn(`${String(digits)}e${String(exponent)}`)
    }
    if (tag !== tagReferences) return content()
    const outer = texts
    texts = []
    const value = content()
    texts = outer
    return value
  }
  return withoutClasses(decodeCbor(bytes, { float: floatOf, text: String, onString, tagged }) as Value)
}

/**
 * Converts `["java.util.HashMap", {…}]` to `{…}`. Lists have such a class name too, so a list of two strings is not mistaken for a pair.
 */
function withoutClasses(value: Value): Value {
  if (Array.isArray(value)) {
    const [name, inner] = value
    if (value.length === 2 && typeof name === 'string' && /^(?:org|java)\.[\w.$]+$/.test(name)) {
      if (name === 'org.logstash.Timestamp' && typeof inner === 'string') return Timestamp.parse(inner) ?? inner
      return Array.isArray(inner) ? inner.map(withoutClasses) : withoutClasses(inner)
    }
    return value.map(withoutClasses)
  }
  if (!isFields(value)) return value
  const fields: Fields = {}
  for (const name of Object.keys(value)) putField(fields, name, withoutClasses(value[name]))
  return fields
}
