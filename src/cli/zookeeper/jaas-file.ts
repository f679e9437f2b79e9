/** Files for Java's authentication service (JAAS): sections with a name, and login modules in braces. */
import type { PropertyEntry } from '../../text/properties.ts'
import { loginPath } from '../../zookeeper/security/logins.ts'
import { readUserText } from '../../program/user-file.ts'

/**
 * Removes the property that names a JAAS file if that file has no section for a ZooKeeper server. Such a file, often for clients alone,
 * does not turn SASL on. `said`: the settings in zoo.cfg. Throws a UsageError if the file cannot be read.
 */
export function withoutIdleJaasFile<Entry extends PropertyEntry>(flags: readonly Entry[], said: ReadonlyMap<string, string>): Entry[] {
  const textOf = (key: string): string | undefined => said.get(key) ?? flags.findLast((flag) => flag.key === key)?.value
  // Without the sections for the members of an ensemble, the server says which one is missing.
  const isForMembers = textOf('quorum.auth.enableSasl')?.toLowerCase() === 'true'
  const section = textOf('sasl.serverconfig') || 'Server'
  return flags.filter(({ key, value }) => key !== 'java.security.auth.login.config' || isForMembers || hasSection(value, section))
}

function hasSection(path: string, section: string): boolean {
  const text = readUserText(loginPath(path), { otherwise: 'latin1' })
  // A string may contain what looks like a comment.
  const code = text.replace(/"(?:\\.|[^"\\])*"|\/\*.*?\*\/|\/\/[^\r\n]*/gs, (found) => (found[0] === '"' ? found : ' '))
  return [...code.matchAll(/([^\s{};"]+)"?\s*\{/g)].some(([, name]) => name === section)
}
