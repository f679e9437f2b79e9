/** Writes responses as JSON. Stored documents keep their own text, and doubles keep their fraction. */

/** A JSON text that is copied as it is. */
export class JsonText {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
  toJSON(): unknown {
    return JSON.parse(this.text)
  }
}
/** A number that is a double in Java: 5 is written as 5.0. */
export class Double {
  readonly value: number
  constructor(value: number) {
    this.value = value
  }
  toJSON(): number | string {
    return Number.isFinite(this.value) ? this.value : String(this.value)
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

export function jsonText(value: unknown): string {
  if (value === null || value === undefined) return 'null'
  if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER && Math.abs(value) < 2 ** 64) return String(BigInt(value))
  if (typeof value !== 'object') return typeof value === 'bigint' ? String(value) : JSON.stringify(value)
  if (value instanceof JsonText) return value.text
  if (value instanceof Double) return doubleText(value.value)
  if (Array.isArray(value)) return `[${value.map(jsonText).join(',')}]`
  let text = ''
  for (const key in value) {
    const member = (value as Record<string, unknown>)[key]
    if (member !== undefined) text += `${text === '' ? '' : ','}${JSON.stringify(key)}:${jsonText(member)}`
  }
  return `{${text}}`
}

/** The position after the string that begins at `start`. A regular expression would run out of stack on a string of some megabytes. */
export function stringEnd(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let before = at - 1
    while (text[before] === '\\') before--
    if ((at - before) % 2 === 1) return at + 1
  }
  return text.length
}
/** Replaces what `pattern` matches between the strings of a JSON text. */
export function replaceOutsideStrings(text: string, pattern: RegExp, replace: (match: string) => string): string {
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
