/**
 * The metrics of `mntr` in Prometheus' text format, under the names of Apache's PrometheusMetricsProvider. Those of queues between threads
 * and of caches are missing, because Ottla has neither.
 */
import type { Host } from '../../host/host.ts'
import type { HttpServer } from '../../host/http.ts'
import { serveMetrics } from '../../metrics/pages.ts'
import { writeProcessMetrics } from '../../metrics/process.ts'
import { MetricsText } from '../../metrics/text.ts'
import type { ZooKeeperConfig } from './config.ts'
import type { ServerFacts } from './facts.ts'
import type { Distribution } from '../../metrics/latency.ts'
import { hasQuantiles, summariesOf } from './metrics.ts'

/** Metrics that never decrease. All others with a single number are gauges. */
const counters = new Set([
  'bytes_received_count',
  'cnxn_closed_without_zk_server_running',
  'commit_count',
  'connection_drop_count',
  'connection_rejected',
  'connection_request_count',
  'connection_revalidate_count',
  'diff_count',
  'digest_mismatches_count',
  'fsync_threshold_exceed_count',
  'learner_commit_received_count',
  'learner_proposal_received_count',
  'looking_count',
  'malformed_requests_count',
  'proposal_count',
  'request_throttle_wait_count',
  'response_bytes',
  'sessionless_connections_expired',
  'snap_count',
  'snapshot_error_count',
  'stale_sessions_expired',
  'watch_bytes',
])

export function startPrometheus(
  host: Host,
  settings: NonNullable<ZooKeeperConfig['prometheus']>,
  server: ServerFacts,
): Promise<HttpServer> {
  return serveMetrics(host, settings, async (query) => {
    const out = new MetricsText({ isLikeJava: true, only: query.getAll('name[]') })
    const metrics = await server.metrics()
    writeMetrics(out, metrics, new Map(summariesOf(server)))
    if (settings.exportProcess) {
      writeProcessMetrics(out, host.clock.now())
      for (const kind of ['open', 'max']) {
        const count = metrics.get(`${kind}_file_descriptor_count`)
        if (typeof count === 'number') out.gauge(`process_${kind}_fds`, count)
      }
    }
    return out.toString()
  })
}

function writeMetrics(out: MetricsText, metrics: ReadonlyMap<string, number | string>, summaries: ReadonlyMap<string, Distribution>): void {
  for (const [name, value] of metrics) {
    if (typeof value !== 'number') continue
    // In `mntr` a summary consists of several metrics: avg_, min_, max_, cnt_, sum_, p50_ and so on.
    const [, figure, summary] = /^(avg|min|max|cnt|sum|p\d+)_(.*)$/.exec(name) ?? []
    if (typeof metrics.get(`cnt_${summary}`) !== 'number') out[counters.has(name) ? 'counter' : 'gauge'](name, value)
    else if (figure === 'cnt') {
      const distribution = summaries.get(summary)
      const parts = !distribution ? [] : hasQuantiles(summary) ? [0.5, 0.9, 0.99] : [0.5]
      const quantiles = parts.map((part) => [part, distribution?.quantile(part, { recent: true }) ?? Number.NaN] as const)
      out.summary(summary, value, Number(metrics.get(`sum_${summary}`)), quantiles)
    }
  }
}
