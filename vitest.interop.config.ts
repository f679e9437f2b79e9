import { defineConfig } from 'vitest/config'

export default defineConfig({
  test: {
    include: ['test/interop/**/*.test.ts'],
    // Long runs of faults, replacements and mixed versions belong to `npm run soak -- servers`.
    exclude: process.env.SOAK ? [] : ['test/interop/**/*.soak.test.ts'],
    globalSetup: ['test/interop/programs.setup.ts'],
    // Tests wait for conditions: a limit says only that something stands still, on the slowest machine.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    // A failure shows whole values: often the print is all that is left of it.
    chaiConfig: { truncateThreshold: 0 },
    pool: 'forks',
    // One file alone leaves more than a third of two cores idle. Long runs measure memory and latency, so they do not share the machine.
    maxWorkers: process.env.SOAK ? 1 : 2,
    reporters: ['default', './test/closing-line.ts'],
  },
})
