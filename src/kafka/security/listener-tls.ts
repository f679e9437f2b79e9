/** The keys and certificates of a listener, for its clients and for connections to the same listener of other brokers. */
import type { Host, TlsOptions } from '../../host/host.ts'
import { tlsFrom } from '../client/tls-settings.ts'
import type { BrokerSettings } from '../config/broker-settings.ts'
import { endpointsOf, protocolOf, type SecurityProtocol } from '../config/endpoints.ts'

/** Undefined for a listener without TLS. Throws a LoginSettingError for settings that cannot be used. */
export function listenerTls(
  { disk, network }: Pick<Host, 'disk' | 'network'>,
  {
    settings,
    listener,
    protocol,
    side,
  }: { settings: BrokerSettings; listener: string; protocol: SecurityProtocol; side: 'server' | 'client' },
): TlsOptions | undefined {
  if (!protocol.endsWith('SSL')) return undefined
  return tlsFrom({
    side,
    // Clients that log in with a password need no certificate, unless the listener's own settings require it.
    textOf: (key) => settings.listenerText(listener, key, { onlyOwn: key === 'ssl.client.auth' && protocol === 'SASL_SSL' }),
    readFile: (path) => disk.readFileSync(path),
    trustedByDefault: network.trustedByDefault,
  })
}

/** The key stores and trust stores of all listeners with TLS. */
export function storeFiles(settings: BrokerSettings): string[] {
  const secure = endpointsOf(settings.values).listeners.filter(({ listener }) => protocolOf(settings.values, listener).endsWith('SSL'))
  const keys = ['ssl.keystore.location', 'ssl.truststore.location']
  return [...new Set(secure.flatMap(({ listener }) => keys.flatMap((key) => settings.listenerText(listener, key) || [])))]
}
