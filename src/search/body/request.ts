/** One request: path, parameters and body. */
import { illegalArgument, parsingError, SearchError } from './errors.ts'
import { listOf } from './names.ts'
import { parseBody } from './body.ts'
import type { Shape } from './shape.ts'

export class ApiRequest {
  readonly method: string
  /** The path and the query string, as error messages quote them. */
  readonly target: string
  readonly path: string
  readonly params: ReadonlyMap<string, string>
  /** JSON, decompressed. */
  readonly body: Buffer
  readonly accept: string | undefined

  constructor(parts: { method: string; target: string; path: string; params: ReadonlyMap<string, string>; body: Buffer; accept?: string }) {
    this.method = parts.method
    this.target = parts.target
    this.path = parts.path
    this.params = parts.params
    this.body = parts.body
    this.accept = parts.accept
  }

  /** Whether the client wants a table as JSON or YAML instead of text. */
  get isStructured(): boolean {
    return (
      /^(json|yaml)$/.test(this.params.get('format') ?? '') || /^application\/(vnd\.elasticsearch\+)?(json|yaml)/.test(this.accept ?? '')
    )
  }
  text(name: string): string | undefined {
    return this.params.get(name)
  }
  list(name: string): string[] {
    return listOf(this.params.get(name))
  }
  /** An empty value, as in `?pretty`, means true. */
  flag(name: string, otherwise = false): boolean {
    const value = this.params.get(name)
    if (value === undefined) return otherwise
    if (value === '' || value === 'true') return true
    if (value === 'false') return false
    throw illegalArgument(`Failed to parse value [${value}] as only [true] or [false] are allowed.`)
  }
  int(name: string): number | undefined {
    const value = this.params.get(name)
    if (value === undefined) return undefined
    if (!/^[+-]?\d+$/.test(value))
      throw illegalArgument(
        `Failed to parse int parameter [${name}] with value [${value}]`,
        new SearchError(400, 'number_format_exception', `For input string: "${value}"`),
      )
    return Number(value)
  }
  /** The body as an object. Undefined without a body. */
  json(shape?: Shape): Record<string, unknown> | undefined {
    const text = this.bodyText()
    if (text.trim() === '') return undefined
    const value = parseBody(text)
    if (value === null || typeof value !== 'object' || Array.isArray(value))
      throw parsingError(
        `Expected [START_OBJECT] but found [${value === null ? 'VALUE_NULL' : Array.isArray(value) ? 'START_ARRAY' : 'VALUE'}]`,
        {
          line: 1,
          col: 1,
        },
      )
    shape?.(value, '')
    return value as Record<string, unknown>
  }
  needJson(shape?: Shape): Record<string, unknown> {
    const body = this.json(shape)
    if (!body) throw new SearchError(400, 'parse_exception', 'request body is required')
    return body
  }
  bodyText(): string {
    return this.body.toString('utf8')
  }
}
