import { whenOf } from '../conditions.ts'
import type { ShippedEvent } from '../event.ts'
import { formatString, type FormatString } from '../format-string.ts'
import type { Section } from '../settings.ts'

/** Chooses a name for each event: `topic: x`, or the first of `topics:` whose condition is true. '' if there is none. */
export function choice(settings: Section, one: string, several: string, otherwise?: FormatString): (event: ShippedEvent) => string {
  const rules = settings.sections(several).map((rule) => {
    const template = formatString(rule.text(one) ?? rule.fail(one, null, 'a text'))
    const when = whenOf(rule)
    const mappings = rule.tree('mappings')
    const fallback = rule.text('default')
    return (event: ShippedEvent): string | undefined => {
      if (!when(event)) return undefined
      const name = template(event)
      return name === undefined || name === ''
        ? fallback
        : Object.keys(mappings).length === 0
          ? name
          : String(mappings[name] ?? fallback ?? '')
    }
  })
  const text = settings.text(one)
  const general = text === undefined ? otherwise : formatString(text)
  if (!general && rules.length === 0) settings.fail(one, null, 'a name')
  if (rules.length === 0) return (event) => general!(event) ?? ''
  return (event) => {
    for (const rule of rules) {
      const name = rule(event)
      if (name !== undefined && name !== '') return name
    }
    return general?.(event) ?? ''
  }
}
