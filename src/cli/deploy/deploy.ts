/** `ottla deploy` brings Kafka and ZooKeeper onto several machines over ssh, and keeps them as `cluster.yml` says. */
import { DeployRun, type Command, type DeployRequest } from '../../deploy/run.ts'
import { OptionError, Options, helpText } from '../tool/options.ts'
import { refuseCommandLine, type Tool } from '../tool/tool.ts'
import { deployCommands, deployOptions } from './deploy-options.ts'

export const deploy: Tool = async (argv, io) => {
  try {
    const options = new Options(deployOptions, argv)
    if (options.has('help')) {
      const width = Math.max(...Object.keys(deployCommands).map((name) => name.length))
      const commands = Object.entries(deployCommands).map(([name, about]) => `  ${name.padEnd(width)}  ${about}`)
      io.out(`Usage: ottla deploy [COMMAND] [FILE.yml] [OPTION]…\n\nWithout a command, the hosts become as the file says.\n`)
      io.out(`${commands.join('\n')}\n\n${helpText(deployOptions)}`)
      return 0
    }
    return await new DeployRun(requestOf(options), (line) => void io.out(`${line}\n`)).run()
  } catch (error) {
    return refuseCommandLine(error, deployOptions, io)
  }
}

function requestOf(options: Options): DeployRequest {
  const [first, ...rest] = options.words
  const known = Object.keys(deployCommands).map((name) => name.split(' ')[0])
  const command = known.includes(first) ? (first as Command) : 'bring up'
  const words = command === 'bring up' ? options.words : rest
  const needsHost = command === 'add' || command === 'remove'
  const name = needsHost ? words[0] : undefined
  if (needsHost && name === undefined) throw new OptionError(`Name the host: ottla deploy ${command} HOST cluster.yml`)
  const [file, ...others] = words.slice(needsHost ? 1 : 0)
  if (others.length > 0) throw new OptionError(`${others[0]} is one word too many`)
  if (options.has('hosts') && file !== undefined) throw new OptionError(`Name the hosts in ${file} or with --hosts, not both`)
  if (options.has('delete-data') && command !== 'uninstall') throw new OptionError('--delete-data belongs to uninstall')
  if (!options.has('hosts') && file === undefined)
    throw new OptionError('Name a file such as cluster.yml, or the hosts with --hosts kafka1,kafka2,kafka3')
  return {
    command,
    name,
    file,
    hosts: options.value('hosts'),
    sshConfig: options.value('ssh-config'),
    timeoutMs: options.number('timeout')! * 1_000,
    isDryRun: options.has('dry-run'),
    deletesData: options.has('delete-data'),
  }
}
