/** Reads JSON bodies, with the errors of the parser that clients know. */
import { SearchError } from './errors.ts'
import { checkJsonSize } from './limits.ts'
import { parseJson, withoutComments } from './json-text.ts'

export function parseBody(text: string, parse = parseJson): unknown {
  checkJsonSize(text)
  try {
    return parse(text)
  } catch (cause) {
    const plain = withoutComments(text)
    if (plain !== text) return parseBody(plain, parse)
    throw jsonError(text, cause as Error)
  }
}

/** Finds the position of a syntax error, and describes it in Elasticsearch's words. */
export function jsonError(text: string, cause: Error): SearchError {
  const at = /position (\d+)/.exec(cause.message)
  const position = at && !/end of JSON/i.test(cause.message) ? Number(at[1]) : text.length
  const before = text.slice(0, position)
  let line = 1
  for (let end = before.indexOf('\n'); end !== -1; end = before.indexOf('\n', end + 1)) line++
  const column = position - (before.lastIndexOf('\n') + 1) + 1
  const source = `\n at [Source: (org.elasticsearch.common.io.stream.ByteBufferStreamInput); line: ${line}, column: ${column}]`
  if (position >= text.trimEnd().length) {
    const isObject = /[{,:]\s*("[^"]*("\s*)?)?$/.test(text.slice(-1000)) || text.lastIndexOf('{') > text.lastIndexOf('[')
    return new SearchError(
      400,
      'json_e_o_f_exception',
      `Unexpected end-of-input within/between ${isObject ? 'Object' : 'Array'} entries${source}`,
    )
  }
  const found = text[position]
  const word = /^\w+/.exec(text.slice(position))?.[0]
  return new SearchError(
    400,
    'json_parse_exception',
    word && /^[a-zA-Z_]/.test(word)
      ? `Unrecognized token '${word}': was expecting (JSON String, Number, Array, Object or token 'null', 'true' or 'false')${source}`
      : `Unexpected character ('${found}' (code ${found.charCodeAt(0)})): was expecting a valid value (JSON String, Number, Array, Object or token 'null', 'true' or 'false')${source}`,
  )
}
