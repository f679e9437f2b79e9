/** Placeholders in dynamic entries. ZooKeeper stores them as they are written, and each broker resolves them when it applies them. */
import type { PropertyEntry } from '../../text/properties.ts'
import { baseDefinition } from './broker-configs.ts'
import { placeholdersIn, resolveEntry } from './placeholders.ts'
import { providersIn, type Providers, type ProviderSources } from './providers.ts'
import { invalid, type ConfigRefusal } from './refusal.ts'

/** The providers of server.properties, and what others may read. */
export interface StaticProviders {
  readonly providers: Providers
  readonly sources: ProviderSources | undefined
}
type Texts = ReadonlyMap<string, string>

/**
 * Dynamic entries may declare providers of their own, also among the `defaults` of the cluster. A client must not read the broker's files
 * that way. So they cannot replace a provider of server.properties, and cannot fill a text, which responses and messages show.
 */
export function resolveDynamic(
  written: Texts,
  defaults: Texts,
  { providers: fixed, sources }: StaticProviders,
): { entries: PropertyEntry[]; refusals: ConfigRefusal[] } {
  const all = new Map([...defaults, ...written].map(([key, value]) => [key, { key, value }]))
  const { providers: own, refusals } = providersIn(all, sources, { automatic: true })
  const providers = new Map([...own, ...fixed])
  const entries: PropertyEntry[] = []
  for (const [key, value] of written) {
    const definition = baseDefinition(key)
    const isText = definition !== undefined && ['string', 'list', 'class'].includes(definition.type)
    const foreign = isText ? placeholdersIn(value).find(({ provider }) => own.has(provider) && !fixed.has(provider)) : undefined
    const result = foreign
      ? { refusal: invalid(definition, { key, value }, `clients can read this value, so declare ${foreign.provider} in server.properties`) }
      : resolveEntry({ key, value }, providers)
    if (result === 'later') continue
    if ('refusal' in result) refusals.push(result.refusal)
    else entries.push(result.entry)
  }
  return { entries, refusals }
}
