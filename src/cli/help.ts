/** The text of `ottla help`, and the help of the commands that are no tools with a help of their own. */
import { statusOptions } from './up/status-options.ts'
import { upOptions } from './up/up-options.ts'

interface Command {
  name: string
  about: string
}
export const commands: readonly Command[] = [
  { name: 'up', about: 'start a Kafka broker and its ZooKeeper in this process, or a cluster of processes, until Ctrl-C' },
  { name: 'status', about: 'show servers, brokers, leaders and what is wrong; ends with 1 when something is' },
  { name: 'deploy', about: 'bring Kafka and ZooKeeper onto several machines over ssh, and keep them up to date' },
  { name: 'doctor', about: 'look for the usual mistakes in a Kafka or ZooKeeper and say what to do' },
  { name: 'why', about: 'show what happened to a consumer group or a topic, and the reasons: ottla why orders' },
  { name: 'console', about: 'serve the web console for servers that run elsewhere' },
  { name: 'search', about: "print log lines that match a query, such as 'status >= 500' --last 1h" },
  {
    name: 'pipeline audit',
    about: 'count lines, records and documents of the log pipeline, and name what is missing',
  },
  { name: 'completion', about: 'print the completion of all tools for bash and zsh: source <(ottla completion)' },
  { name: 'help', about: 'show this' },
  { name: 'version', about: 'show the version' },
]

const optionsOf: Readonly<Record<string, () => string[][]>> = {
  up: () => Object.entries(upOptions).map(([name, { value, about }]) => [value === undefined ? name : `${name} ${value}`, about]),
  status: () =>
    statusOptions.map(({ name, takes, value, help, byDefault }) => [
      takes ? `--${name} ${(value ?? takes).toUpperCase()}` : `--${name}`,
      `${help}${byDefault === undefined ? '' : ` (default: ${byDefault})`}`,
    ]),
}

export function helpText(): string {
  return `Usage: ottla COMMAND [OPTION]…

Commands; \`ottla COMMAND --help\` shows the options of one
${columns(commands.map(({ name, about }) => [name, about]))}

Options of up
${columns(optionsOf['up']())}

Tools with Apache's names lie beside this one: kafka-topics.sh, kafka-configs.sh, kafka-consumer-groups.sh, zkCli.sh, zkServer.sh and
the others of docs/tools.md, and what starts and stops servers: kafka-server-start.sh, zookeeper-server-start.sh and their -stop.sh.
So do the programs of the log pipeline: filebeat ships the lines of log files, and logstash filters them (docs/pipeline.md).
`
}
export function commandHelp({ name, about }: Command): string {
  const options = optionsOf[name]?.()
  const sentence = about[0].toUpperCase() + about.slice(1)
  return `Usage: ottla ${name}${options ? ' [OPTION]…' : ''}\n\n${sentence}\n${options ? `\n${columns(options)}\n` : ''}`
}

function columns(rows: readonly (readonly string[])[]): string {
  const width = Math.max(...rows.map(([left]) => left.length))
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`).join('\n')
}
