/**
 * The configurations that `ottla up --logs` writes: log files → the topic `logs` → an index for each day. They also work with Apache Kafka
 * and Elasticsearch.
 */
import { isAbsolute, resolve } from 'node:path'

export const logsTopic = 'logs'
const templateName = 'ottla-logs'
const policyName = 'ottla-logs'
/** The log files still have the lines when an index is deleted. */
const keptDays = 30

export interface LogPipelinePlaces {
  /** Absolute paths or globs. */
  readonly files: readonly string[]
  readonly bootstrapServers: string
  readonly searchUrl: string
  /** The name of the index template. */
  readonly templateFile: string
  /** The folder of dead letters. */
  readonly deadLetterFolder: string
}

const note = (what: string): string => `# ${what} of \`ottla up --logs\`. Each start writes this file anew: change a copy.`

export const filebeatYml = ({ files, bootstrapServers }: LogPipelinePlaces): string => `${note('The shipper')}
filebeat.inputs:
  - type: filestream
    id: logs
    paths: ${JSON.stringify(files)}
    # Small files count, too.
    prospector.scanner.fingerprint.enabled: false
    file_identity.native: ~
    prospector.scanner.check_interval: 1s
    parsers:
      # Stack traces belong to the line before them.
      - multiline: {type: pattern, pattern: '^[[:space:]]+\\S|^Caused by:|^Traceback |^([\\w$]+[.])*[\\w$]+(Exception|Error)(:|$)', negate: false, match: after, timeout: 1s}
output.kafka:
  hosts: ${JSON.stringify(bootstrapServers.split(','))}
  topic: ${logsTopic}
  required_acks: -1
`

/**
 * Parses each line by its own format: access logs, error logs of nginx and Apache, syslog, JSON, and other lines with a time and a level.
 */
export const logstashConf = ({
  bootstrapServers,
  searchUrl,
  templateFile,
  deadLetterFolder,
}: LogPipelinePlaces): string => `${note('The processor')}
input {
  kafka {
    bootstrap_servers => "${bootstrapServers}" topics => ["${logsTopic}"] group_id => "ottla-logs"
    codec => "json" auto_offset_reset => "earliest"
  }
  # What the index refused, such as a text in a field of numbers, comes again without its fields.
  dead_letter_queue { path => ${quoted(deadLetterFolder)} }
}
filter {
  if [@metadata][dead_letter_queue] {
    if "refused" in [tags] { drop { } }
    if [@metadata][line] { mutate { rename => { "[@metadata][line]" => "message" } } }
    prune { whitelist_names => ["^message$", "^file$", "^@timestamp$"] }
    mutate { add_tag => ["refused"] }
  } else {
    mutate { rename => { "[log][file][path]" => "file" } }
    mutate { remove_field => ["agent", "ecs", "event", "host", "input", "log"] }
    if [message] =~ /^\\s*\\{/ {
      mutate { copy => { "message" => "[@metadata][line]" } }
      json { source => "message" skip_on_invalid_json => true }
      if [host][name] {
        mutate { rename => { "[host][name]" => "[@metadata][host]" } }
        mutate { rename => { "[@metadata][host]" => "host" } }
      }
      if [log.level] { mutate { rename => { "log.level" => "level" } } }
      if [msg] { mutate { rename => { "msg" => "message" } } }
      # Pino and Bunyan write numbers.
      translate {
        source => "level" target => "level" override => true
        dictionary => { "10" => "trace" "20" => "debug" "30" => "info" "40" => "warn" "50" => "error" "60" => "fatal" }
      }
      if [severity] and ![level] { mutate { rename => { "severity" => "level" } } }
      if [time] and ![timestamp] { mutate { rename => { "time" => "timestamp" } } }
      if [ts] and ![timestamp] { mutate { rename => { "ts" => "timestamp" } } }
    } else {
      grok {
        tag_on_failure => []
        pattern_definitions => {
          "CLOCKTIME" => "%{YEAR}/%{MONTHNUM}/%{MONTHDAY} %{TIME}"
        }
        match => { "message" => [
          '^(?:[^ ]+:\\d+ )?(?:%{IPORHOST:client}|-) \\S+ (?:-|(?<user>\\S+)) \\[%{HTTPDATE:timestamp}\\] "(?:%{WORD:method} (?<path>[^ ?"]+)(?:\\?(?<query>[^ "]*))?(?: HTTP/%{NUMBER:http_version})?|[^"]*)" (?:%{INT:status:int}|-) (?:%{INT:bytes:int}|-)(?: "(?:-|(?<referrer>[^"]*))" "(?:-|(?<user_agent>[^"]*))")?',
          '^%{CLOCKTIME:timestamp} \\[%{LOGLEVEL:level}\\] %{INT:pid:int}#%{INT}:(?:.*, client: %{IP:client})?',
          '^\\[%{HTTPDERROR_DATE:timestamp}\\] \\[(?:%{WORD:module})?:?%{LOGLEVEL:level}\\](?: \\[pid %{INT:pid:int}[^\\]]*\\])?(?: \\[client %{IP:client}[^\\]]*\\])?',
          '^(?:<%{INT}>)?(?:%{SYSLOGTIMESTAMP:timestamp}|(?<timestamp>\\d{4}-\\d\\d-\\d\\dT\\S+)) (?!%{LOGLEVEL} )%{SYSLOGHOST:host} %{PROG:program}(?:\\[%{INT:pid:int}\\])?: ',
          '^\\[?%{TIMESTAMP_ISO8601:timestamp}\\]?(?:[^\\n]{0,60}?[\\s\\[|(]%{LOGLEVEL:level}\\b)?'
        ] }
      }
    }
    if [timestamp] {
      mutate { convert => { "timestamp" => "string" } }
      if [timestamp] =~ /^\\d{13}$/ { date { match => ["timestamp", "UNIX_MS"] remove_field => ["timestamp"] } }
      else if [timestamp] =~ /^\\d{10}(\\.\\d+)?$/ { date { match => ["timestamp", "UNIX"] remove_field => ["timestamp"] } }
      else {
        date {
          match => ["timestamp", "dd/MMM/yyyy:HH:mm:ss Z", "ISO8601", "yyyy/MM/dd HH:mm:ss", "MMM dd HH:mm:ss", "MMM  d HH:mm:ss",
            "EEE MMM dd HH:mm:ss.SSSSSS yyyy", "EEE MMM dd HH:mm:ss yyyy"]
          tag_on_failure => []
          remove_field => ["timestamp"]
        }
      }
    }
  }
}
output {
  elasticsearch {
    hosts => ["${searchUrl}"]
    index => "logs-%{+YYYY.MM.dd}"
    template => ${quoted(templateFile)}
    template_name => "${templateName}"
    template_overwrite => true
  }
}
`

const textFields = ['level', 'client', 'user', 'method', 'path', 'query', 'referrer', 'user_agent', 'module', 'program', 'http_version']
/** As a text gets it without a template. */
const text = { type: 'text', fields: { keyword: { type: 'keyword', ignore_above: 256 } } }
export const indexTemplate = (): string =>
  `${JSON.stringify(
    {
      index_patterns: ['logs-2*'],
      priority: 200,
      template: {
        settings: {
          'index.number_of_replicas': 0,
          'index.mapping.ignore_malformed': true,
          'index.lifecycle.name': policyName,
        },
        mappings: {
          properties: {
            '@timestamp': { type: 'date' },
            'message': { type: 'text' },
            'file': { type: 'keyword' },
            'host': { type: 'keyword' },
            'status': { type: 'long' },
            'bytes': { type: 'long' },
            // Texts, also when the first line of a day has a number there.
            ...Object.fromEntries(textFields.map((name) => [name, text])),
          },
        },
      },
    },
    undefined,
    2,
  )}\n`
/** Sent to the search server before the pipeline starts: defines when an index is deleted. */
export const retention = {
  path: `/_ilm/policy/${policyName}`,
  body: JSON.stringify({ policy: { phases: { hot: { actions: {} }, delete: { min_age: `${keptDays}d`, actions: { delete: {} } } } } }),
} as const

/** Texts in Logstash's language have no escapes. */
function quoted(text: string): string {
  return text.includes('"') ? `'${text}'` : `"${text}"`
}
export const absolute = (path: string): string => (isAbsolute(path) ? path : resolve(path))
