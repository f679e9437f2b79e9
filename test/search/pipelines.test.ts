/** Pipeline aggregations as Grafana and Kibana send them, over a series with a gap. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type Server } from './server.ts'

let server: Server
beforeAll(async () => {
  server = await startServer()
  const lines = Object.entries({ 0: 10, 1: 30, 3: 70, 4: 40 }).map(
    ([minute, n]) => `{"index":{}}\n{"at":"2026-01-01T00:0${minute}","n":${n}}\n`,
  )
  await server.call('POST', '/series/_bulk?refresh=true', lines.join(''))
})
afterAll(() => server.stop())
const aggregated = async (aggs: object) => (await server.call('POST', '/series/_search', { size: 0, aggs })).body.aggregations
const metrics = {
  sum: { sum: { field: 'n' } },
  parts: { percentiles: { field: 'n', percents: [99.9] } },
  high: { filter: { range: { n: { gt: 20 } } } },
}
const minutes = (aggs: object, keyed = false) => ({
  date_histogram: { field: 'at', fixed_interval: '1m', keyed },
  aggs: { ...aggs, ...metrics },
})
const _ = undefined

test.each([
  [{ derivative: { buckets_path: 'sum' } }, [_, 20, null, null, -30]],
  [{ derivative: { buckets_path: 'sum', gap_policy: 'keep_values' } }, [_, 20, -30, 70, -30]],
  [{ derivative: { buckets_path: 'parts[99.9]' } }, [_, 20, null, null, -30]],
  [{ derivative: { buckets_path: 'total' } }, [_, 30, null, null, 40]],
  [{ cumulative_sum: { buckets_path: 'high>_count' } }, [0, 1, 1, 2, 3]],
  [{ moving_avg: { buckets_path: 'sum', window: 2 } }, [_, 10, _, 20, 50]],
  [{ moving_avg: { buckets_path: 'sum', model: 'linear', window: 2 } }, [_, 5, _, 17.5, 42.5]],
  [{ moving_avg: { buckets_path: 'sum', model: 'ewma', settings: { alpha: 0.5 } } }, [_, 10, _, 20, 45]],
])('%j gives %j', async (one, values) => {
  for (const keyed of [false, true]) {
    const { series } = await aggregated({ series: minutes({ one, total: { cumulative_sum: { buckets_path: 'sum' } } }, keyed) })
    expect(Object.values<{ one?: { value: number } }>(series.buckets).map((bucket) => bucket.one?.value)).toEqual(values)
  }
})

test('a derivative with a unit is also given as a rate', async () => {
  const { series } = await aggregated({ series: minutes({ rate: { derivative: { buckets_path: 'sum', unit: '30s' } } }) })
  expect(series.buckets[1].rate).toEqual({ value: 20, normalized_value: 10 })
})

test('bucket_sort leaves out gaps', async () => {
  const { series } = await aggregated({ series: minutes({ best: { bucket_sort: { sort: [{ sum: 'desc' }] } } }) })
  expect(series.buckets).toMatchObject([70, 40, 30, 10].map((value) => ({ sum: { value } })))
})

test('the maximum of buckets can be taken inside another bucket', async () => {
  const aggs = { series: minutes({}), peak: { max_bucket: { buckets_path: 'series>sum' } } }
  expect((await aggregated({ all: { terms: { field: '_index' }, aggs } })).all.buckets).toMatchObject([{ peak: { value: 70 } }])
})
