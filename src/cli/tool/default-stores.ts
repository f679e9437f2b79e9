/**
 * The stores in the JVM's flags. Java trusts `javax.net.ssl.trustStore` wherever the settings name no trust store. It shows the key in
 * `javax.net.ssl.keyStore` to web services only: Kafka's and ZooKeeper's connections never use it.
 */
import type { Host } from '../../host/host.ts'
import { readIdentity, readTrusted } from '../../security/key-store.ts'
import { propertiesOfFlags } from '../../program/jvm-variables.ts'
import { UsageError } from '../../program/usage-error.ts'

/** `flags`: the texts of the variables with flags. A store is read when it is first needed, because it may be meant for JMX. */
export function withDefaultStores(host: Host, flags: readonly (string | undefined)[]): Host {
  const properties = propertiesOfFlags(flags)
  const storeOf = <T>(key: string, read: (bytes: Buffer, passwords: { password: string | null }) => T): (() => T) | undefined => {
    const path = properties.get(key)
    if (!path || path === 'NONE') return undefined
    let content: T | undefined
    return () => {
      try {
        return (content ??= read(host.disk.readFileSync(path), { password: properties.get(`${key}Password`) || null }))
      } catch (cause) {
        throw new UsageError(`-D${key}=${path} cannot be used: ${(cause as Error).message}`, { cause })
      }
    }
  }
  const [trusted, own] = [storeOf('javax.net.ssl.trustStore', readTrusted), storeOf('javax.net.ssl.keyStore', readIdentity)]
  if (!trusted && !own) return host
  const { network, http } = host
  return {
    ...host,
    network: {
      ...network,
      trustedByDefault: trusted,
      connect: async ({ tls, ...to }) => network.connect({ ...to, tls: tls && { ...tls, trusted: tls.trusted ?? trusted?.() } }),
    },
    http: {
      close: () => http.close(),
      async ask(request) {
        if (!/^https:/i.test(request.url)) return http.ask(request)
        const identity = request.tls ? undefined : own?.()
        const tls = request.tls ?? { key: identity?.key, certificate: identity?.chain }
        return http.ask({ ...request, tls: { ...tls, authorities: tls.authorities ?? trusted?.().join('') } })
      },
    },
  }
}
