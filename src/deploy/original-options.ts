/** What a server of Apache has received besides its configuration file, and the script that gives the same to Ottla's server. Pure. */
import { placeholdersIn } from '../kafka/config/placeholders.ts'
import { quoted } from '../program/typed-command.ts'

export interface OriginalOptions {
  /** The working directory, for relative paths. */
  readonly folder: string
  readonly umask: string
  /** `key=value` of each `--override`. */
  readonly overrides: readonly string[]
  /** The JVM's flags that concern Ottla, as KAFKA_OPTS or SERVER_JVMFLAGS, and the variables that placeholders name. */
  readonly variables: Readonly<Record<string, string>>
}
export interface JavaProcess {
  /** Without the program. */
  readonly args: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly folder: string
  readonly umask?: string
}

export const mainClasses = {
  zookeeper: 'org.apache.zookeeper.server.quorum.QuorumPeerMain',
  kafka: 'kafka.Kafka',
}
type ServiceName = keyof typeof mainClasses
/** Also those that Ottla's server refuses, because a protection must not disappear unnoticed. */
const takenOver: Readonly<Record<ServiceName, RegExp>> = {
  zookeeper: /^-D(?:zookeeper\.(?!log\.|root\.logger|jmx\.)|jute\.|readonlymode\.|znode\.|java\.security\.auth\.login\.config=)/,
  kafka: /^-D(?:zookeeper\.|org\.apache\.kafka\.|java\.security\.|javax\.net\.ssl\.|sun\.security\.)/,
}

/** Words as the JVM reads them from its variables and from `@file`. */
const wordsOf = (text = ''): string[] =>
  [...text.matchAll(/(?:"[^"]*"|'[^']*'|\S)+/g)].map(([word]) => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'))

/**
 * In the order of the JVM, where the last value counts. Scripts have put KAFKA_OPTS, SERVER_JVMFLAGS and their like on the command line.
 * `read` returns the text of a file of arguments.
 */
export function jvmFlagsOf(name: ServiceName, { args, environment }: JavaProcess, read: (path: string) => string): string[] {
  const { JAVA_TOOL_OPTIONS, JDK_JAVA_OPTIONS, _JAVA_OPTIONS } = environment
  const ofLauncher = [...wordsOf(JDK_JAVA_OPTIONS), ...args.slice(0, args.indexOf(mainClasses[name]))].flatMap((word) =>
    word.startsWith('@') ? wordsOf(read(word.slice(1)).replace(/^\s*#.*/gm, '')) : [word],
  )
  return [...wordsOf(JAVA_TOOL_OPTIONS), ...ofLauncher, ...wordsOf(_JAVA_OPTIONS)]
}

/** Apache's parser also takes `-override`, a beginning of the name, and `=` before the value. */
function overridesOf(name: ServiceName, { args }: JavaProcess): string[] {
  const rest = name === 'kafka' ? args.slice(args.indexOf(mainClasses.kafka) + 2) : []
  return rest
    .map((word) => word.replace(/^--?o[a-z]*=?/, ''))
    .filter((word) => word !== '' && word !== '--')
    .map((word) => (word.includes('=') ? word : `${word}=`))
}

/** `config` is the text of the configuration file. */
export function optionsOf(name: ServiceName, java: JavaProcess, flags: readonly string[], config: string): OriginalOptions {
  const { environment, folder, umask = '0022' } = java
  const overrides = overridesOf(name, java)
  // These protect the port of JMX, which Ottla does not have.
  const ofJmx = wordsOf(environment['KAFKA_JMX_OPTS']).filter((flag) => flag.startsWith('-Djavax.net.ssl.'))
  const taken = flags.filter((flag) => takenOver[name].test(flag) && !ofJmx.includes(flag))
  const last = [...new Map(taken.map((flag) => [flag.split('=')[0], flag])).values()]
  // The two servers read quotes in different places.
  const words = last.map((flag) => (!/\s/.test(flag) ? flag : name === 'kafka' ? flag.replace(/=(.*)/s, '="$1"') : `"${flag}"`))
  const named = placeholdersIn([config, ...overrides].join('\n').replaceAll('\\:', ':'))
    .map((placeholder) => placeholder.name)
    .filter((variable) => Object.hasOwn(environment, variable))
  return {
    folder,
    umask,
    overrides,
    variables: {
      ...Object.fromEntries(named.map((variable) => [variable, environment[variable]])),
      ...(words.length > 0 && { [name === 'kafka' ? 'KAFKA_OPTS' : 'SERVER_JVMFLAGS']: words.join(' ') }),
    },
  }
}

/** The text of a configuration file with the overrides as further lines. */
export const withOverrides = (config: string, overrides: readonly string[]): string =>
  [config, ...overrides.map((each) => each.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('\r', '\\r'))].join('\n\n')

/** A script that runs its arguments with these options. They may hold passwords, so they are in no unit, which every user can read. */
export function optionsScript({ folder, umask, overrides, variables }: OriginalOptions): string {
  return [
    '# Written by `ottla deploy` from the process of Apache. `ottla deploy restore` removes it.',
    `cd ${quoted(folder)} 2>/dev/null || cd /`,
    `umask ${quoted(umask)}`,
    ...Object.entries(variables).map(([key, value]) => `export ${quoted(`${key}=${value}`)}`),
    `exec "$@"${overrides.map((each) => ` --override ${quoted(each)}`).join('')}\n`,
  ].join('\n')
}
