import type { LogFacts, Logger } from '../src/host/host.ts'

export interface Logged {
  readonly level: 'warn' | 'error'
  readonly event: string
  readonly facts: LogFacts | undefined
}
/** A logger that keeps its warnings and errors. */
export function recordingLogger(): { logger: Logger; lines: Logged[] } {
  const lines: Logged[] = []
  const keep = (level: Logged['level']) => (event: string, facts?: LogFacts) => void lines.push({ level, event, facts })
  const logger: Logger = { debug() {}, info() {}, warn: keep('warn'), error: keep('error'), named: () => logger }
  return { logger, lines }
}
