/** Creates the filter that a configuration names, with the settings that all filters share. */
import { nearest } from '../../text/near.ts'
import { decorationOf, type Filter, type PipelineContext } from './filter.ts'
import { filters } from './filters/table.ts'
import type { PluginNode } from './language/ast.ts'
import { PipelineConfigError } from './language/config-error.ts'
import { Settings } from './settings.ts'

/** Finds the plugin of that name. Throws an error with the place in the configuration and a similar name. */
export function pluginIn<T>(table: Readonly<Record<string, T>>, kind: string, { name, place }: PluginNode): T {
  if (Object.hasOwn(table, name)) return table[name]
  const near = nearest(name, Object.keys(table))
  throw new PipelineConfigError(
    `there is no ${kind} called ${name}${near ? `; did you mean ${near}?` : `; there are ${Object.keys(table).join(', ')}`}`,
    place,
  )
}
/** A plugin without an `id` gets one from its place in the configuration. */
export const idOf = (settings: Settings, { name }: PluginNode, index: number): string => settings.text('id', `${name}-${index + 1}`)

export function filterOf(node: PluginNode, context: PipelineContext, index = 0): { filter: Filter; id: string } {
  const factory = pluginIn(filters, 'filter', node)
  const settings = new Settings('filter', node)
  const id = idOf(settings, node, index)
  const decorate = settings.placed(() => decorationOf(settings, context))
  const filter = settings.placed(() => factory(settings, context))
  settings.finish()
  if (!decorate) return { filter, id }
  const decorated: Filter = (event, emit) => {
    const hasSucceeded = filter(
      event,
      filter.decoratesCopies
        ? (copy) => {
            decorate(copy)
            emit(copy)
          }
        : emit,
    )
    if (hasSucceeded && !event.isCancelled) decorate(event)
    return hasSucceeded
  }
  const { flush, timedOut, limitMs, failureTag, close } = filter
  return { filter: Object.assign(decorated, { flush, timedOut, limitMs, failureTag, close }), id }
}
