#!/usr/bin/env node
// Long runs that look for rare faults, in simulated servers (scripts/simulate.js) or in real ones (test/interop/*.soak.test.ts). The usage
// text below has the details.
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'

/** Tests of one broker and its clients. They start the ZooKeeper server that ZOOKEEPER names. */
const clients = [
  'kcat',
  'kafkajs',
  'platformatic',
  'confluent',
  'python',
  'sarama',
  'franz',
  'java4',
  'tools',
  'restarts',
  'groups',
  'transactions',
  'disk',
  'mixed',
].map((name) => `kafka-${name}.test`)

/** Quick tests that use more combinations of Apache and Ottla in a long run. */
const extended = ['kafka-reassign', 'kafka-streams', 'zookeeper-ensemble']

const usage = () => `Usage: npm run soak -- RUN --minutes N [--from SEED]
         Runs simulated servers, one seed after the other, until a law is broken. RUN is one of
         zookeeper, ensemble, kafka, cluster, compaction, logs, pipeline; without it, all take turns.
       npm run soak -- seeds
         Repeats the long simulated runs that once broke a law (test/simulation/*.soak.test.ts), and sends 20,000 bad requests to each port.
       npm run soak -- servers [FILE...]
         Runs real servers under faults, SOAK minutes for each file (default: 1). Without FILE, all of these run, and then the
         clients' tests with Apache's ZooKeeper behind Ottla's broker:
${readdirSync(new URL('../test/interop', import.meta.url), { recursive: true })
  .filter((name) => name.endsWith('.soak.test.ts'))
  .map((name) => `           ${basename(name, '.soak.test.ts')}`)
  .join('\n')}

docs/contributing.md says what each run proves.`

const [what, ...files] = process.argv.slice(2)
if (process.argv.includes('--help')) console.log(usage())
else if (what === 'seeds') process.exitCode = vitest('vitest.config.ts', ['.soak.', 'ottla/bad-input'], { SOAK: '1', CASES: '20000' })
else if (what !== 'servers') await import('./simulate.js')
else {
  const run = (names, env) => vitest('vitest.interop.config.ts', names, env)
  const codes = [run(files.length > 0 ? files : ['.soak.', ...extended], { SOAK: process.env.SOAK || '1' })]
  if (files.length === 0) codes.push(run(clients, { ZOOKEEPER: 'apache' }))
  process.exitCode = Math.max(...codes)
}

function vitest(config, names, env) {
  const program = join(dirname(createRequire(import.meta.url).resolve('vitest/package.json')), 'vitest.mjs')
  const options = { stdio: 'inherit', env: { ...process.env, ...env } }
  return spawnSync(process.execPath, [program, 'run', '--config', config, ...names], options).status ?? 1
}
