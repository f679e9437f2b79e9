/** Larger recordings of Apache's and Elastic's programs, which are not part of the project. `RECORDINGS` names their folder. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { again } from '../kafka/metadata/znode-round-trip.ts'
import { testPairs } from '../kafka/protocol/recorded.ts'
import { testRecordings } from '../pipeline/processor/recordings.ts'

/** A file that is missing in a named folder is a failure. */
function describeRecording(name: string, declare: (file: string) => void): void {
  const folder = process.env.RECORDINGS
  if (folder) describe(name, () => declare(join(folder, name)))
  else test.skip(`${name} (SKIPPED: RECORDINGS names no folder)`, () => {})
}

describeRecording('kafka-frames.txt', testPairs)
describeRecording('elastic/logstash-8.19.20.jsonl', testRecordings)
describeRecording('kafka-znodes.txt', (file) => {
  test('the whole recorded tree is read and written again with the same bytes', () => {
    let checked = 0
    for (const line of readFileSync(file, 'utf8').trim().split('\n')) {
      const [path, , , text] = line.split(' | ')
      if (!text || text === 'null') continue
      const written = again(path, text)
      if (written === undefined) continue
      expect(written.toString(), path).toBe(text)
      checked++
    }
    expect(checked).toBeGreaterThan(40)
  })
})
