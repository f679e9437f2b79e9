/** How a client's settings protect its connections to brokers. A login that they lack is read from the JAAS file in the JVM's flags. */
import type { Host } from '../host/host.ts'
import { securityFrom } from '../kafka/client/client-settings.ts'
import { readLoginFile } from '../kafka/client/login-settings.ts'
import type { ClientSecurity } from '../security/client-security.ts'
import { toolVariables } from './jvm-variables.ts'
import { checkTokenUrls, loginFileIn } from './kafka-environment.ts'
import { readUserBytes, readUserText } from './user-file.ts'

export function clientSecurity(properties: ReadonlyMap<string, string>, host: Host): ClientSecurity | undefined {
  const path = loginFileIn(process.env, toolVariables)
  checkTokenUrls(process.env, properties)
  const file = () => (path === undefined ? undefined : readLoginFile(path, readUserText(path)))
  return securityFrom(properties, { host, file, readFile: readUserBytes })
}
