/** Judges each entry of server.properties by itself, with its placeholders resolved: refused, accepted, or without effect. */
import type { PropertyEntry } from '../../text/properties.ts'
import { baseDefinition } from './broker-configs.ts'
import { authorizerConfigs } from './broker/security.ts'
import type { Definition } from './definition.ts'
import { noticeOf, noticeOfUnknown, type ConfigNotice } from './notices.ts'
import { placeholdersIn, resolveEntry } from './placeholders.ts'
import { idleReasons, isAskedFor, misspelledPrefix, refuseProtective } from './protection.ts'
import { isProviderKey, providersIn, type Providers, type ProviderSources } from './providers.ts'
import { invalid, readEntry, type ConfigRefusal } from './refusal.ts'

interface StaticEntries {
  /** Also those with an unsupported value, which the rules between keys include. */
  valid: Map<string, PropertyEntry>
  /** Keys whose placeholders another machine resolves. */
  later: string[]
  providers: Providers
  refusals: ConfigRefusal[]
  notices: ConfigNotice[]
}

export function readStaticEntries(written: Iterable<PropertyEntry>, sources: ProviderSources | undefined): StaticEntries {
  const entries = new Map([...written].map((entry) => [entry.key, entry]))
  const read: StaticEntries = { valid: new Map(), later: [], notices: [], ...providersIn(entries, sources) }
  const unresolved = new Map<string, ConfigRefusal>()
  for (const [key, entry] of entries) {
    if (namesFolderLiterally(entry, sources)) continue
    const result = resolveEntry(entry, read.providers)
    if (result === 'later') read.later.push(key)
    else if ('refusal' in result) unresolved.set(key, result.refusal)
    else entries.set(key, result.entry)
  }
  const textOf = (key: string): string | undefined => entries.get(key)?.value
  for (const entry of entries.values()) {
    if (read.later.includes(entry.key) && definitionOf(entry.key)) continue
    const { refusal, notice } = judge(entry, unresolved.get(entry.key), textOf)
    if (refusal) read.refusals.push(refusal)
    if (notice) read.notices.push(notice)
    // Without a refusal, an unresolved entry has no effect now. A listener that is added later must not find it either.
    if (!unresolved.has(entry.key) && refusal?.kind !== 'invalid') read.valid.set(entry.key, entry)
  }
  return read
}

/** A listener can override these keys, or not use them. `checkLogins` refuses the mechanisms that are in force. */
const namesMechanisms = /^sasl\.(enabled\.mechanisms|mechanism\.inter\.broker\.protocol)$/

function judge(
  entry: PropertyEntry,
  unresolved: ConfigRefusal | undefined,
  textOf: (key: string) => string | undefined,
): { refusal?: ConfigRefusal; notice?: ConfigNotice } {
  if (isProviderKey(entry.key)) return {}
  const definition = definitionOf(entry.key)
  const protective = definition ? undefined : refuseProtective(entry, textOf)
  const value = definition && !unresolved ? readEntry(definition, entry) : undefined
  const refusal = value && 'refusal' in value ? value.refusal : protective?.refusal
  if (refusal?.kind === 'invalid') return { refusal }
  const part = definition?.part ?? protective?.part
  if (part !== undefined && !isAskedFor(part, textOf)) return { notice: noticeOf(entry, 'idle', idleReasons[part]) }
  if (refusal && !namesMechanisms.test(entry.key)) return { refusal }
  if (definition === undefined) return { notice: noticeOfUnknown(entry) }
  if (definition.standing.kind === 'ignored') return { notice: noticeOf(entry, 'ignored', definition.standing.why) }
  if (unresolved) return { refusal: unresolved }
  const prefix = misspelledPrefix(entry, textOf)
  if (prefix === undefined) return {}
  return prefix.isRefused ? { refusal: invalid(definition, entry, prefix.why) } : { notice: noticeOf(entry, 'unknown', prefix.why) }
}

const definitionOf = (key: string): Definition | undefined =>
  baseDefinition(key) ?? (Object.hasOwn(authorizerConfigs, key) ? authorizerConfigs[key as keyof typeof authorizerConfigs] : undefined)

/** A broker that did not resolve the placeholder has made a folder of that name. Its data stays in use. */
function namesFolderLiterally({ key, value }: PropertyEntry, sources: ProviderSources | undefined): boolean {
  return (
    /^log\.dirs?$/.test(key) &&
    value.split(',').some((folder) => placeholdersIn(folder).length > 0 && sources?.disk.factsSync(folder.trim())?.kind === 'directory')
  )
}
