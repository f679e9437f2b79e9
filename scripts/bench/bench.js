/**
 * `npm run bench [-- WHAT] [options]`: measures Ottla, and Apache's servers if their jars are available. `--help` after a WHAT lists its
 * options.
 */
import { warnIfBusy } from './processes.js'
import { warnIfStolen } from './stolen.js'

const benches = {
  'broker': ['./broker.js', 'one broker (the default)'],
  'cluster': ['./cluster.js', 'three brokers, replicated'],
  'security': ['./security.js', 'listeners with TLS and logins'],
  'transactions': ['./transactions.js', 'transactional producers'],
  'compaction': ['./compaction.js', 'the cleaner, and coordinators that load'],
  'pipeline': ['./pipeline.js', 'the log pipeline'],
  'search': ['./search.js', 'the search server, beside Elasticsearch'],
  'zookeeper': ['./zookeeper.js', 'speed of a server alone and of an ensemble'],
  'zookeeper-limits': ['./zookeeper-limits.js', 'a million znodes; a quarter of an hour and 6 GB of disk'],
}

const [first] = process.argv.slice(2)
if (first === '--help' || first === '-h') {
  const lines = Object.entries(benches).map(([name, [, says]]) => `  ${name.padEnd(18)}${says}`)
  console.log(
    `Usage: npm run bench -- [WHAT] [options]; WHAT is one of\n${lines.join('\n')}\nnpm run bench -- WHAT --help lists its options. KAFKA_LIBS=<folder with the jars of Kafka 3.9> also measures Apache's servers, ELASTICSEARCH_LIBS=<class path> Elasticsearch.`,
  )
  process.exit(0)
}
const what = first && !first.startsWith('-') ? first : 'broker'
if (!Object.hasOwn(benches, what)) {
  console.error(`There is no benchmark called ${what}. Choose one of ${Object.keys(benches).join(', ')}`)
  process.exit(1)
}
if (!process.argv.includes('--help')) {
  await warnIfBusy()
  warnIfStolen()
}
await import(benches[what][0])
