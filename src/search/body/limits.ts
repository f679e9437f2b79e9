/** What one request may contain. The server shares its process with a broker, so no request may exhaust the heap. */
import { stringEnd } from '../../text/json.ts'
import { illegalArgument } from './errors.ts'

/** Elasticsearch's default for `http.max_content_length`. */
export const bodyBytesMax = 100 * 1024 * 1024
/** The parser of YAML needs some hundred times the size of its text. */
export const yamlBytesMax = 1024 * 1024
/** The response has some 200 bytes for each, and is one string. */
export const bulkActionsMax = 1_000_000
/** Of one document or request. Three bytes of JSON can become a hundred in memory. */
export const valuesMax = 2_000_000

/** Refuses a JSON text with too many values or comments, before it is parsed. */
export function checkJsonSize(text: string): void {
  if (text.length <= valuesMax) return
  let count = 0
  for (let at = 0; at < text.length; at++) {
    const character = text[at]
    if (character === '"') at = stringEnd(text, at) - 1
    else if ((character === ',' || character === '[' || character === '{' || character === '/') && ++count > valuesMax)
      throw illegalArgument(`the JSON text has more than ${valuesMax} values. Split it into several documents or requests`)
  }
}
