/** The member `items` of a response to `_bulk`. Successful writes differ only in a few values, so their text is prepared once. */
import { JsonText, writeJson } from '../../../text/json.ts'
import type { Written } from '../../engine/documents.ts'
import type { Json } from '../../body/json-text.ts'
import type { Index } from '../../indices/searchable-index.ts'
import { filterPath } from '../filter-path.ts'
import type { Answer } from '../router.ts'
import { writtenBody } from './documents.ts'

/** The text of an item, with gaps for the values that differ. */
interface Template {
  readonly shown: string
  readonly index: Index
  readonly result: string
  /** Texts, and between them the names of values. Undefined if the filter removes the item. */
  readonly pieces: readonly string[] | undefined
}

export class BulkItems {
  readonly #filter: string | undefined
  /** One for each action. Undefined if the filter removes it. */
  readonly #items: unknown[] = []
  #template: Template | undefined

  constructor(filter: string | undefined) {
    this.#filter = filter || undefined
  }

  /** `at`: the place of the action in the request. */
  set(at: number, action: string, item: Json): void {
    this.#items[at] = this.#filtered(action, item)
  }
  setWritten(at: number, action: string, index: Index, written: Written, isRefreshed: boolean): void {
    let template = this.#template
    if (template?.index !== index || template.shown !== action || template.result !== written.result)
      template = this.#template = this.#prepare(action, index, written, isRefreshed)
    const { pieces } = template
    if (pieces === undefined) return void (this.#items[at] = undefined)
    let text = pieces[0]
    for (let piece = 1; piece < pieces.length; piece += 2) {
      const name = pieces[piece]
      text +=
        (name === 'id' ? JSON.stringify(written.id) : name === 'version' ? String(written.version) : written.seqNo) + pieces[piece + 1]
    }
    this.#items[at] = new JsonText(text)
  }
  #prepare(shown: string, index: Index, { result, primaryTerm }: Written, isRefreshed: boolean): Template {
    const item = {
      ...writtenBody(index, { id: '', version: 0, seqNo: 0, primaryTerm, result }, isRefreshed),
      _id: '\0id',
      _version: '\0version',
      _seq_no: '\0seqNo',
      status: result === 'created' ? 201 : 200,
    }
    const filtered = this.#filtered(shown, item)
    return { shown, index, result, pieces: filtered === undefined ? undefined : writeJson(filtered).split(/"\\u0000(id|version|seqNo)"/) }
  }
  #filtered(action: string, item: Json): unknown {
    const items = [{ [action]: item }]
    return this.#filter === undefined ? items[0] : (filterPath({ items }, this.#filter) as { items?: unknown[] }).items?.[0]
  }

  answer(others: Json): Answer {
    const body = this.#filter === undefined ? others : (filterPath(others, this.#filter) as Json)
    const items = this.#items.filter((item) => item !== undefined)
    return { body: items.length > 0 ? { ...body, items } : body, isFiltered: true }
  }
}
