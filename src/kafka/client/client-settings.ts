/** How a client protects its connections, from the settings of Apache's clients: `security.protocol`, `sasl.…` and `ssl.…`. */
import type { Host } from '../../host/host.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { saslMechanisms } from '../config/rules.ts'
import { tlsFrom } from './tls-settings.ts'
import { LoginSettingError } from './login-setting-error.ts'
import { exampleFor, loginFrom, moduleFor, type LoginFile } from './login-settings.ts'

/**
 * Undefined for clear text without a login. `file` is read for a login that the settings do not have. Throws a LoginSettingError for
 * settings that do not work yet or are invalid.
 */
export function securityFrom(
  settings: ReadonlyMap<string, string>,
  { host, file, readFile }: { host: Host; file: () => LoginFile | undefined; readFile: (path: string) => Buffer },
): ClientSecurity | undefined {
  // Other settings of TLS and SASL have no effect with PLAINTEXT, here as in Apache's clients.
  const protocol = (settings.get('security.protocol') || 'PLAINTEXT').toUpperCase()
  if (protocol === 'PLAINTEXT') return undefined
  if (!['SSL', 'SASL_PLAINTEXT', 'SASL_SSL'].includes(protocol))
    throw new LoginSettingError(`security.protocol=${protocol} is unknown: use PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL`)
  const tls = protocol.endsWith('SSL')
    ? tlsFrom({ side: 'client', textOf: (key) => settings.get(key) ?? null, readFile, trustedByDefault: host.network.trustedByDefault })
    : undefined
  if (protocol === 'SSL') return { tls, login: undefined }
  const mechanism = settings.get('sasl.mechanism') || 'GSSAPI'
  if (!saslMechanisms.includes(mechanism))
    throw new LoginSettingError(`sasl.mechanism=${mechanism} does not work here: use ${saslMechanisms.join(', ')}`)
  const text = settings.get('sasl.jaas.config') ?? null
  const module = moduleFor(mechanism, {
    key: 'sasl.jaas.config',
    text,
    file: text === null ? file() : undefined,
    sections: ['KafkaClient'],
  })
  if (!module) throw new LoginSettingError(`a login is missing: set sasl.jaas.config=${exampleFor(mechanism)}`)
  return { tls, login: loginFrom(mechanism, module, { where: 'sasl.jaas.config', textOf: (key) => settings.get(key) ?? null, host }) }
}
