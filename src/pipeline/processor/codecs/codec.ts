/** Finds the codec that a setting names: `codec => json`, or `codec => multiline { … }`. */
import { nearest } from '../../../text/near.ts'
import { wantsEcs, type PipelineContext } from '../filter.ts'
import type { Setting } from '../language/ast.ts'
import { PipelineConfigError } from '../language/config-error.ts'
import { Settings } from '../settings.ts'
import type { Codec } from './codec-interface.ts'
import { codecs } from './table.ts'

interface CodecChoice {
  /** In a byte stream, `json` and `plain` mean `json_lines` and `line`, as in Logstash. */
  readonly isStream?: boolean
}

export function codecOf(
  given: Setting | undefined,
  otherwise: string,
  settings: Settings,
  context: PipelineContext,
  { isStream = false }: CodecChoice = {},
): Codec {
  const node =
    given?.kind === 'plugin'
      ? given.plugin
      : { name: given?.kind === 'text' ? given.text : otherwise, settings: new Map<string, Setting>(), place: settings.place }
  const name = isStream && Object.hasOwn(inStreams, node.name) ? inStreams[node.name] : node.name
  const factory = Object.hasOwn(codecs, name) ? codecs[name] : undefined
  if (!factory) {
    const near = nearest(node.name, Object.keys(codecs))
    throw new PipelineConfigError(
      `there is no codec called ${node.name}${near ? `; did you mean ${near}?` : `; there are ${Object.keys(codecs).join(', ')}`}`,
      node.place,
    )
  }
  const own = new Settings('codec', node)
  own.accept('id', 'enable_metric')
  const make = factory(own, { ...context, ecs: wantsEcs(own, context) })
  own.finish()
  return make()
}
const inStreams: Readonly<Record<string, string>> = { json: 'json_lines', plain: 'line' }
