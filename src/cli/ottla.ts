/** The `ottla` command. */
import { nearest } from '../text/near.ts'
import { fail } from './tool/failure.ts'
import type { Tool } from './tool/tool.ts'
import { commandHelp, commands, helpText } from './help.ts'
import { up } from './up/up.ts'
import { packageVersion } from '../program/package.ts'

/** Commands that read their command line and print their help themselves. */
const tools: Readonly<Record<string, () => Promise<Tool>>> = {
  'doctor': async () => (await import('./doctor/doctor.ts')).doctor,
  'deploy': async () => (await import('./deploy/deploy.ts')).deploy,
  'why': async () => (await import('./kafka/why.ts')).why,
  'console': async () => (await import('./console/console.ts')).consoleTool,
  'search': async () => (await import('./pipeline/search.ts')).search,
  'pipeline audit': async () => (await import('./pipeline/pipeline-audit.ts')).pipelineAudit,
}
const print = (text: string): void => void process.stdout.write(text)
const run = async (tool: Tool, args: readonly string[]): Promise<void> => (await import('./tool/tool.ts')).runTool(tool, args)

async function main([command, ...args]: readonly string[]): Promise<void> {
  if (command === undefined || command === 'help' || command === '--help' || command === '-h') return print(helpText())
  if (command === 'pipeline' && args[0] === '--help') args.unshift('audit')
  if (command === 'pipeline' && args[0] === 'audit') command += ` ${args.shift()}`
  if (Object.hasOwn(tools, command)) return run(await tools[command](), args)
  const known = commands.find(({ name }) => name === command)
  if (known && (args.includes('--help') || args.includes('-h'))) return print(commandHelp(known))
  if (command === 'up') return print(await up(args))
  if (command === 'status') return run((await import('./up/status.ts')).status, args)
  if (command === 'completion') return print((await import('./completion.ts')).completionScript())
  if (command === 'version' || command === '--version') return print(`${packageVersion()}\n`)
  const near = nearest(
    command,
    commands.map(({ name }) => name),
  )
  process.stderr.write(`Unknown command ${command}${near ? `; did you mean ${near}?` : '; `ottla help` shows what there is'}\n`)
  process.exitCode = 1
}

main(process.argv.slice(2)).catch((error: unknown) =>
  fail(error, { portOption: '--kafka-port and --zookeeper-port', folderOption: '--data-dir' }),
)
