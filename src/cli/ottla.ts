/** The `ottla` command. */
import { nearest } from '../text/near.ts'
import { fail } from './tool/failure.ts'
import { commands, helpText } from './help.ts'
import { up } from './up/up.ts'
import { packageVersion } from '../program/package.ts'

async function main([command, ...args]: readonly string[]): Promise<void> {
  if (command === undefined || command === 'help' || command === '--help' || command === '-h') return void process.stdout.write(helpText())
  if (command === 'version' || command === '--version') return void process.stdout.write(`${packageVersion()}\n`)
  if (command === 'up') {
    if (args.includes('--help') || args.includes('-h')) return void process.stdout.write(helpText())
    return void process.stdout.write(await up(args))
  }
  if (command === 'status') {
    if (args.includes('--help') || args.includes('-h')) return void process.stdout.write(helpText())
    const [{ status }, { runTool }] = await Promise.all([import('./up/status.ts'), import('./tool/tool.ts')])
    return runTool(status, args)
  }
  if (command === 'doctor') {
    const [{ doctor }, { runTool }] = await Promise.all([import('./doctor/doctor.ts'), import('./tool/tool.ts')])
    return runTool(doctor, args)
  }
  if (command === 'deploy') {
    const [{ deploy }, { runTool }] = await Promise.all([import('./deploy/deploy.ts'), import('./tool/tool.ts')])
    return runTool(deploy, args)
  }
  if (command === 'why') {
    const [{ why }, { runTool }] = await Promise.all([import('./kafka/why.ts'), import('./tool/tool.ts')])
    return runTool(why, args)
  }
  if (command === 'completion') return void process.stdout.write((await import('./completion.ts')).completionScript())
  if (command === 'console') {
    const [{ consoleTool }, { runTool }] = await Promise.all([import('./console/console.ts'), import('./tool/tool.ts')])
    return runTool(consoleTool, args)
  }
  if (command === 'search') {
    const [{ search }, { runTool }] = await Promise.all([import('./pipeline/search.ts'), import('./tool/tool.ts')])
    return runTool(search, args)
  }
  if (command === 'pipeline' && args[0] === 'audit') {
    const [{ pipelineAudit }, { runTool }] = await Promise.all([import('./pipeline/pipeline-audit.ts'), import('./tool/tool.ts')])
    return runTool(pipelineAudit, args.slice(1))
  }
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
