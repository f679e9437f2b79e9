/** TLS connections on Node. */
import { X509Certificate } from 'node:crypto'
import { createServer as createPlainServer, isIP, type Server as PlainServer, type Socket } from 'node:net'
import {
  checkServerIdentity,
  connect,
  createServer,
  type PeerCertificate,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
} from 'node:tls'
import { isForHost } from './certificate-names.ts'
import type { ListenerTls, TlsOptions } from './host.ts'
import { nameOf } from './node-names.ts'
import { alertRefusedClients, alerts } from './tls-alerts.ts'
import { asAnchors, certificatesInPem, isTrustedDespite } from './trust.ts'

/** A client that has not finished its handshake after this time is disconnected. */
const handshakeMsMax = 30_000
/** The first byte of a TLS connection: a record of type handshake. */
const handshakeRecord = 22
/** Time for a refused client to read the alert. What it sends meanwhile is dropped. */
const refusedMsMax = 100

const contextOf = ({ key, chain, trusted, minVersion, maxVersion, ciphers }: TlsOptions): SecureContextOptions => ({
  key,
  cert: chain,
  ca: trusted?.map(asAnchors),
  minVersion,
  maxVersion,
  ciphers,
})

/** `dropUnfinished` ends the connections whose handshake has not finished. Otherwise the server would wait for them when it closes. */
export function secureServer(
  { options, refused, delayMs = 0 }: ListenerTls,
  accept: (socket: Socket) => void,
): { server: Server; renew: (options: TlsOptions) => void; dropUnfinished: () => void } {
  const { clientCertificate } = options
  let trusted = certificatesInPem(options.trusted ?? [])
  const server = createServer({
    ...contextOf(options),
    requestCert: clientCertificate !== 'none',
    // `refusalOf` decides, and says why.
    rejectUnauthorized: false,
    handshakeTimeout: handshakeMsMax,
  })
  if (delayMs > 0) beginLater(server, delayMs)
  const unfinished = new Map<string, Socket>()
  server.on('connection', (socket: Socket) => {
    const address = addressOf(socket)
    unfinished.set(address, socket)
    // The client may be gone when the alert is written.
    socket.on('error', () => {})
    socket.once('close', () => unfinished.delete(address))
  })
  if (clientCertificate !== 'none')
    alertRefusedClients(server, {
      alertFor(socket) {
        const error = verifyErrorOf(socket)?.code
        if (!error || refusalOf(socket, error, clientCertificate, trusted) === undefined) return undefined
        return hasCertificate(socket) ? alerts.certificateUnknown : alerts.badCertificate
      },
      send: (socket, record) => unfinished.get(addressOf(socket))?.write(record),
    })
  server.on('secureConnection', (socket) => {
    destroyAfterError(socket)
    const because = refusalOf(socket, socket.authorized ? undefined : String(socket.authorizationError), clientCertificate, trusted)
    if (because === undefined) {
      unfinished.delete(addressOf(socket))
      return accept(socket)
    }
    refused(addressOf(socket), new Error(because))
    socket.resume()
    const timer = setTimeout(() => socket.destroy(), refusedMsMax)
    socket.once('close', () => clearTimeout(timer))
  })
  server.on('tlsClientError', (error, socket) => {
    // A closed socket has no address. The plain one below it remembers the address that it was asked for.
    refused(addressOf((socket as { _parent?: Socket })._parent ?? socket), error)
    socket.destroy()
  })
  return {
    server,
    renew(next) {
      server.setSecureContext(contextOf(next))
      trusted = certificatesInPem(next.trusted ?? [])
    },
    dropUnfinished() {
      for (const socket of unfinished.values()) socket.destroy()
    },
  }
}
function beginLater(server: Server, delayMs: number): void {
  const [begin] = server.listeners('connection') as ((socket: Socket) => void)[]
  server.removeAllListeners('connection')
  server.on('connection', (socket: Socket) => {
    setTimeout(() => {
      if (!socket.destroyed) begin.call(server, socket)
    }, delayMs)
  })
}
/** After an alert Node reports an error, but it keeps the socket open for writes that can never end. */
function destroyAfterError(socket: Socket): void {
  socket.on('error', () => socket.destroy())
}
/** What OpenSSL says of the certificate, also before the handshake has ended. If this version of Node does not tell, there is no alert. */
function verifyErrorOf(socket: TLSSocket): NodeJS.ErrnoException | undefined {
  const { _handle: handle } = socket as unknown as { _handle?: { verifyError?: () => NodeJS.ErrnoException | null } }
  return handle?.verifyError?.() ?? undefined
}
/** Why a client may not connect, or undefined. `error` is what OpenSSL says of its certificate. */
function refusalOf(
  socket: TLSSocket,
  error: string | undefined,
  wanted: TlsOptions['clientCertificate'],
  trusted: readonly X509Certificate[],
): string | undefined {
  if (wanted === 'none') return undefined
  if (!hasCertificate(socket)) return wanted === 'required' ? 'the client has shown no certificate' : undefined
  if (error === undefined || isTrustedDespite(error, peerOf(socket), 'client', trusted)) return undefined
  return `the client's certificate is not trusted: ${error}`
}
/**
 * A server that hands a connection to `secure` if it begins like TLS, and else to `accept`. `dropUndecided` ends those that have sent
 * nothing yet.
 */
export function undecidedServer(secure: Server, accept: (socket: Socket) => void): { server: PlainServer; dropUndecided: () => void } {
  const undecided = new Set<Socket>()
  const server = createPlainServer((socket) => {
    undecided.add(socket)
    socket.on('error', () => {})
    const timer = setTimeout(() => socket.destroy(), handshakeMsMax)
    socket.once('close', () => {
      clearTimeout(timer)
      undecided.delete(socket)
    })
    socket.once('readable', () => {
      clearTimeout(timer)
      undecided.delete(socket)
      const first = socket.read() as Buffer | null
      if (!first) return void socket.destroy()
      socket.unshift(first)
      if (first[0] === handshakeRecord) secure.emit('connection', socket)
      else accept(socket)
    })
  })
  return {
    server,
    dropUndecided() {
      for (const socket of undecided) socket.destroy()
    },
  }
}
const hasCertificate = (socket: TLSSocket): boolean => Object.keys(socket.getPeerCertificate() ?? {}).length > 0
const peerOf = (socket: TLSSocket): X509Certificate => new X509Certificate(socket.getPeerCertificate().raw)
const addressOf = ({ remoteAddress = '', remotePort = 0 }: Socket): string => `${remoteAddress}:${remotePort}`

/** Resolves when the server's certificate has been accepted. `more`: further options of Node's socket. */
export function connectSecurely(
  { host, port, timeoutMs, ...more }: { host: string; port: number; timeoutMs: number },
  tls: TlsOptions,
): Promise<Socket> {
  return new Promise((done, failed) => {
    const socket = connect({
      ...more,
      ...contextOf(tls),
      host,
      port,
      // An address is no server name (RFC 6066).
      ...(isIP(host) === 0 && { servername: host }),
      // `checkServer` decides, before anything is written.
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    })
    const refuse = (error: Error): void => {
      clearTimeout(timer)
      socket.destroy()
      failed(error)
    }
    const timer = setTimeout(() => {
      refuse(Object.assign(new Error(`${host}:${port} did not finish the TLS handshake within ${timeoutMs} ms`), { code: 'ETIMEDOUT' }))
    }, timeoutMs)
    socket.on('error', refuse)
    socket.once('secureConnect', () => {
      checkServer(socket, host, tls).then(() => {
        clearTimeout(timer)
        done(socket)
      }, refuse)
    })
  })
}
/** Rejects with Node's error for a certificate that is not trusted, or is for another host. */
async function checkServer(socket: TLSSocket, host: string, tls: TlsOptions): Promise<void> {
  if (tls.verifies === false) return
  if (!socket.authorized) {
    const code = String(socket.authorizationError)
    if (!hasCertificate(socket) || !isTrustedDespite(code, peerOf(socket), 'server', certificatesInPem(tls.trusted ?? [])))
      throw verifyErrorOf(socket) ?? Object.assign(new Error(code), { code })
  }
  const shown = socket.getPeerCertificate()
  const error = tls.checksName ? nameErrorOf(host, shown) : undefined
  if (!error) return
  const alias = tls.acceptsAliases ? (isIP(host) === 0 ? socket.remoteAddress : await nameOf(host)) : undefined
  if (alias === undefined || nameErrorOf(alias, shown)) throw error
}
export const nameErrorOf = (host: string, shown: PeerCertificate): Error | undefined =>
  isForHost(new X509Certificate(shown.raw), host) ? undefined : checkServerIdentity(host, shown)
