/** Lines of JSON with a configuration, input events and the recorded results of Logstash. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { filtered } from './bench.ts'

interface Recording {
  config: string
  events?: object[]
  out?: object[]
  error?: string
}

/** Declares a test for each recording: the results must be equal in every field. */
export function testRecordings(file: URL | string): void {
  const recordings = readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Recording)
    // Ruby code is refused.
    .filter(({ config }) => !config.includes('ruby {'))
  test.each(recordings.map((recording) => [recording.config, recording] as const))('%s', (_, { config, events = [], out, error }) => {
    if (error === undefined) expect(filtered(config, events)).toEqual(out)
    else expect(() => filtered(config, events)).toThrow(/^test\.conf:1:\d+: /)
  })
}
