#!/usr/bin/env node
// Runs real servers on virtual machines: one seed with --seed, or as many seeds as fit into --minutes. Exit code 1 means that a law was
// broken.
import { parseArgs } from 'node:util'

const runs = {
  zookeeper: async () => (await import('../dist/simulation/zookeeper-run.js')).runZooKeeper,
  ensemble: async () => (await import('../dist/simulation/ensemble-run.js')).runEnsemble,
  kafka: async () => (await import('../dist/simulation/kafka-run.js')).runKafka,
  cluster: async () => (await import('../dist/simulation/kafka-run.js')).runCluster,
  compaction: async () => (await import('../dist/simulation/compaction-run.js')).runCompaction,
  logs: async () => (await import('../dist/simulation/log-run.js')).runLogs,
  pipeline: async () => (await import('../dist/simulation/pipeline-run.js')).runPipeline,
}
const choice = `[${Object.keys(runs).join('|')}]`
const usage = `Usage: npm run simulate -- ${choice} --seed N [--trace] [--seconds N] [--scenario NAME]
       npm run soak -- ${choice} --minutes N [--from SEED] [--seconds N] [--scenario NAME]`
function refuse(reason) {
  console.error(`${reason}\n${usage}`)
  process.exit(2)
}
function commandLine() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }]
  const options = { seed: text, trace: flag, minutes: text, from: text, seconds: text, scenario: text, help: flag }
  try {
    return parseArgs({ allowPositionals: true, options })
  } catch (error) {
    return refuse(error.message)
  }
}
const { values, positionals } = commandLine()
if (values.help) {
  console.log(usage)
  process.exit(0)
}
const number = (name) => {
  if (values[name] === undefined) return undefined
  const value = Number(values[name])
  return Number.isFinite(value) && value >= 0 ? value : refuse(`--${name} needs a number, not ${values[name]}`)
}
const unknown = positionals.find((name) => !(name in runs))
if (unknown !== undefined) refuse(`there is no run called '${unknown}'`)
if ((values.seed === undefined) === (values.minutes === undefined)) refuse('give either --seed or --minutes')
const names = positionals.length > 0 ? positionals : Object.keys(runs)
const seconds = number('seconds')
const given = { ...(seconds === undefined ? {} : { faultyMs: seconds * 1000 }), scenario: values.scenario }

async function simulate(name, seed, onTrace) {
  const run = await runs[name]()
  try {
    return { report: await run({ seed, onTrace, ...given }) }
  } catch (error) {
    return { error }
  }
}
const described = (name, seed, error) => `${name} seed ${seed}: ${error.law === undefined ? error.stack : error.message}`
const plain = ({ faults, laws, ...report }) => ({
  ...report,
  faults: Object.fromEntries(faults),
  ...(laws && { laws: Object.fromEntries(laws) }),
})

if (values.seed !== undefined) {
  const seed = number('seed')
  for (const name of names) {
    const { report, error } = await simulate(name, seed, values.trace ? (line) => console.log(line) : undefined)
    console.log(error ? described(name, seed, error) : `${name} seed ${seed}: all laws hold ${JSON.stringify(plain(report))}`)
    if (error) process.exitCode = 1
  }
} else {
  const end = performance.now() + number('minutes') * 60_000
  const total = { seeds: 0, broken: 0, virtualMs: 0, events: 0, operations: 0 }
  const faults = {}
  const laws = {}
  const broken = []
  for (let seed = number('from') ?? 1; performance.now() < end; seed++) {
    for (const name of names) {
      const { report, error } = await simulate(name, seed)
      total.seeds++
      if (error) {
        broken.push(`npm run simulate -- ${name} --seed ${seed}`)
        console.log(described(name, seed, error))
        continue
      }
      for (const key of ['virtualMs', 'events', 'operations']) total[key] += report[key]
      for (const [kind, count] of report.faults) faults[kind] = (faults[kind] ?? 0) + count
      for (const [law, count] of report.laws ?? []) laws[law] = (laws[law] ?? 0) + count
    }
  }
  console.log(
    `${total.seeds} runs, ${(total.virtualMs / 3_600_000).toFixed(1)} virtual hours, ${total.events} events, ${total.operations} operations of clients`,
  )
  console.log(
    `faults: ${Object.entries(faults)
      .sort(([, one], [, other]) => other - one)
      .map(([kind, count]) => `${count} ${kind}`)
      .join(', ')}`,
  )
  for (const [law, count] of Object.entries(laws).sort(([, one], [, other]) => other - one))
    console.log(`law: ${law}: checked ${count} times`)
  console.log(broken.length === 0 ? 'no law was broken' : `${broken.length} runs broke a law:\n${broken.join('\n')}`)
  if (broken.length > 0) process.exitCode = 1
}
