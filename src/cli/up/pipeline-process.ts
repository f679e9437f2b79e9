/** The process of `filebeat` or `logstash` that `ottla up --logs` supervises. Its messages go to a log file, which is rotated. */
import { daemonChild } from '../../program/daemon.ts'
import { runTool, type Tool } from '../tool/tool.ts'

const tools: Readonly<Record<string, () => Promise<Tool>>> = {
  filebeat: async () => (await import('../pipeline/filebeat.ts')).filebeat,
  logstash: async () => (await import('../pipeline/logstash.ts')).logstash,
}
const [name, ...args] = process.argv.slice(2)
const child = daemonChild()
const tool = await tools[name]()
if (child) {
  const sink = child.logSink('', { count: 2 })
  process.stderr.write = (text: string | Uint8Array, ...rest: unknown[]): boolean => {
    if (text.length > 0) sink(String(text).trimEnd(), 'info')
    // The tool waits for this callback before it ends.
    const written = rest.at(-1)
    if (typeof written === 'function') process.nextTick(written)
    return true
  }
  child.ready()
}
runTool(tool, args)
