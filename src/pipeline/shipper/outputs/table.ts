/** All outputs by their names in `output:`. */
import { ShipperConfigError, type Section } from '../settings.ts'
import { console } from './console.ts'
import { elasticsearch } from './elasticsearch.ts'
import { file } from './file.ts'
import { kafka } from './kafka.ts'
import { logstash } from './logstash.ts'
import type { Output, OutputContext, OutputFactory } from './output.ts'

const factories: Readonly<Record<string, OutputFactory>> = { console, elasticsearch, file, kafka, logstash }

/** Creates every output that is configured and enabled, by name. Several may be enabled. */
export function outputsOf(settings: Section, context: OutputContext): Map<string, Output> {
  const found = new Map<string, Output>()
  for (const name of settings.names) {
    const own = settings.section(name)
    if (!own.boolean('enabled', true)) continue
    if (!Object.hasOwn(factories, name))
      throw new ShipperConfigError(`output.${name} is not supported; supported are ${Object.keys(factories).join(', ')}`)
    found.set(name, factories[name](own, context))
    for (const unknown of own.unread()) context.host.logger.warn('ignoring an unknown setting of an output', { setting: unknown })
  }
  if (found.size === 0)
    throw new ShipperConfigError('No output is set. Add one, such as output.kafka: {hosts: ["localhost:9092"], topic: logs}')
  return found
}
