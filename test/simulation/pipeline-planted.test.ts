/** Bugs in the real programs of the log pipeline, and the laws that find them. */
import { expect, test } from 'vitest'
import { bulkBody, type BulkAction } from '../../src/pipeline/elastic/bulk.ts'
import { ElasticClient } from '../../src/pipeline/elastic/client.ts'
import { withoutMarks } from '../../src/pipeline/elastic/document-ids.ts'
import { OneCluster } from '../../src/pipeline/elastic/one-cluster.ts'
import { Fetcher, type Position } from '../../src/kafka/client/fetcher.ts'
import { Counts } from '../../src/pipeline/shipper/counts.ts'
import { SimulatedFile } from '../../src/simulation/disk.ts'
import { runPipeline } from '../../src/simulation/pipeline-run.ts'
import type { RunOptions } from '../../src/simulation/run.ts'
import { Follower } from '../../src/pipeline/tailing/follower.ts'
import { lawBroken, withBug } from './planted.ts'

const find = (options: Partial<RunOptions>) => (): Promise<string> => lawBroken(runPipeline, 30, { faultyMs: 10_000, ...options })
const lost = 'every line is a document, or is named as dropped'
const doubled = 'no line is two documents'

test.each<[string, RegExp, Partial<RunOptions>, string]>([
  ['the log of an index', /^\/search\/.*\.log$/, { scenario: 'direct', seed: 1 }, lost],
  ['the journal of the shipper', /kafka-journal\.jsonl$/, { scenario: 'broker', seed: 3 }, doubled],
  ['the file of dead letters', /dead_letter_queue/, { scenario: 'broker', seed: 5 }, lost],
])('planted: %s is never flushed', async (_, paths, options, expected) => {
  const law = await withBug(
    SimulatedFile.prototype,
    'beginSync',
    (original) =>
      function (this: SimulatedFile) {
        return paths.test(this.path) ? () => {} : original.call(this as never)
      },
    find({ ...options, kinds: ['powerCut'] }),
  )
  expect(law).toBe(expected)
})
test('planted: any answer to a bulk request counts as success', async () => {
  const law = await withBug(
    ElasticClient.prototype,
    'bulk',
    () =>
      async function (this: ElasticClient, actions: BulkAction[]) {
        await this.ask('POST', '/_bulk', bulkBody(actions)).catch(() => {})
        return []
      },
    find({ scenario: 'direct', kinds: ['wrongAnswers'], seed: 1 }),
  )
  expect(law).toBe(lost)
})
test('planted: any host gets the documents', async () => {
  const law = await withBug(OneCluster.prototype, 'admit', () => async () => {}, find({ scenario: 'direct', kinds: ['pause'], seed: 4 }))
  expect(law).toMatch(/one cluster has all documents/)
})
test('planted: the id of a document is its place alone', async () => {
  const law = await withBug(
    ElasticClient.prototype,
    'bulk',
    (original) =>
      function (this: never, actions: { id: string }[]) {
        for (const action of actions) action.id = withoutMarks(action.id)
        return original.call(this, actions as never)
      },
    find({ scenario: 'broker', kinds: ['newTopic'], seed: 1 }),
  )
  expect(law).toBe(lost)
})
test('planted: the position in a deleted topic applies to the next one', async () => {
  const law = await withBug(
    Fetcher.prototype,
    'assign',
    (original) =>
      function (this: never, positions: Position[]) {
        return original.call(this, positions.map((position) => ({ ...position, topicId: undefined })) as never)
      },
    find({ scenario: 'broker', kinds: ['newTopic'], seed: 1 }),
  )
  expect(law).toBe(lost)
})
test('planted: a file is left when rotation takes it out of the pattern', async () => {
  const law = await withBug(
    Follower.prototype,
    'files',
    (original) =>
      function (this: never) {
        return [...(original.call(this) as Follower['files'])].filter(({ place }) => place === 'inside')
      },
    find({ scenario: 'direct', kinds: [], seed: 1 }),
  )
  expect(law).toBe(lost)
})
test('planted: a dropped event is not counted', async () => {
  const law = await withBug(
    Counts.prototype,
    'settle',
    () =>
      function (this: Counts, events: unknown[]) {
        this.sent += events.length
      },
    find({ scenario: 'direct', kinds: [], seed: 1 }),
  )
  expect(law).toBe('a program counts what it drops')
})
