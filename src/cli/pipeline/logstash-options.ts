/** The options of `logstash` as a table, which parsing, the help and `logstash.yml` use. */
import { nearest } from '../../text/near.ts'
import { UsageError } from '../../program/usage-error.ts'

interface Option {
  readonly short?: string
  readonly value?: string
  readonly about: string
  /** Whether `pipelines.yml` can set it for one pipeline. */
  readonly forPipeline?: true
  /** Whether only `logstash.yml` can set it, as in Logstash. */
  readonly isSetting?: true
}
const logstashOptions = {
  'path.config': {
    short: 'f',
    value: 'FILE|DIR|GLOB',
    about: 'the configuration; several files are joined in the order of their names',
    forPipeline: true,
  },
  'config.string': {
    short: 'e',
    value: 'TEXT',
    about: 'the configuration itself; without an input it reads standard input, without an output it prints events',
    forPipeline: true,
  },
  'config.test_and_exit': { short: 't', about: 'check the configuration and end: 0 when it is good, 1 when it is not' },
  'config.reload.automatic': { short: 'r', about: 'reload a configuration when it has changed' },
  'config.reload.interval': { value: 'TIME', about: 'how often to look for changes (default: 3s)' },
  'config.support_escapes': { about: 'read \\n, \\t and \\" in texts as escapes', forPipeline: true },
  'path.settings': { value: 'DIR', about: 'folder with logstash.yml and pipelines.yml (default: config, where it has one of them)' },
  'path.data': { value: 'DIR', about: 'folder for positions, queues and dead letters (default: data/logstash)' },
  'path.logs': { short: 'l', value: 'DIR', about: 'write the log to logstash-plain.log in this folder too' },
  'path.queue': { value: 'DIR', about: 'folder of persisted queues (default: queue in path.data)', forPipeline: true, isSetting: true },
  'path.dead_letter_queue': {
    value: 'DIR',
    about: 'folder of dead letters (default: dead_letter_queue in path.data)',
    forPipeline: true,
    isSetting: true,
  },
  'node.name': { short: 'n', value: 'NAME', about: 'name of this instance in the monitoring API (default: the host name)' },
  'pipeline.id': { value: 'NAME', about: 'name of the pipeline (default: main)', forPipeline: true },
  'pipeline.workers': {
    short: 'w',
    value: 'N',
    about: 'how many batches may wait for the outputs at a time (default: 1, which keeps the order of events)',
    forPipeline: true,
  },
  'pipeline.batch.size': { short: 'b', value: 'N', about: 'how many events are joined into a batch (default: 1000)', forPipeline: true },
  'pipeline.ecs_compatibility': {
    value: 'disabled|v1|v8',
    about: 'names of fields: those of the Elastic Common Schema (default: v8) or those before it',
    forPipeline: true,
  },
  'pipeline.reloadable': { value: 'true|false', about: 'whether a changed configuration takes effect', forPipeline: true, isSetting: true },
  'queue.type': {
    value: 'memory|persisted',
    about: 'persisted stores events on disk until the outputs have accepted them, for inputs that cannot read them again',
    forPipeline: true,
    isSetting: true,
  },
  'queue.max_bytes': {
    value: 'SIZE',
    about: 'inputs wait while the queue is larger (default: 1024mb)',
    forPipeline: true,
    isSetting: true,
  },
  'queue.page_capacity': { value: 'SIZE', about: 'size of one file of the queue (default: 64mb)', forPipeline: true, isSetting: true },
  'queue.drain': { value: 'true|false', about: 'stop only when the queue is empty', forPipeline: true, isSetting: true },
  'api.enabled': { value: 'true|false', about: 'serve the monitoring API (default: true)' },
  'api.http.host': { value: 'HOST', about: 'address of the monitoring API (default: 127.0.0.1)' },
  'api.http.port': { value: 'PORT|FROM-TO', about: 'port of the monitoring API; the first free one (default: 9600-9700)' },
  'api.auth.type': { value: 'none|basic', about: 'whether the monitoring API asks for a password', isSetting: true },
  'api.auth.basic.username': { value: 'NAME', about: 'who may use the monitoring API', isSetting: true },
  'api.auth.basic.password': { value: 'TEXT', about: 'and the password', isSetting: true },
  'log.level': { value: 'LEVEL', about: 'info (default), warn, error, debug' },
  'version': { short: 'V', about: 'show the version' },
  'help': { short: 'h', about: 'show this' },
} as const satisfies Record<string, Option>
export type LogstashOption = keyof typeof logstashOptions
export type LogstashSettings = ReadonlyMap<LogstashOption, string>

const table: Readonly<Record<string, Option>> = logstashOptions

/** Settings of Logstash that tune its implementation, or a part without a counterpart here. They are accepted without effect. */
const withoutEffect =
  /^(?:pipeline\.(?:batch\.(?:delay|output_chunking\..*|metrics\..*)|ordered|unsafe_shutdown|plugin_classloaders|separate_logs|system|recoverable|buffer\.type|java_execution)|queue\.(?:checkpoint\..*|compression|max_events)|dead_letter_queue\..*|metric\.collect|xpack\..*|monitoring\..*|allow_superuser|config\.(?:debug|field_reference\..*)|log\.format.*|slowlog\..*|keystore\..*|path\.plugins|api\.environment|api\.auth\.basic\.password_policy\..*|otel\..*|java-execution|node\.uuid|modules|cloud\..*|interactive|config\.reload\.(?:automatic|interval)|ssl\.reload\..*)$/

/** The names before Logstash 8. */
const renamed: Readonly<Record<string, LogstashOption>> = {
  'http.host': 'api.http.host',
  'http.port': 'api.http.port',
  'http.enabled': 'api.enabled',
}

export function parseLogstashOptions(args: readonly string[]): LogstashSettings {
  const given = new Map<LogstashOption, string>()
  for (let index = 0; index < args.length; index++) {
    const [, dashes = '', name = '', inline] = /^(--?)([^=]+)(?:=(.*))?$/s.exec(args[index]) ?? []
    const plain = name.replace(/^\[no-\]|^no-/, '')
    const long = dashes === '--' ? (renamed[plain] ?? plain) : Object.keys(table).find((each) => table[each].short === name)
    const option = long !== undefined && Object.hasOwn(table, long) ? table[long] : undefined
    if (!option || option.isSetting) {
      if (dashes === '--' && withoutEffect.test(name)) {
        if (inline === undefined && args[index + 1]?.startsWith('-') === false) index++
        continue
      }
      const near = nearest(name, Object.keys(table))
      const hint = option?.isSetting
        ? `it is a setting of logstash.yml`
        : near === undefined
          ? 'logstash --help lists the options'
          : `did you mean --${near}?`
      throw new UsageError(`Unknown option ${args[index]}; ${hint}`)
    }
    // `--api.enabled` without a value means true.
    const isSwitch = option.value === undefined || option.value.startsWith('true|')
    const value = plain !== name ? 'false' : isSwitch ? (inline ?? 'true') : (inline ?? args[++index])
    if (value === undefined) throw new UsageError(`${args[index - 1]} needs a value: --${long} ${option.value}`)
    given.set(long as LogstashOption, value)
  }
  return given
}

/** The settings of a file by dotted name. `file` is for messages. */
export function knownSettings(entries: Iterable<readonly [string, string]>, file: string, { forPipeline = false } = {}): LogstashSettings {
  const known = new Map<LogstashOption, string>()
  for (const [given, value] of entries) {
    const name: string = renamed[given] ?? given
    if (name === 'api.ssl.enabled' && value === 'true')
      throw new UsageError(`${file}: api.ssl.enabled is not supported yet; bind the API to 127.0.0.1`)
    if (Object.hasOwn(table, name) && (!forPipeline || table[name].forPipeline)) known.set(name as LogstashOption, value)
    else if (!withoutEffect.test(name) && !name.startsWith('api.ssl.')) {
      const near = nearest(name, Object.keys(table))
      throw new UsageError(
        `${file}: unknown setting ${given}${forPipeline ? ' of a pipeline' : ''}${near === undefined ? '' : `; did you mean ${near}?`}`,
      )
    }
  }
  return known
}

export function logstashHelp(): string {
  const rows = Object.entries(table)
    .filter(([, { isSetting }]) => !isSetting)
    .map(([long, { short, value, about }]) => [`${short ? `-${short}, ` : '    '}--${long}${value ? ` ${value}` : ''}`, about])
  const width = Math.max(...rows.map(([name]) => name.length))
  return `Usage: logstash [-f FILE | -e TEXT] [OPTION]…\n\n${rows.map(([name, about]) => `  ${name.padEnd(width)}  ${about}`).join('\n')}\n`
}
