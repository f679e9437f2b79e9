import { isoTime } from '../../../text/calendar.ts'
import { putAt, type Value } from '../event.ts'
import { goLayout } from '../go-layout.ts'
import type { ProcessorFactory } from './processor.ts'

export const timestamp: ProcessorFactory = (settings, { offsetOf, nowMs }) => {
  const field = settings.text('field') ?? settings.fail('field', null, 'the name of a field')
  const target = settings.text('target_field', '@timestamp')
  const zone = settings.text('timezone', 'UTC')
  const layouts = settings.list('layouts').map((layout) => goLayout(layout, nowMs))
  if (layouts.length === 0) settings.fail('layouts', null, 'at least one layout')
  const ignoresFailure = settings.boolean('ignore_failure', false)
  const ignoresMissing = settings.boolean('ignore_missing', false)
  settings.text('id')
  const read = (value: Value): number | undefined => {
    for (const layout of layouts) {
      const found = layout(value)
      if (found) return found.isLocal ? found.ms - offsetOf(zone, found.ms) : found.ms
    }
    return undefined
  }
  for (const sample of settings.list('test'))
    if (read(sample) === undefined) settings.fail('test', sample, 'a date that one of the layouts reads')
  return (event) => {
    const value = event.get(field)
    const ms = value === undefined ? undefined : read(value)
    if (ms === undefined) return ignoresFailure || (value === undefined && ignoresMissing) ? 'kept' : 'failed'
    if (target === '@timestamp') event.timestamp = ms
    else putAt(event.fields, target, isoTime(ms))
    return 'kept'
  }
}
