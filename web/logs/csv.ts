/**
 * A table as CSV in which no spreadsheet finds a formula. An apostrophe in front makes a cell text. Where a spreadsheet expects another
 * separator, as Excel does in much of Europe, it ignores the quotes of the file: a cell then begins after each separator and line break.
 */

/** Excel reads a file without it in the code page of the system. */
const byteOrderMark = '\ufeff'
/** Blanks and quotes may be removed before a formula is recognized. East Asian versions of Excel take the wide signs, too. */
const formula = /([;|\t\r\n]|^)(?:[^\S\t\r\n]|")*([=+\-@＝＋－＠])?/g
const number = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i
/** `@timestamp` calls nothing. */
const name = /^@[\w.]+$/

function defused(text: string): string {
  if (number.test(text) || name.test(text)) return text
  // In the first line, `sep=` tells Excel which separator to use.
  const start = /^(?:[\t\r]|sep=)/i.test(text) ? `'${text}` : text
  return start.replace(formula, (whole, before: string, sign?: string) => (sign ? `${before}'${whole.slice(before.length)}` : whole))
}
const quoted = (text: string): string => (/[",;|\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text)

function lineOf(row: readonly string[]): string {
  const cells = row.map(defused)
  // With a decimal comma, `-1` and `5+f()` would be read as `-1,5+f()`.
  if (/^[+-]/.test(cells[0] ?? '') && /^\d/.test(cells[1] ?? '') && !number.test(cells[1])) cells[0] = `'${cells[0]}`
  return `${cells.map(quoted).join(',')}\r\n`
}
export const csvOf = (rows: readonly (readonly string[])[]): string => byteOrderMark + rows.map(lineOf).join('')
