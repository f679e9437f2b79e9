/** Creates the parsers of an input for each file. */
import type { Logger } from '../../../host/host.ts'
import type { Counts } from '../counts.ts'
import type { Parser } from '../parser.ts'
import { container } from '../parsers/container.ts'
import { multiline } from '../parsers/multiline.ts'
import { ndjson } from '../parsers/ndjson.ts'
import { syslog, type SyslogContext } from '../parsers/syslog.ts'
import { Section, ShipperConfigError } from '../settings.ts'

interface ParserContext extends SyslogContext {
  readonly bytesMax: number
  readonly logger: Logger
  readonly counts: Counts
}

/** Reads `parsers:` of filestream, and `multiline:` and `json:` of the older types. Throws at once if a setting is wrong. */
export function parsersOf(settings: Section, type: string, context: ParserContext): () => Parser[] {
  const found = settings
    .sections('parsers')
    .flatMap((one) => (one.names.length === 0 ? [] : one.names.map((name): [string, Section] => [name, one.section(name)])))
  if (type === 'container' || type === 'docker')
    found.unshift([
      'container',
      new Section(settings.name, {
        stream: settings.text('stream', settings.text('containers.stream', 'all')),
        format: settings.text('format', 'auto'),
      }),
    ])
  if (settings.get('json') !== undefined) {
    const json = settings.section('json')
    const target = json.boolean('keys_under_root', false) ? '' : 'json'
    found.push(['ndjson', new Section(json.name, { ...settings.tree('json'), target })])
  }
  if (settings.get('multiline') !== undefined) found.push(['multiline', settings.section('multiline')])
  const make = (): Parser[] => found.map(([name, section]) => parserOf(name, section, context))
  make()
  for (const [, section] of found)
    for (const unknown of section.unread()) context.logger.warn('ignoring an unknown setting of a parser', { setting: unknown })
  return make
}
function parserOf(name: string, settings: Section, context: ParserContext): Parser {
  switch (name) {
    case 'multiline':
      return multiline(settings, context.nowMs, context.bytesMax)
    case 'ndjson':
      return ndjson(settings)
    case 'container':
      return container(settings, context.bytesMax, (line) =>
        context.counts.dropLine('no container runtime has written it', { line: line.slice(0, 1_000) }),
      )
    case 'syslog':
      return syslog(settings, context)
    default:
      throw new ShipperConfigError(`${settings.name}: unknown parser ${name}; supported are container, multiline, ndjson, syslog`)
  }
}
