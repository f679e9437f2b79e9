import type { Host } from '../../../host/host.ts'
import { loginWith } from '../../../kafka/client/login-settings.ts'
import type { ClientSecurity } from '../../../security/client-security.ts'
import { ShipperConfigError, type Section } from '../settings.ts'
import { connectionTlsOf } from './tls.ts'

const mechanisms = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']

/** `ssl`, `username`, `password` and `sasl` of `output.kafka`. Undefined for clear text without a login. */
export function kafkaSecurityOf(settings: Section, { disk, random }: Host): ClientSecurity | undefined {
  if (settings.get('kerberos') !== undefined && settings.boolean('kerberos.enabled', true))
    throw new ShipperConfigError(`${settings.name}.kerberos is not supported; use username and password`)
  const tls = connectionTlsOf(settings, (file) => String(disk.readFileSync(file)))
  const [username, password] = [settings.text('username', ''), settings.text('password', '')]
  const given = settings.text('sasl.mechanism', '')
  const mechanism = (given || 'PLAIN').toUpperCase()
  if (!mechanisms.includes(mechanism)) settings.fail('sasl.mechanism', given, mechanisms.join(', '))
  if (username === '' && password === '' && given === '') return tls && { tls, login: undefined }
  if (username === '' || password === '')
    throw new ShipperConfigError(
      `${settings.name}: a login needs both username and password; ${username === '' ? 'username' : 'password'} is missing`,
    )
  return { tls, login: () => loginWith(mechanism, { username, password }, random) }
}
