/** Refuses members of a body that the API does not know, with their place in the text. */
import { nearest } from '../../text/near.ts'
import { SearchError } from './errors.ts'
import { placeOfKey } from './json-position.ts'
import type { ApiRequest } from './request.ts'

/** `parser`: the name of the object in error messages. */
export function checkFields(request: ApiRequest, body: Readonly<Record<string, unknown>>, parser: string, known: readonly string[]): void {
  checkMembers(() => request.bodyText(), body, parser, known)
}
/** `text` returns the whole request. */
export function checkMembers(text: () => string, body: Readonly<Record<string, unknown>>, parser: string, known: readonly string[]): void {
  const unknown = Object.keys(body).find((name) => !known.includes(name))
  if (unknown === undefined) return
  const { line, col } = placeOfKey(text(), unknown).key
  const near = nearest(unknown, known)
  throw new SearchError(
    400,
    'x_content_parse_exception',
    `[${line}:${col}] [${parser}] unknown field [${unknown}]${near === undefined ? '' : ` did you mean [${near}]?`}`,
  )
}
