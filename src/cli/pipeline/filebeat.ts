/** `filebeat`: ships lines of log files, as configured in `filebeat.yml`. */
import { hostname } from 'node:os'
import { join } from 'node:path'
import { consoleLogger } from '../../host/logger.ts'
import { nodeHttpClient } from '../../host/node-http.ts'
import { nodeHost } from '../../host/node.ts'
import type { Host } from '../../host/host.ts'
import type { LogLevel } from '../../host/logger-levels.ts'
import { TimeZones } from '../../text/time-zones.ts'
import type { SettingTree } from '../../pipeline/shipper/settings.ts'
import { Shipper } from '../../pipeline/shipper/shipper.ts'
import { runAsProgram, versionText, type Tool, type ToolIo } from '../tool/tool.ts'
import { filebeatHelp, parseFilebeatOptions } from './filebeat-options.ts'
import { filebeatSettings } from './filebeat-settings.ts'
import { hostFacts } from './host-facts.ts'

/** Events have the fields of this release. Dashboards check it. */
const shapeVersion = '9.5.0'

export const filebeat: Tool = async (argv, io) => {
  const options = parseFilebeatOptions(argv)
  const { command } = options
  if (command === 'help' || command === 'version' || command === 'setup') {
    io.out(
      command === 'help'
        ? filebeatHelp
        : command === 'version'
          ? `filebeat ${versionText()}\n`
          : 'No setup is needed: indices are created with the first event.\n',
    )
    return 0
  }
  const { settings, paths } = filebeatSettings(options)
  const level = options.isVerbose ? 'debug' : levelOf(settings)
  const host = nodeHost({ logger: consoleLogger({ clock: io.host.clock, level, component: 'filebeat' }) })
  const http = nodeHttpClient()
  const isTrial = command !== 'run'
  const agentId = isTrial ? newId(host) : await keptId(host, paths.data)
  const zones = new TimeZones()
  const localZone = Intl.DateTimeFormat().resolvedOptions().timeZone
  const shipper = await Shipper.open(
    {
      host,
      http,
      settings,
      dataDir: paths.data,
      hostName: hostname(),
      hostFacts: hostFacts(),
      stdin: io.input,
      workingDir: process.cwd(),
      stdout: (text) => void io.out(text),
      nowMs: () => host.clock.now(),
      metadata: { beat: 'filebeat', type: '_doc', version: shapeVersion },
      agent: { type: 'filebeat', version: shapeVersion, id: agentId, ephemeral_id: newId(host) },
      offsetOf: (zone, localMs) => localMs - (zones.toUtc(zone === 'Local' ? localZone : zone, localMs) ?? localMs),
    },
    { isTrial },
  )
  if (command === 'test config') io.out('Config OK\n')
  if (isTrial) {
    const isReached = command === 'test config' || (await reachOutputs(shipper, io))
    await shipper.close()
    http.close()
    return isReached ? 0 : 1
  }
  let exitCode = 0
  io.onStop((code) => {
    exitCode = code === 143 ? 0 : code
    shipper.stop()
  })
  await shipper.run({ once: options.once })
  http.close()
  return exitCode === 0 && options.once && shipper.hasDropped ? 1 : exitCode
}

async function reachOutputs(shipper: Shipper, io: ToolIo): Promise<boolean> {
  let isReached = true
  for (const [name, output] of shipper.outputs)
    try {
      for (const line of (await output.check?.()) ?? ['nothing to reach']) io.out(`${name}: ${line}: OK\n`)
    } catch (error) {
      isReached = false
      io.out(`${name}: ERROR ${(error as Error).message}\n`)
    }
  return isReached
}
function levelOf(settings: SettingTree): LogLevel {
  const level = (settings['logging'] as SettingTree | undefined)?.['level']
  return level === 'debug' || level === 'error' ? level : level === 'warning' || level === 'warn' ? 'warn' : 'info'
}
/** `agent.id` is the same at every start. As in Filebeat, it is in `meta.json` in the data folder. */
async function keptId(host: Host, dataDir: string): Promise<string> {
  const path = join(dataDir, 'meta.json')
  try {
    const { uuid } = JSON.parse(String(await host.disk.readFile(path))) as { uuid?: unknown }
    if (typeof uuid === 'string' && uuid !== '') return uuid
  } catch {
    // The file is missing, or incomplete after a full disk. Only the agent's id changes.
  }
  const id = newId(host)
  await host.disk.makeDirectory(dataDir)
  await host.disk.replaceFile(path, `${JSON.stringify({ version: '1', uuid: id })}\n`)
  return id
}
function newId(host: Host): string {
  const bytes = host.random.bytes(16)
  bytes[6] = (bytes[6] & 0x0f) | 0x40
  bytes[8] = (bytes[8] & 0x3f) | 0x80
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

runAsProgram(import.meta.url, filebeat)
