/** The command line of `filebeat`. */
import { UsageError } from '../../program/usage-error.ts'

export const filebeatHelp = `Usage: filebeat [COMMAND] [OPTION]…

Commands:
  run                     ship lines (the default)
  test config             check the configuration and end
  test output             reach every output and end
  setup                   accepted: nothing needs setting up
  version                 show the version

Options:
  -c FILE                 the configuration (default: filebeat.yml); may be repeated, later files go first
  -E NAME=VALUE           a setting that goes before those of the files; may be repeated
  -e                      accepted: logs always go to standard error
  -d SELECTORS            log decisions, too; the selectors are accepted
  --once                  end when everything there is has been sent; the exit code is 1 if a line was dropped
  --path.home DIR         folder of configuration and data
  --path.config DIR       where configurations lie (default: path.home, or the current folder)
  --path.data DIR         folder for positions (default: data in path.home, or data/filebeat)
  --path.logs DIR         accepted
  -h, --help              show this
`

export interface FilebeatOptions {
  readonly command: string
  readonly files: readonly string[]
  readonly overrides: readonly string[]
  /** By the name behind `--path.`. */
  readonly paths: ReadonlyMap<string, string>
  readonly once: boolean
  readonly isVerbose: boolean
}
const commands = ['run', 'test config', 'test output', 'setup', 'version', 'help']
const withoutEffect = ['e', 'v', 'environment', 'strict.perms', 'system.hostfs', 'httpprof', 'cpuprofile', 'memprofile']
const withValue = ['environment', 'system.hostfs', 'httpprof', 'cpuprofile', 'memprofile']
/** They would change what is sent. */
const refused: Readonly<Record<string, string>> = {
  N: 'use output.console to see events without sending them',
  modules: 'list modules under filebeat.modules',
  M: 'set the variables of a module under filebeat.modules',
  plugin: 'there are no plugins',
}

export function parseFilebeatOptions(argv: readonly string[]): FilebeatOptions {
  const words: string[] = []
  const files: string[] = []
  const overrides: string[] = []
  const paths = new Map<string, string>()
  let [once, isVerbose] = [false, false]
  for (let index = 0; index < argv.length; index++) {
    const argument = argv[index]
    // One letter may have its value attached: -Ename=value.
    const [, name, inline] = /^--?([A-Za-z][\w.]+)(?:=(.*))?$/s.exec(argument.replace(/^-([cE])(?=[^=])/, '--$1$1=')) ??
      /^--?([A-Za-z])(?:=(.*))?$/s.exec(argument) ?? ['', '', undefined]
    const value = (): string => inline ?? argv[++index] ?? fail(`${argument} needs a value`)
    if (!argument.startsWith('-')) words.push(argument)
    else if (name === 'c' || name === 'cc') files.push(value())
    else if (name === 'E' || name === 'EE') overrides.push(value())
    else if (name === 'd') isVerbose = value() !== ''
    else if (name === 'once') once = inline !== 'false'
    else if (name === 'h' || name === 'help') words.splice(0, words.length, 'help')
    else if (name.startsWith('path.')) paths.set(name.slice('path.'.length), value())
    else if (Object.hasOwn(refused, name)) fail(`${argument} is not supported; ${refused[name]}`)
    else if (!withoutEffect.includes(name)) fail(`Unknown option ${argument}; filebeat --help lists the options`)
    else if (withValue.includes(name)) value()
  }
  const command = words.join(' ') || 'run'
  if (!commands.includes(command) && !command.startsWith('setup '))
    fail(`filebeat ${command}: unknown command; supported are ${commands.slice(0, -1).join(', ')}`)
  return { command: command.startsWith('setup') ? 'setup' : command, files, overrides, paths, once, isVerbose }
}
function fail(reason: string): never {
  throw new UsageError(reason)
}
