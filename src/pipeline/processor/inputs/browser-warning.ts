/** The log line of an input for lines that has closed a browser's connection. */
import { Seldom } from '../../../host/seldom.ts'
import type { PluginIo } from '../plugin-io.ts'

export function browserWarning({ host, logger }: PluginIo, port: number): () => void {
  const seldom = new Seldom(host.clock)
  return () => {
    const due = seldom.due('')
    if (due) logger.warn("closing a connection that begins with a browser's request; web pages need the http input", { port, ...due })
  }
}
