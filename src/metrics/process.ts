/** Metrics of this process under the names that Prometheus' client libraries give them. */
import { readdirSync, readFileSync } from 'node:fs'
import { PerformanceObserver, performance } from 'node:perf_hooks'
import { getHeapStatistics } from 'node:v8'
import type { MetricsText } from './text.ts'

/**
 * The process metrics that every client library of Prometheus exports, and the heap under the names for a JVM's, which alerts about memory
 * use. `now` is the wall clock in ms. `withNewerNames` adds the heap's names in newer libraries.
 */
export function writeProcessMetrics(out: MetricsText, now: number, { withNewerNames = false } = {}): void {
  const { user, system } = process.cpuUsage()
  const { rss, heapTotal, heapUsed } = process.memoryUsage()
  out.counter('process_cpu_seconds_total', (user + system) / 1e6)
  out.gauge('process_start_time_seconds', Math.round(now - process.uptime() * 1000) / 1000)
  out.gauge('process_resident_memory_bytes', rss)
  for (const [figure, bytes] of Object.entries({ used: heapUsed, committed: heapTotal, max: getHeapStatistics().heap_size_limit })) {
    if (withNewerNames) out.gauge(`jvm_memory_${figure}_bytes`, bytes, { area: 'heap' })
    out.gauge(`jvm_memory_bytes_${figure}`, bytes, { area: 'heap' })
  }
}

/** Further metrics of a JVM or of Linux, counted from the creation of this object. */
export class ProcessWatch {
  readonly #collections = new Map<string, { count: number; seconds: number }>()
  readonly #observer = new PerformanceObserver((entries) => {
    for (const entry of entries.getEntries()) {
      const { duration, detail } = entry as typeof entry & { detail?: { kind?: number } }
      const name = kinds[detail?.kind ?? 0] ?? 'other'
      const collected = this.#collections.get(name) ?? { count: 0, seconds: 0 }
      this.#collections.set(name, { count: collected.count + 1, seconds: collected.seconds + duration / 1000 })
    }
  })
  #utilization = performance.eventLoopUtilization()

  constructor() {
    this.#observer.observe({ entryTypes: ['gc'] })
  }
  close(): void {
    this.#observer.disconnect()
  }
  get collections(): ReadonlyMap<string, { readonly count: number; readonly seconds: number }> {
    return this.#collections
  }
  /** The part of the time in which the event loop had nothing to do, since the last call. */
  idlePart(): number {
    const now = performance.eventLoopUtilization()
    const { utilization } = performance.eventLoopUtilization(now, this.#utilization)
    this.#utilization = now
    return 1 - utilization
  }
  /** Only known on Linux. */
  linux(): { openFiles: number; threads: number; readBytes: number; writeBytes: number } | undefined {
    try {
      const numberIn = (file: string, field: string): number =>
        Number(new RegExp(`^${field}:\\s*(\\d+)`, 'm').exec(readFileSync(`/proc/self/${file}`, 'utf8'))?.[1] ?? 0)
      return {
        openFiles: readdirSync('/proc/self/fd').length,
        threads: numberIn('status', 'Threads'),
        readBytes: numberIn('io', 'read_bytes'),
        writeBytes: numberIn('io', 'write_bytes'),
      }
    } catch {
      return undefined
    }
  }
}
/** The kinds of garbage collections, as in `perf_hooks.constants`. */
const kinds: Readonly<Record<number, string>> = { 1: 'minor', 4: 'major', 8: 'incremental', 16: 'weakcb' }
