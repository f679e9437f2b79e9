/** Parses a row of separated values, with any separator and quote. */

/**
 * Returns the first row of the text. Undefined for a text that ends within quotes, continues behind a closing quote, or has a quote within
 * a value. A missing value is undefined, unlike `""`.
 */
export function separatedValues(text: string, separator = ',', quote = '"'): (string | undefined)[] | undefined {
  const [rowEnd = '\n'] = /\r\n|\n|\r/.exec(text) ?? []
  const values: (string | undefined)[] = []
  if (text.startsWith(rowEnd)) return values
  let at = 0
  let newline = text.indexOf(rowEnd)
  for (;;) {
    if (quote !== '' && text.startsWith(quote, at)) {
      let value = ''
      for (at += quote.length; ; at += quote.length) {
        const end = text.indexOf(quote, at)
        if (end < 0) return undefined
        value += text.slice(at, end)
        at = end + quote.length
        if (!text.startsWith(quote, at)) break
        value += quote
      }
      values.push(value)
      if (at < text.length && !text.startsWith(separator, at) && !text.startsWith(rowEnd, at)) return undefined
    } else {
      const next = text.indexOf(separator, at)
      if (newline >= 0 && newline < at) newline = text.indexOf(rowEnd, at)
      const end = Math.min(next < 0 ? text.length : next, newline < 0 ? text.length : newline)
      const value = text.slice(at, end)
      if ((quote !== '' && value.includes(quote)) || /[\r\n]/.test(value)) return undefined
      values.push(value === '' ? undefined : value)
      at = end
    }
    if (at >= text.length || text.startsWith(rowEnd, at)) return values
    at += separator.length
  }
}
