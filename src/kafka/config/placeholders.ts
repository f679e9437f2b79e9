/**
 * Replaces the placeholders `${PROVIDER:[PATH:]NAME}` in settings, like Apache's `ConfigTransformer`. That one leaves a placeholder that
 * it cannot resolve in the value, where it becomes a password. Here it is refused.
 */
import type { PropertyEntry } from '../../text/properties.ts'
import { isProviderKey, ProviderError, providersIn, valueSizeMax, type Providers, type ProviderSources } from './providers.ts'
import { where, type ConfigRefusal } from './refusal.ts'

interface Placeholder {
  readonly start: number
  readonly end: number
  readonly provider: string
  readonly path: string
  readonly name: string
}
const placeholderCountMax = 10_000

export function placeholdersIn(text: string): Placeholder[] {
  const found: Placeholder[] = []
  for (let start = text.indexOf('${'), end = 0; start >= 0; start = text.indexOf('${', end)) {
    end = text.indexOf('}', start) + 1
    if (end === 0) break
    const [provider, ...rest] = text.slice(start + 2, end - 1).split(':')
    if (rest.length > 0) found.push({ start, end, provider, path: rest.length > 1 ? rest.shift()! : '', name: rest.join(':') })
  }
  return found
}

/** A whole password, also in a JAAS entry, that a shell or a template should have replaced. */
const variable = /^\s*(\$\{[\w.]+\})\s*$|=\s*(["']?)(\$\{[\w.]+\})\2[\s;]/
const secretKey = /(password|secret|\.key|jaas\.config)$/

/** `later`: a provider has its sources on another machine. A resolved value is not searched for placeholders again. */
export function resolveEntry(entry: PropertyEntry, providers: Providers): { entry: PropertyEntry } | { refusal: ConfigRefusal } | 'later' {
  const { key, value: written } = entry
  const refuse = (text: string, reason: string): { refusal: ConfigRefusal } => ({
    refusal: {
      key,
      kind: 'invalid',
      reason,
      message: `${where(entry)}${key} has the placeholder ${text}, which is not resolved: ${reason}`,
    },
  })
  const left = secretKey.test(key) ? variable.exec(written) : null
  if (left) return refuse(left[1] ?? left[3], 'it names no provider. Write ${env:NAME}, and declare the provider in config.providers')
  const placeholders = isProviderKey(key) ? [] : placeholdersIn(written)
  if (placeholders.length === 0) return { entry }
  let [value, at, isLater] = ['', 0, false]
  for (const [index, { start, end, provider, path, name }] of placeholders.entries()) {
    const read = providers.get(provider)
    try {
      if (!read)
        throw new ProviderError(`no provider has this name. Set config.providers=${provider} and config.providers.${provider}.class`)
      if (index >= placeholderCountMax) throw new ProviderError(`a value may have ${placeholderCountMax} placeholders`)
      const part = read(path, name)
      isLater ||= part === undefined
      value += written.slice(at, start) + (part ?? '')
      if (value.length > valueSizeMax) throw new ProviderError(`the value would have more than ${valueSizeMax} characters`)
    } catch (error) {
      if (!(error instanceof ProviderError)) throw error
      return refuse(written.slice(start, end), error.message)
    }
    at = end
  }
  return isLater ? 'later' : { entry: { ...entry, value: value + written.slice(at), written } }
}

/** The settings of a client, resolved with the providers that they declare. The last entry of a key counts. */
export function resolveEntries(
  entries: Iterable<PropertyEntry>,
  sources: ProviderSources,
): { entries: PropertyEntry[]; refusals: ConfigRefusal[] } {
  const last = new Map([...entries].map((entry) => [entry.key, entry]))
  const { providers, refusals } = providersIn(last, sources, { automatic: true })
  const resolved: PropertyEntry[] = []
  for (const entry of last.values()) {
    const result = resolveEntry(entry, providers)
    if (result === 'later') continue
    if ('refusal' in result) refusals.push(result.refusal)
    else resolved.push(result.entry)
  }
  return { entries: resolved, refusals }
}
