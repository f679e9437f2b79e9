/** The settings of a broker's connection to ZooKeeper, with the names that ZooKeeper's own client has for them. */

const names: Readonly<Record<string, string>> = {
  'zookeeper.ssl.client.enable': 'zookeeper.client.secure',
  'zookeeper.ssl.keystore.location': 'zookeeper.ssl.keyStore.location',
  'zookeeper.ssl.keystore.password': 'zookeeper.ssl.keyStore.password',
  'zookeeper.ssl.truststore.location': 'zookeeper.ssl.trustStore.location',
  'zookeeper.ssl.truststore.password': 'zookeeper.ssl.trustStore.password',
  'zookeeper.ssl.protocol': 'zookeeper.ssl.protocol',
  'zookeeper.ssl.enabled.protocols': 'zookeeper.ssl.enabledProtocols',
  'zookeeper.ssl.cipher.suites': 'zookeeper.ssl.ciphersuites',
  'zookeeper.ssl.crl.enable': 'zookeeper.ssl.crl',
  'zookeeper.ssl.ocsp.enable': 'zookeeper.ssl.ocsp',
}
const nameCheck = 'zookeeper.ssl.endpoint.identification.algorithm'

/** `textOf` returns the text of a setting, or undefined if it is not set. */
export function zooKeeperPropertiesFrom(textOf: (key: string) => string | undefined): Map<string, string> {
  const properties = new Map<string, string>()
  for (const [key, name] of Object.entries(names)) {
    const text = textOf(key)
    if (text !== undefined) properties.set(name, text.trim())
  }
  const algorithm = textOf(nameCheck)
  if (algorithm !== undefined) properties.set('zookeeper.ssl.hostnameVerification', String(algorithm.trim().toUpperCase() === 'HTTPS'))
  return properties
}
