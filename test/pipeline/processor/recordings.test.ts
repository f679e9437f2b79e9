/**
 * Configurations, input events and the recorded results of Logstash 8.19.20, which must be equal here in every field. `LOGSTASH_RECORDINGS`
 * names a file with further recordings.
 */
import { existsSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { filtered } from './bench.ts'

interface Recording {
  config: string
  events?: object[]
  out?: object[]
  error?: string
}
const own = new URL('recorded-by-logstash.jsonl', import.meta.url)
const further = process.env['LOGSTASH_RECORDINGS'] ?? new URL('../../../../shared/fixtures/elastic/logstash-8.19.20.jsonl', import.meta.url)
const recordings = [own, ...(existsSync(further) ? [further] : [])]
  .flatMap((file) => readFileSync(file, 'utf8').trim().split('\n'))
  .map((line) => JSON.parse(line) as Recording)
  // Ruby code is refused.
  .filter(({ config }) => !config.includes('ruby {'))

test.each(recordings.map((recording) => [recording.config, recording] as const))('%s', (_, { config, events = [], out, error }) => {
  if (error === undefined) expect(filtered(config, events)).toEqual(out)
  else expect(() => filtered(config, events)).toThrow(/^test\.conf:1:\d+: /)
})
