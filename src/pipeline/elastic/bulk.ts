/**
 * The body of a bulk request, and what its response means for each action. The rules are Logstash's: only a fault of the document itself is
 * final, and everything else is sent again.
 */
import type { HttpResponse } from '../../host/http.ts'
import { described, ElasticError, errorText, objectIn, type ErrorBody } from './responses.ts'

export interface BulkAction {
  readonly action: 'index' | 'create' | 'update' | 'delete'
  readonly index: string
  readonly id?: string
  readonly routing?: string
  readonly pipeline?: string
  readonly version?: string
  readonly versionType?: string
  readonly retryOnConflict?: number
  /** JSON: the document, or the body of an update. Empty for a deletion. */
  readonly source: string
}
/** An action that the server has not carried out. Status 409 means that it has the id already, or a later version. */
export interface Refusal {
  readonly action: BulkAction
  readonly status: number
  /** Elasticsearch's type of the error, such as `mapper_parsing_exception`. */
  readonly type: string | undefined
  readonly reason: string
}
export interface BulkRules {
  /** Makes further refusals of single actions final. */
  readonly isFinal?: (refusal: Refusal) => boolean
  /** Filebeat needs an item for each action. For Logstash, `"errors": false` is enough, and some compatible servers send no more. */
  readonly needsItems?: boolean
}
type Item = Record<string, { status?: unknown; error?: ErrorBody | string } | null> | null

const finalStatuses: ReadonlySet<number> = new Set([400, 404, 409, 413])
/** The server checks all action lines first. One wrong line, such as an id of more than 512 bytes, fails the whole request. */
const wrongActionLine = /action_request_validation_exception|action\/metadata line|For input string|No version type match|x_content_parse/i

export function bulkBody(actions: readonly BulkAction[]): string {
  return actions
    .map(({ action, index, id, routing, pipeline, version, versionType, retryOnConflict, source }) => {
      const about = { _index: index, _id: id, routing, pipeline, version, version_type: versionType, retry_on_conflict: retryOnConflict }
      const head = JSON.stringify({ [action]: about })
      return action === 'delete' ? `${head}\n` : `${head}\n${source}\n`
    })
    .join('')
}

/** Whether the server refuses the whole request because of its size or of one action. It may accept the halves. */
export function needsHalves(response: HttpResponse): boolean {
  return response.status === 413 || (response.status === 400 && wrongActionLine.test(described(response)))
}

/** The actions that the server refuses for good, and those to send again. Throws if the response does not say what became of them. */
export function outcomesOf(
  sent: readonly BulkAction[],
  response: HttpResponse,
  { isFinal, needsItems = false }: BulkRules,
): { refused: Refusal[]; again: Refusal[] } {
  if (response.status !== 200) throw new ElasticError(described(response))
  const { errors, items = [] } = objectIn<{ errors: boolean; items: Item[] }>(response) ?? {}
  const unreadable = () => new ElasticError(`the response does not say what became of ${sent.length} documents; ${described(response)}`)
  const outcomes = { refused: [] as Refusal[], again: [] as Refusal[] }
  if (!Array.isArray(items)) throw unreadable()
  if (errors === false && !needsItems && (items.length === 0 || items.length === sent.length)) return outcomes
  if (items.length !== sent.length) throw unreadable()
  for (const [index, item] of items.entries()) {
    const action = sent[index]
    const { status, error } = Object.values(item ?? {})[0] ?? {}
    if (typeof status !== 'number') throw unreadable()
    // Deleting a document that does not exist gives 404 without an error.
    if ((status >= 200 && status < 300) || (status === 404 && action.action === 'delete' && !error)) continue
    const type = typeof error === 'object' ? error?.type : undefined
    const refusal = { action, status, type, reason: `status ${status}${error ? `: ${errorText(error)}` : ''}` }
    outcomes[finalStatuses.has(status) || isFinal?.(refusal) ? 'refused' : 'again'].push(refusal)
  }
  return outcomes
}
