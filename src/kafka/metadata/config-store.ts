/** The stored configurations of topics, brokers, users, client ids and addresses. Quotas and SCRAM credentials are among them. */
import type { UnreadableError } from './store-errors.ts'

export interface ConfigStore {
  /** Empty for an entity without overrides. Rejects with an UnreadableError. */
  get(type: ConfigType, entity: string): Promise<ConfigOverrides>
  /** By entity. Those that `isWanted` leaves out are not read. */
  all(type: ConfigType, isWanted?: (entity: string) => boolean): Promise<Map<string, ConfigOverrides | UnreadableError>>
  /**
   * Replaces all overrides of an entity. Resolves when this broker has received them; the others follow. Rejects with a NoControllerError,
   * a MigrationError or a TooLargeError.
   */
  set(type: ConfigType, entity: string, overrides: ConfigOverrides): Promise<void>
  /** Stores the same values in another encoding. No broker has to learn of it, and no controller is needed. */
  rewrite(type: ConfigType, entity: string, overrides: ConfigOverrides): Promise<void>
  /** Passes on each change, perhaps twice. Earlier changes and the overrides of a new topic may be missing: read them. */
  follow(receive: ConfigReceiver): Promise<void>
  stop(): Promise<void>
}
export type ConfigReceiver = (change: ConfigChange, overrides: ConfigOverrides) => void | Promise<void>

export const configTypes = ['topics', 'clients', 'users', 'brokers', 'ips'] as const
export type ConfigType = (typeof configTypes)[number]
export type ConfigOverrides = Readonly<Record<string, string>>
export interface ConfigChange {
  readonly type: ConfigType
  /** `t1`, `1`, `<default>`, or `u/clients/c` for a client id of one user. Users, client ids and addresses are sanitized. */
  readonly entity: string
}
/** The entity name for the defaults of its type. */
export const defaultEntity = '<default>'
/** Among the entities of `users`: not a client id of a user. */
export const isUser = (entity: string): boolean => !entity.includes('/')

/**
 * Escapes the names of users, clients and addresses for paths: like Java's URLEncoder, and `*` and spaces, too. Apache leaves `.` and `..`
 * as they are, which ZooKeeper refuses in a path; it reads the escaped ones.
 */
export function sanitize(name: string): string {
  if (name === '.' || name === '..') return name.replaceAll('.', '%2E')
  return encodeURIComponent(name).replace(/[!'()*~]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)
}
export const desanitize = (text: string): string => decodeURIComponent(text.replaceAll('+', '%20'))
