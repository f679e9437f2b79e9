/** Settings that Kafka's input and output share. */
import { securityFrom } from '../../kafka/client/client-settings.ts'
import { LoginSettingError } from '../../kafka/client/login-setting-error.ts'
import { readLoginFile } from '../../kafka/client/login-settings.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import type { PluginIo } from './plugin-io.ts'
import type { Settings } from './settings.ts'

/** These settings tune the Java client and have no counterpart here. */
export const unusedClientSettings = [
  'request_timeout_ms',
  'retry_backoff_ms',
  'reconnect_backoff_ms',
  'receive_buffer_bytes',
  'send_buffer_bytes',
  'connections_max_idle_ms',
  'metadata_max_age_ms',
  'client_dns_lookup',
  'check_crcs',
  'fetch_max_wait_ms',
  'key_deserializer_class',
  'value_deserializer_class',
  'key_serializer',
  'value_serializer',
  'ecs_compatibility',
  'threads',
] as const

/** Logstash's names of settings of Apache's clients. */
const securityKeys = {
  security_protocol: 'security.protocol',
  sasl_mechanism: 'sasl.mechanism',
  sasl_jaas_config: 'sasl.jaas.config',
  ssl_truststore_location: 'ssl.truststore.location',
  ssl_truststore_password: 'ssl.truststore.password',
  ssl_keystore_location: 'ssl.keystore.location',
  ssl_keystore_password: 'ssl.keystore.password',
  ssl_key_password: 'ssl.key.password',
  sasl_login_callback_handler_class: 'sasl.login.callback.handler.class',
  sasl_oauthbearer_token_endpoint_url: 'sasl.oauthbearer.token.endpoint.url',
  ssl_endpoint_identification_algorithm: 'ssl.endpoint.identification.algorithm',
} as const
const unsupported = ['kerberos_config', 'sasl_kerberos_service_name', 'sasl_client_callback_handler_class', 'schema_registry_url']

/** How connections are protected. Undefined for clear text without a login. Settings that do not work are refused, never ignored. */
export function kafkaSecurityOf(settings: Settings, { host, readBytes, readText }: PluginIo): ClientSecurity | undefined {
  for (const name of unsupported) if (settings.has(name)) settings.fail(`${name} is not supported`)
  const given = Object.entries(securityKeys).filter(([name]) => settings.has(name))
  const loginPath = settings.text('jaas_path')
  // The format of a store is recognised by its content.
  settings.accept('ssl_truststore_type', 'ssl_keystore_type')
  if (!settings.has('security_protocol') && (given.length > 0 || loginPath !== undefined))
    settings.fail(`${given[0]?.[0] ?? 'jaas_path'} has no effect without security_protocol => SSL, SASL_SSL or SASL_PLAINTEXT`)
  try {
    return securityFrom(new Map(given.map(([name, key]) => [key, settings.text(name, '')])), {
      host,
      file: () => (loginPath === undefined ? undefined : readLoginFile(loginPath, readText(loginPath))),
      readFile: readBytes,
    })
  } catch (error) {
    if (!(error instanceof LoginSettingError)) throw error
    return settings.fail(
      Object.entries(securityKeys).reduce((message, [name, key]) => message.replaceAll(key, name), error.message),
      error,
    )
  }
}
