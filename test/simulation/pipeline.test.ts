import { expect, test } from 'vitest'
import { runPipeline } from '../../src/simulation/pipeline-run.ts'

test('every line is one document or is named as dropped, through crashes, full disks, rotation and wrong answers', async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const report = await runPipeline({ seed }).catch((error: Error) => {
      throw new Error(`npm run simulate -- pipeline --seed ${seed}: ${error.message}`, { cause: error })
    })
    expect(report.operations).toBeGreaterThan(200)
  }
})
test('the same seed gives the same run', async () => {
  const options = { seed: 6, faultyMs: 5_000 }
  expect(await runPipeline(options)).toEqual(await runPipeline(options))
})
