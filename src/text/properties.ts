/** Parses files of `java.util.Properties`, the format of Apache's configuration files, and keeps the line of each entry for messages. */

export interface PropertyEntry {
  key: string
  value: string
  /** The file or option that the entry comes from, for messages. */
  file?: string
  /** First line of the entry, counted from 1. */
  line?: number
  /** The value with its placeholders, if they were replaced. Messages show this one. */
  written?: string
}

/**
 * Returns all entries in the order of the file. If a key repeats, the last entry counts, as in Java. Throws a `SyntaxError` with file and
 * line for a malformed `\uXXXX`.
 */
export function parseProperties(text: string, file?: string): PropertyEntry[] {
  const entries: PropertyEntry[] = []
  const lines = text.replace(/^\ufeff/, '').split(/\r\n|\n|\r/)
  for (let index = 0; index < lines.length; index++) {
    const line = index + 1
    let logical = lines[index].replace(/^[ \t\f]+/, '')
    if (logical === '' || logical[0] === '#' || logical[0] === '!') continue
    while (endsInOddBackslashes(logical)) {
      logical = logical.slice(0, -1)
      if (index + 1 >= lines.length) break
      logical += lines[++index].replace(/^[ \t\f]+/, '')
    }
    const { key, value } = splitEntry(logical)
    const at = file === undefined ? `line ${line}` : `${file}:${line}`
    entries.push({ key: unescape(key, at), value: unescape(value, at), ...(file === undefined ? {} : { file }), line })
  }
  return entries
}

/** Whether the line ends in a continuation: an odd number of backslashes. */
export function endsInOddBackslashes(text: string): boolean {
  let count = 0
  while (count < text.length && text[text.length - 1 - count] === '\\') count++
  return count % 2 === 1
}

/** The key ends at the first unescaped `=`, `:` or white space. */
export function keyEnd(logical: string): number {
  let end = 0
  while (end < logical.length && !/[=: \t\f]/.test(logical[end])) end += logical[end] === '\\' ? 2 : 1
  return Math.min(end, logical.length)
}
/** White space around the first separator belongs to neither key nor value. */
function splitEntry(logical: string): { key: string; value: string } {
  const end = keyEnd(logical)
  return { key: logical.slice(0, end), value: logical.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, '') }
}

const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' }

function unescape(text: string, at: string): string {
  if (!text.includes('\\')) return text
  return text.replace(/\\(u[0-9a-fA-F]{4}|u|[^u]|$)/gs, (_, escaped: string) => {
    if (escaped === 'u') throw new SyntaxError(`${at}: \\u needs four hexadecimal digits after it`)
    if (escaped.length === 5) return String.fromCharCode(Number.parseInt(escaped.slice(1), 16))
    return escapes[escaped] ?? escaped
  })
}
