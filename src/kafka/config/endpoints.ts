/** Reads listeners: `NAME://HOST:PORT`, comma separated. */

export interface Endpoint {
  /** In upper case. */
  listener: string
  /** '' if missing. That stands for all interfaces in a listener, and for this machine's name in an advertised address. */
  host: string
  port: number
}

/** The endpoints of a list, or the error. */
export function parseEndpoints(value: string): Endpoint[] | { reason: string } {
  const endpoints: Endpoint[] = []
  const items = value.split(',').map((part) => part.trim())
  for (const item of items) {
    // Apache's broker also accepts a comma at the end.
    if (item === '' && items.some((other) => other !== '')) continue
    const match = /^([^:/]+):\/\/(?:\[([0-9a-zA-Z\-%._:]*)\]|([0-9a-zA-Z\-%._]*)):([0-9]+)$/.exec(item)
    if (!match) return { reason: `'${item}' does not have the form NAME://HOST:PORT` }
    const port = Number(match[4])
    if (port > 65535) return { reason: `'${item}' has a port above 65535` }
    endpoints.push({ listener: match[1].toUpperCase(), host: match[2] ?? match[3], port })
  }
  return endpoints
}

/** The security protocol of each listener name, or the error. */
export function parseProtocolMap(value: string): Map<string, SecurityProtocol> | { reason: string } {
  const map = new Map<string, SecurityProtocol>()
  for (const item of value.split(',').map((part) => part.trim())) {
    if (item === '') continue
    const [listener, protocol, ...more] = item.split(':').map((part) => part.trim())
    if (!listener || !protocol || more.length > 0) return { reason: `'${item}' does not have the form NAME:PROTOCOL` }
    if (!['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'].includes(protocol.toUpperCase()))
      return { reason: `'${protocol}' is not a security protocol (PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL)` }
    if (map.has(listener.toUpperCase())) return { reason: `it contains the listener ${listener} twice` }
    map.set(listener.toUpperCase(), protocol.toUpperCase() as SecurityProtocol)
  }
  return map
}

export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL'

/** The security protocol of a listener. Only for an accepted configuration. */
export function protocolOf(config: { readonly 'listener.security.protocol.map': string }, listener: string): SecurityProtocol {
  const map = parseProtocolMap(config['listener.security.protocol.map'])
  const protocol = 'reason' in map ? undefined : map.get(listener)
  if (protocol === undefined) throw new Error(`listener.security.protocol.map has no security protocol for the listener ${listener}`)
  return protocol
}

/** The result of `listeners`, `advertised.listeners` and related keys. Only for an accepted configuration. */
export interface Endpoints {
  listeners: readonly Endpoint[]
  /** Undefined without `advertised.listeners`. A client then gets the address that it has connected to. */
  advertised: readonly Endpoint[] | undefined
  /** The listener that brokers use among themselves. */
  interBroker: string
  /** The listener for connections from and to the controller. Undefined if that is the brokers' listener. */
  controlPlane: string | undefined
}

export function endpointsOf(config: {
  readonly 'listeners': string
  readonly 'advertised.listeners': string | null
  readonly 'inter.broker.listener.name': string | null
  readonly 'security.inter.broker.protocol': string
  readonly 'control.plane.listener.name': string | null
}): Endpoints {
  const read = (value: string): Endpoint[] => {
    const endpoints = parseEndpoints(value)
    if ('reason' in endpoints) throw new Error(endpoints.reason)
    return endpoints
  }
  const advertised = config['advertised.listeners']
  return {
    listeners: read(config.listeners),
    advertised: advertised === null || advertised === '' ? undefined : read(advertised),
    interBroker: (config['inter.broker.listener.name'] ?? config['security.inter.broker.protocol']).toUpperCase(),
    controlPlane: config['control.plane.listener.name']?.toUpperCase() || undefined,
  }
}
