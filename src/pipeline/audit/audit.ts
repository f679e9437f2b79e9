/** Counts lines, records, documents and dead letters between two moments, and lists what got lost between them. */
import type { ElasticClient } from '../elastic/client.ts'
import { recordId, withoutMarks } from '../elastic/document-ids.ts'
import type { Host } from '../../host/host.ts'
import type { KafkaClient } from '../../kafka/client/client.ts'
import { deadLettersIn } from './dead-letters.ts'
import { Documents, type Sought } from './documents.ts'
import { originIn, Origins, type Carrier } from './origins.ts'
import { recordsBetween } from './records.ts'

interface AuditOptions {
  readonly host: Host
  readonly client: KafkaClient
  readonly topics: readonly string[]
  /** In ms since 1970. Undefined means no limit. */
  readonly fromMs?: number
  readonly toMs?: number
  /** Log files whose lines must be in the topics. */
  readonly files: readonly string[]
  /** The search server, and the indices that must have the documents. */
  readonly documents?: { readonly client: ElasticClient; readonly index: string }
  readonly deadLetterFiles: readonly string[]
  readonly onGap: (gap: Gap) => void
}
export type Gap =
  | { readonly kind: 'noRecord'; readonly file: string; readonly offset: number }
  | { readonly kind: 'noDocument'; readonly record: string; readonly file?: string; readonly offset?: number }
  | { readonly kind: 'twoRecords'; readonly record: string; readonly earlier: string; readonly file: string; readonly offset: number }
  | { readonly kind: 'twoDocuments'; readonly record: string }
export interface AuditCounts {
  lines: number
  records: number
  documents: number
  deadLetters: number
  gaps: number
}
const recordsMax = 10_000_000
const batchSize = 1_000

export async function auditPipeline(options: AuditOptions): Promise<AuditCounts> {
  const { host, files, fromMs, toMs } = options
  const counts: AuditCounts = { lines: 0, records: 0, documents: 0, deadLetters: 0, gaps: 0 }
  const tell = (gap: Gap): void => {
    counts.gaps++
    options.onGap(gap)
  }
  const dead = await deadLettersIn(host.disk, options.deadLetterFiles)
  const documents = options.documents && new Documents(options.documents.client, options.documents.index)
  await documents?.refresh()

  const origins = new Origins()
  let batch: Sought[] = []
  const look = async (): Promise<void> => {
    const found = await documents?.find(batch)
    for (const [at, { id, origin }] of batch.entries()) {
      const record = withoutMarks(id)
      const isDead = [id, record].filter((one) => dead.delete(one)).length > 0
      if (!found) continue
      if (found[at] > 0) counts.documents++
      else if (isDead) counts.deadLetters++
      else tell({ kind: 'noDocument', record, file: origin?.path, offset: origin?.offset })
      if (found[at] > 1) tell({ kind: 'twoDocuments', record })
    }
    batch = []
  }
  for await (const records of recordsBetween({ ...options, fromMs, toMs, countMax: recordsMax }))
    for (const { topic, partition, record } of records) {
      counts.records++
      const [id, origin] = [recordId(topic, partition, record), originIn(record.value)]
      if (origin && files.length > 0) origins.add({ kind: 'record', id }, origin)
      batch.push({ id, value: record.value, origin })
      if (batch.length >= batchSize) await look()
    }
  await look()

  // A line has arrived if the index has it, even though retention or an administrator has deleted its record since.
  if (documents && files.length > 0 && fromMs === undefined && toMs === undefined) {
    for await (const { id, origin } of documents.withoutRecord(recordsMax)) {
      dead.delete(id)
      origins.add({ kind: 'document', id }, origin)
    }
    for (const [id, origin] of dead) if (origin) origins.add({ kind: 'deadLetter', id }, origin)
  }
  for (const file of files)
    counts.lines += await origins.compare(
      host.disk,
      file,
      { fromFirst: fromMs !== undefined, toLast: toMs !== undefined },
      {
        missing: (gap) => tell({ kind: 'noRecord', ...gap }),
        found: ({ kind }) => void (kind !== 'record' && counts[kind === 'document' ? 'documents' : 'deadLetters']++),
      },
    )
  const nameOf = ({ kind, id }: Carrier): string => (kind === 'record' ? withoutMarks(id) : id)
  for (const { carrier, earlier, ...line } of origins.doubles())
    // A dead letter that was read again and became a document is no double.
    if (carrier.kind !== 'deadLetter') tell({ kind: 'twoRecords', record: nameOf(carrier), earlier: nameOf(earlier), ...line })
  return counts
}
