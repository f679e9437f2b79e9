/** The web console of `ottla up`. */
import type { RunningConsole } from './console-server.ts'
import type { ConsoleServers } from './console-thread.ts'
import { readPropertiesFile, resolvedSettings } from '../program/properties.ts'
import type { Protection } from './security-files.ts'
import type { UpOptions } from './options.ts'

/** Listens on loopback unless `--host` names an address. Protected brokers have a console with a login, as the administrator. */
export async function startUpConsole(
  { console, consolePort, host }: UpOptions,
  protection: Protection | undefined,
  servers: ConsoleServers,
): Promise<RunningConsole | undefined> {
  if (!console) return undefined
  const { startConsole } = await import('./console-server.ts')
  return startConsole({
    clusters: [
      {
        name: 'ottla',
        servers: {
          ...servers,
          ...(protection && {
            clientProperties: resolvedSettings(readPropertiesFile(protection.clientFile)),
            zookeeperLogins: protection.zookeeperLogins,
          }),
        },
      },
    ],
    ...(protection && { users: [protection.administrator], ...(host !== '' && { tls: protection.tls }) }),
    port: consolePort,
    host: host === '' ? undefined : host,
    isReadOnly: false,
  })
}
