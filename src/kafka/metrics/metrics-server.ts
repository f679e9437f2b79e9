/** Serves a broker's metrics for Prometheus on `metrics.port`, at `/metrics`. */
import type { Host } from '../../host/host.ts'
import type { HttpServer } from '../../host/http.ts'
import { ProcessWatch, writeProcessMetrics } from '../../metrics/process.ts'
import { serveMetrics } from '../../metrics/pages.ts'
import { MetricsText } from '../../metrics/text.ts'
import { rotationMs } from '../../metrics/latency.ts'
import { KafkaClient, type ClientOptions } from '../client/client.ts'
import { writeBrokerMetrics, type BrokerState } from './broker-metrics.ts'
import { writeGroupMetrics, writeTopicMetrics } from './exporter-metrics.ts'

/** Prometheus waits for 10 s by default. */
const callTimeoutMs = 5_000

export class MetricsServer {
  readonly #http: HttpServer
  readonly #client: KafkaClient
  readonly #rotation: { cancel(): void }
  readonly #watch: ProcessWatch

  /** `client` describes how this broker reaches itself, as the other brokers do. */
  static async start(
    host: Host,
    { port, state, client }: { port: number; state: BrokerState; client: Pick<ClientOptions, 'bootstrapServers' | 'security'> },
  ): Promise<MetricsServer> {
    const watch = new ProcessWatch()
    const own = new KafkaClient({ ...client, host, clientId: 'metrics', callTimeoutMs, requestTimeoutMs: callTimeoutMs })
    const http = await serveMetrics(host, { address: '0.0.0.0', port }, () => textOf(host, state, own, watch)).catch((error: Error) => {
      watch.close()
      throw new Error(`metrics.port=${port}: ${error.message}; choose a free port`, { cause: error })
    })
    host.logger.named('kafka.metrics').info('serving metrics', { port: http.port })
    return new MetricsServer(
      http,
      own,
      host.timers.every(rotationMs, () => state.traffic.rotate()),
      watch,
    )
  }
  private constructor(http: HttpServer, client: KafkaClient, rotation: { cancel(): void }, watch: ProcessWatch) {
    this.#http = http
    this.#client = client
    this.#rotation = rotation
    this.#watch = watch
  }
  get port(): number {
    return this.#http.port
  }
  async close(): Promise<void> {
    this.#rotation.cancel()
    this.#watch.close()
    await Promise.all([this.#http.close(), this.#client.close()])
  }
}

async function textOf(host: Host, state: BrokerState, client: KafkaClient, watch: ProcessWatch): Promise<string> {
  const out = new MetricsText()
  writeBrokerMetrics(out, state)
  writeTopicMetrics(out, state)
  try {
    await writeGroupMetrics(out, state, client)
  } catch (error) {
    // Another broker may be away. All other metrics matter more then.
    host.logger.named('kafka.metrics').warn('the metrics of consumer groups are incomplete', { because: (error as Error).message })
  }
  writeProcessMetrics(out, host.clock.now(), { withNewerNames: true })
  writeWatched(out, watch)
  return out.toString()
}

/** One event loop does the work of Apache's network threads and request handlers. */
function writeWatched(out: MetricsText, watch: ProcessWatch): void {
  const idle = watch.idlePart()
  out.gauge('kafka_network_socketserver_networkprocessoravgidle_percent', idle)
  out.gauge('kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent', idle)
  for (const [gc, { count, seconds }] of watch.collections) {
    out.counter('jvm_gc_collection_seconds_count', count, { gc })
    out.counter('jvm_gc_collection_seconds_sum', seconds, { gc })
  }
  const linux = watch.linux()
  if (!linux) return
  out.gauge('process_open_fds', linux.openFiles)
  out.gauge('jvm_threads_current', linux.threads)
  out.counter('kafka_server_kafkaserver_linux_disk_read_bytes', linux.readBytes)
  out.counter('kafka_server_kafkaserver_linux_disk_write_bytes', linux.writeBytes)
}
