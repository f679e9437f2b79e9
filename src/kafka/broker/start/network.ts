/** Binds the listeners, with their logins and quotas. They serve requests only at the end of the start. */
import type { Host } from '../../../host/host.ts'
import { readLoginFile, type LoginFile } from '../../client/login-settings.ts'
import { endpointsOf } from '../../config/endpoints.ts'
import { BrokerLogins } from '../../security/broker-logins.ts'
import { ClientQuotas } from '../../security/client-quotas.ts'
import { ConnectionQuotas } from '../../security/connection-quotas.ts'
import { DelegationTokens, tokenSecretIn } from '../../security/delegation-tokens.ts'
import { ScramCredentials } from '../../security/scram-credentials.ts'
import { Listeners } from '../listeners.ts'
import { OwnEndpoints } from '../own-endpoints.ts'
import type { Start } from './start.ts'

/** Bytes of large requests that the broker holds at once: two requests of the largest size, but never less than this. */
const requestMemoryMin = 256 * 1024 * 1024

export type Network = Awaited<ReturnType<typeof openNetwork>>

export async function openNetwork({ host, settings, values, stores, undo }: Start, loginFile: string | undefined) {
  const credentials = new ScramCredentials(stores.configs, host.logger)
  const secret = tokenSecretIn(values)
  const tokens = secret === undefined ? undefined : new DelegationTokens(host, stores.tokens, { secret, settings: values })
  const loginsEnd = new AbortController()
  undo(() => loginsEnd.abort())
  const logins = new BrokerLogins(host, {
    stopped: loginsEnd.signal,
    settings,
    credentials,
    tokens,
    file: await loginFileAt(host, loginFile),
  })
  const { interBroker, controlPlane = interBroker } = endpointsOf(values)
  const security = logins.amongBrokers(interBroker)
  const control = { listener: controlPlane, security: logins.amongBrokers(controlPlane) }
  const quotaWindow = { windowCount: values['quota.window.num'], windowMs: values['quota.window.size.seconds'] * 1_000 }
  const quotas = new ClientQuotas({
    ...host,
    bytes: quotaWindow,
    mutations: { windowCount: values['controller.quota.window.num'], windowMs: values['controller.quota.window.size.seconds'] * 1_000 },
  })
  const connectionQuotas = new ConnectionQuotas({
    ...host,
    settings,
    interBrokerListener: () => endpointsOf(settings.values).interBroker,
    window: quotaWindow,
  })
  const listeners = new Listeners({
    host,
    logins,
    quotas: connectionQuotas,
    frameSizeMax: values['socket.request.max.bytes'],
    idleMsMax: values['connections.max.idle.ms'],
    backlog: values['socket.listen.backlog.size'],
    memoryMax: Math.max(2 * values['socket.request.max.bytes'], requestMemoryMin),
  })
  const endpoints = new OwnEndpoints(host, { settings, listeners })
  undo(() => endpoints.stop().then(() => listeners.stop(0)))
  await endpoints.open()
  return { credentials, tokens, logins, loginsEnd, security, control, quotas, connectionQuotas, listeners, endpoints }
}

export async function loginFileAt({ disk }: Host, path: string | undefined): Promise<LoginFile | undefined> {
  if (path === undefined) return undefined
  const bytes = await disk.readFile(path).catch((cause: Error) => {
    throw new Error(`the JAAS file ${path} (java.security.auth.login.config) cannot be read: ${cause.message}`, { cause })
  })
  return readLoginFile(path, bytes.toString())
}
