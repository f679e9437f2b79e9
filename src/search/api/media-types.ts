/** Converts YAML, CBOR and Smile bodies to JSON text, so that all other code only handles JSON. */
import { isAlias, isMap, isScalar, isSeq, parseDocument, stringify, type ScalarTag } from 'yaml'
import { Float } from '../../text/numbers.ts'
import { parseKept } from '../body/json-text.ts'
import { writeJson } from '../../text/json.ts'
import { readCbor } from './cbor.ts'
import { SearchError } from '../body/errors.ts'
import { readSmile } from './smile.ts'
import { yamlBytesMax } from '../body/limits.ts'
import { decodeText } from '../../text/text-file.ts'

type Format = 'json' | 'yaml' | 'cbor' | 'smile'

/** Undefined for an unsupported type, and for none: a web page can send a body without one to any server. */
export function formatOf(contentType: string | undefined): Format | undefined {
  const [, name] =
    /^application\/(?:x-)?(?:vnd\.elasticsearch\+)?(?:x-)?(ndjson|json|yaml|cbor|smile)\s*(?:;|$)/i.exec(contentType ?? '') ?? []
  if (name === undefined) return undefined
  return name.toLowerCase() === 'ndjson' ? 'json' : (name.toLowerCase() as Format)
}

/** The first bytes of byte-order marks. */
const markBytes = [0xef, 0xfe, 0xff]

/** The same content as JSON in UTF-8. Several values, as in a bulk request, become one line each. */
export function asJson(body: Buffer, format: Format): Buffer {
  if (body.length === 0 || (format === 'json' && !markBytes.includes(body[0]))) return body
  if (format === 'yaml' && body.length > yamlBytesMax)
    throw new SearchError(413, 'content_too_large_exception', `the body has ${body.length} bytes, YAML may have ${yamlBytesMax}. Send JSON`)
  try {
    if (format === 'json') return Buffer.from(decodeText(body))
    if (format === 'yaml') return Buffer.from(jsonOfYaml(decodeText(body)))
    if (format === 'cbor') return Buffer.from(writeJson(readCbor(body)))
    const values = Array.from(readSmile(body), (value) => writeJson(value))
    return Buffer.from(values.length === 1 ? values[0] : `${values.join('\n')}\n`)
  } catch (cause) {
    throw new SearchError(400, 'x_content_parse_exception', `the body is not valid ${format}: ${(cause as Error).message}`)
  }
}

/** Limits the size, because a few references can expand to any size. */
const yamlAliasesMax = 100

/** Numbers keep their text: JavaScript would write `2.0` as 2, and lose digits of large ones. */
function jsonOfYaml(text: string): string {
  // The check for repeated keys compares each with all others.
  const document = parseDocument(text, { uniqueKeys: false })
  if (document.errors.length > 0) throw document.errors[0]
  let aliases = 0
  const write = (node: unknown): string => {
    if (isAlias(node)) {
      if (++aliases > yamlAliasesMax) throw new Error(`more than ${yamlAliasesMax} references`)
      return write(node.resolve(document))
    }
    if (isSeq(node)) return `[${node.items.map(write).join(',')}]`
    if (isMap(node)) return `{${node.items.map(({ key, value }) => `${nameOf(key)}:${write(value)}`).join(',')}}`
    if (!isScalar(node)) return 'null'
    const isJsonNumber = typeof node.value === 'number' && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(node.source ?? '')
    return isJsonNumber ? node.source! : JSON.stringify(node.value)
  }
  const nameOf = (key: unknown): string => JSON.stringify(String(isScalar(key) ? (key.source ?? key.value) : write(key)))
  return write(document.contents)
}

const floatTag: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: (value) => value instanceof Float,
  resolve: Number,
  stringify: ({ value }) => String(value),
}
export function yamlText(json: string): string {
  return `---\n${stringify(parseKept(json), { customTags: [floatTag] })}`
}
