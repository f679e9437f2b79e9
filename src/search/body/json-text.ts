/** JSON as Elasticsearch reads and writes it: Java's doubles, comments and indentation. */
import { plainFloats, readJson, stringEnd } from '../../text/json.ts'
import { Float } from '../../text/numbers.ts'

export type Json = Record<string, unknown>

/** For requests and values that are computed with: large integers are bigints, and all floats are plain numbers. */
export const parseJson = (text: string): unknown => readJson(text, { anyDepth: true, unusual: plainFloats })
/** For documents that are written again: `5.0` stays a float. */
export const parseKept = (text: string): unknown => readJson(text, { anyDepth: true })

/** A number that is a double in Java: 5 is written as 5.0. */
export class Double extends Float {
  constructor(value: number) {
    super(value, doubleText(value))
  }
}
export const double = (value: number | null | undefined): Double | null =>
  value === null || value === undefined ? null : new Double(value)

function doubleText(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`
  const magnitude = Math.abs(value)
  if (magnitude !== 0 && (magnitude < 1e-3 || magnitude >= 1e7)) {
    const [digits, exponent] = value.toExponential().split('e')
    return `${digits.includes('.') ? digits : `${digits}.0`}E${Number(exponent)}`
  }
  return Number.isInteger(value) ? `${value}.0` : String(value)
}

/** Replaces what `pattern` matches between the strings of a JSON text. */
function replaceOutsideStrings(text: string, pattern: RegExp, replace: (match: string) => string): string {
  const pieces: string[] = []
  for (let at = 0; at < text.length;) {
    const quote = text.indexOf('"', at)
    const start = quote === -1 ? text.length : quote
    const end = stringEnd(text, start)
    pieces.push(text.slice(at, start).replace(pattern, replace), text.slice(start, end))
    at = end
  }
  return pieces.join('')
}
/** Elasticsearch accepts Java's comments in JSON. They become blanks, so that errors keep their positions. */
export function withoutComments(text: string): string {
  const beginning = /"|\/[/*]/g
  let kept = ''
  for (let match = beginning.exec(text); match; match = beginning.exec(text)) {
    if (match[0] === '"') {
      beginning.lastIndex = stringEnd(text, match.index)
      continue
    }
    const closing = match[0] === '//' ? '\n' : '*/'
    const found = text.indexOf(closing, match.index + 2)
    if (found === -1 && closing === '*/') break
    const end = (beginning.lastIndex = found === -1 ? text.length : found + closing.length)
    kept += text.slice(kept.length, match.index) + text.slice(match.index, end).replace(/[^\n]+/g, (part) => ' '.repeat(part.length))
  }
  return kept + text.slice(kept.length)
}

/** The same text, indented for people as `?pretty` asks. Strings and numbers stay as they are. */
export function prettyJson(text: string): string {
  let depth = 0
  const line = (): string => `\n${'  '.repeat(depth)}`
  const indented = replaceOutsideStrings(text, /\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === '{' || token === '[') {
      depth++
      return token + line()
    }
    if (token === '}' || token === ']') {
      depth--
      return line() + token
    }
    if (token === ',') return `,${line()}`
    if (token === ':') return ' : '
    return token[0] === '{' ? '{ }' : token[0] === '[' ? '[ ]' : ''
  })
  return `${indented}\n`
}
