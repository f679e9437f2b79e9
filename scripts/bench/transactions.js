/**
 * `npm run bench -- transactions`: transactional producers on one broker, then on three with three replicas of everything. With KAFKA_LIBS,
 * Apache's brokers run at the same time, and each figure is measured on both in turns. A transaction writes one record of 100 bytes to each
 * partition of its producer. `commit` is the time from EndTxn to its success, `whole` the time from AddPartitionsToTxn on. Both are
 * measured at seven tenths of the smaller rate, so that Apache and Ottla have the same load. CPU is that of all brokers. `--help` lists the
 * options.
 */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cpuOf, kafkaServers } from './kafka-servers.js'
import { load, machine, median, MiB, Processes, runToEnd, touchPages } from './processes.js'
import { Figures } from './figures.js'
import { common, kafkaLibs, makersOf, optionsOf } from './options.js'

const options = optionsOf('transactions', {
  ...common,
  brokers: { value: '1|3', words: ['1', '3'], says: 'measure only one broker or only three' },
  only: {
    value: 'WORD',
    words: ['1x1', '1x10', '16x1', '16x10'],
    says: 'only this number of producers and of partitions each: 1x1, 1x10, 16x1 or 16x10',
  },
  rate: { value: 'N', number: true, says: 'measure only latencies, at N transactions per second; needs --maker' },
})
const { quick, only, rate: fixedRate } = options
const runs = quick ? 1 : 3
const libs = kafkaLibs()
const makers = makersOf(options, libs)
const folder = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const processes = new Processes(folder)
const servers = kafkaServers(processes, { libs, profiles: options.profile })
const figures = new Figures()

let names = 0
const transact = ({ ports }, job, armed) => load({ ...job, ports, name: `${job.topic}-${++names}` }, armed, 'transactions-load.js')

async function measure(size) {
  const replicas = size
  const properties = `offsets.topic.replication.factor=${replicas}\ntransaction.state.log.replication.factor=${replicas}\ntransaction.state.log.min.isr=${Math.min(2, replicas)}\nmin.insync.replicas=${Math.min(2, replicas)}\n`
  const clusters = []
  for (const maker of makers) clusters.push(await servers.start(maker, { name: `${maker}-${size}`, brokers: size, properties }))
  for (const producers of [1, 16])
    for (const partitions of [1, 10]) {
      if (only && only !== `${producers}x${partitions}`) continue
      const title = `${size} broker${size > 1 ? 's' : ''}, ${producers} × ${partitions}`
      const job = { topic: `t-${producers}-${partitions}`, producers, partitions, replicas }
      const note = (cluster, what, unit, value, better) => figures.note(`${title}, ${what}`, unit, cluster.maker, value, better)
      for (let run = -1; run < (fixedRate ? 0 : runs); run++)
        for (const cluster of clusters) {
          let cpuBefore
          const { transactions, seconds, retries } = await transact(
            cluster,
            { ...job, seconds: quick ? 0.8 : 1.5 },
            () => (cpuBefore = cpuOf(cluster)),
          )
          const cpu = cpuOf(cluster) - cpuBefore
          if (run < 0) continue // warm-up
          note(cluster, 'transactions', '/s', transactions / seconds, 'more')
          note(cluster, 'CPU each', 'µs', (cpu / transactions) * 1e6)
          note(cluster, 'retries each', '', retries / transactions)
        }
      // Each run is long enough for about 120 transactions, so that the 99th percentile is not simply the slowest one.
      const rate = fixedRate ?? 0.7 * Math.min(...clusters.map(({ maker }) => median(figures.all[`${title}, transactions`][maker])))
      // At a low rate, a short run would end before its first transaction.
      const seconds = quick ? Math.max(0.8, 3 / rate) : Math.max(1.5, 3 / rate, Math.min(4, 120 / rate))
      for (let run = 0; run < runs; run++)
        for (const cluster of clusters) {
          const { commit, whole } = await transact(cluster, { ...job, seconds, rate })
          note(cluster, 'commit p50', 'ms', commit.p50)
          note(cluster, 'commit p99', 'ms', commit.p99)
          note(cluster, 'whole p50', 'ms', whole.p50)
          note(cluster, 'whole p99', 'ms', whole.p99)
        }
    }
  for (const cluster of clusters) await servers.stop(cluster)
}

await runToEnd(processes, async () => {
  touchPages(folder, 1024 * MiB)
  for (const size of [1, 3]) if (!options.brokers || Number(options.brokers) === size) await measure(size)
  console.log(`${machine}\n\n${figures.table('producers × partitions each')}`)
  if (options.json) writeFileSync(options.json, `${JSON.stringify({ machine, results: figures.all }, null, 2)}\n`)
})
