/** Errors with the type, status and message that Elasticsearch's clients check. */

interface ErrorBody {
  type: string
  reason: string | null
  caused_by?: ErrorBody
  [detail: string]: unknown
}

const foreign =
  /^(?:illegal_argument|illegal_state|number_format|json_|null_pointer|date_time_parse|not_x_content|x_content_parse|class_cast|named_object|i_o_|array_index|arithmetic)/

/** An error that the client receives as its response. */
export class SearchError extends Error {
  readonly status: number
  readonly type: string
  /** Further members of the error object, such as `index`. */
  readonly details: Readonly<Record<string, unknown>>
  readonly causedBy: SearchError | undefined

  constructor(status: number, type: string, reason: string, details: Readonly<Record<string, unknown>> = {}, causedBy?: SearchError) {
    super(reason)
    this.status = status
    this.type = type
    this.details = details
    this.causedBy = causedBy
  }

  /** The error in the form of a bulk item or of `root_cause`. */
  body(): ErrorBody {
    return {
      type: this.type,
      reason: this.message,
      ...this.details,
      ...(this.causedBy && { caused_by: this.causedBy.body() }),
    }
  }
  /** The whole response. */
  response(): unknown {
    return { error: { root_cause: this.message === '' ? [] : [this.rootBody()], ...this.body() }, status: this.status }
  }
  /** The innermost error that Elasticsearch itself defines. Errors of Java and the parser are only causes. */
  protected rootBody(): ErrorBody {
    if (this.causedBy && !foreign.test(this.causedBy.type)) return this.causedBy.rootBody()
    const { caused_by: _, ...own } = this.body()
    return own
  }
}

/** Queries fail in a shard: the response names the shard and repeats the cause. */
export class ShardError extends SearchError {
  readonly cause_: SearchError
  readonly index: string
  readonly node: string

  /** `isPartial`: other shards could answer, but the request wants all or none. */
  constructor(cause: SearchError, index: string, node: string, isPartial = false) {
    super(cause.status, 'search_phase_execution_exception', isPartial ? 'Partial shards failure' : 'all shards failed')
    this.cause_ = cause
    this.index = index
    this.node = node
  }
  override body(): ErrorBody {
    const cause = this.cause_.body()
    const failed = [{ shard: 0, index: this.index, node: this.node, reason: cause }]
    const isArgument = this.cause_.type === 'illegal_argument_exception'
    return {
      type: this.type,
      reason: this.message,
      phase: 'query',
      grouped: true,
      failed_shards: failed,
      ...(isArgument && { caused_by: { ...cause, caused_by: cause } }),
    }
  }
  protected override rootBody(): ErrorBody {
    const { caused_by: _, ...cause } = this.cause_.body()
    return cause
  }
}

export const illegalArgument = (reason: string, causedBy?: SearchError): SearchError =>
  new SearchError(400, 'illegal_argument_exception', reason, {}, causedBy)
export const parsingError = (reason: string, details: Readonly<Record<string, unknown>> = {}): SearchError =>
  new SearchError(400, 'parsing_exception', reason, details)
export const contentError = (reason: string, causedBy?: SearchError): SearchError =>
  new SearchError(400, 'x_content_parse_exception', reason, {}, causedBy)
/** `problems` as a request's own validation lists them. */
export const invalidRequest = (...problems: string[]): SearchError =>
  new SearchError(
    400,
    'action_request_validation_exception',
    `Validation Failed: ${problems.map((problem, index) => `${index + 1}: ${problem};`).join('')}`,
  )
export const notFound = (reason: string): SearchError => new SearchError(404, 'resource_not_found_exception', reason)
export const indexNotFound = (name: string): SearchError =>
  new SearchError(404, 'index_not_found_exception', `no such index [${name}]`, {
    'resource.type': 'index_or_alias',
    'resource.id': name,
    'index_uuid': '_na_',
    'index': name,
  })
