/** How a tool protects its connections to ZooKeeper: the JVM flags that Apache's tools read, and a file of settings. */
import type { Host } from '../host/host.ts'
import { zooKeeperPropertiesFrom } from '../kafka/config/zookeeper-properties.ts'
import type { ClientSecurity } from '../security/client-security.ts'
import { clientSecurityFrom, type ClientProperties } from '../zookeeper/security/client-settings.ts'
import { SecuritySettingError } from '../zookeeper/security/setting-error.ts'
import { readPropertiesFile, resolvedSettings } from './properties.ts'
import { propertiesOfFlags, toolFlags } from './jvm-variables.ts'
import { UsageError } from './usage-error.ts'

interface SettingsFile {
  readonly path: string | undefined
  /** Whose names the settings in the file have. */
  readonly names: 'kafka' | 'zookeeper'
}
/** Undefined for clear text without a login. Settings in the file win over flags. Throws a UsageError. */
export function zooKeeperSecurity(host: Pick<Host, 'disk' | 'random'>, file?: SettingsFile): ClientSecurity | undefined {
  const properties = propertiesOfFlags(toolFlags())
  if (file?.path !== undefined) {
    // Kafka's tool for ACLs also takes the names that a broker's authorizer has for them.
    const said = new Map(
      [...resolvedSettings(readPropertiesFile(file.path))].map(([key, value]) => [key.replace(/^authorizer\./, ''), value]),
    )
    for (const [key, value] of file.names === 'kafka' ? zooKeeperPropertiesFrom((key) => said.get(key)) : said) properties.set(key, value)
  }
  return securityFrom(host, properties)
}
/** A login with the section `Client` of this JAAS file, whatever the flags say. Throws a UsageError. */
export const zooKeeperLogin = (host: Pick<Host, 'disk' | 'random'>, path: string): ClientSecurity | undefined =>
  securityFrom(host, new Map([['java.security.auth.login.config', path]]))
/** The flag that names this JAAS file to a server or tool. */
export function loginFlag(path: string): string {
  const quote = path.includes('"') ? "'" : '"'
  return `-Djava.security.auth.login.config=${quote}${path}${quote}`
}
function securityFrom(host: Pick<Host, 'disk' | 'random'>, properties: ClientProperties): ClientSecurity | undefined {
  try {
    return clientSecurityFrom(host, properties)
  } catch (error) {
    if (error instanceof SecuritySettingError) throw new UsageError(error.message, { cause: error })
    throw error
  }
}
