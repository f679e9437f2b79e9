/** TLS connections on Node. */
import { createServer as createPlainServer, isIP, type Server as PlainServer, type Socket } from 'node:net'
import { connect, createServer, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls'
import type { ListenerTls, TlsOptions } from './host.ts'
import { isSignedByNamesake } from './namesakes.ts'
import { alertRefusedClients, alerts } from './tls-alerts.ts'

/** A client that has not finished its handshake after this time is disconnected. */
const handshakeMsMax = 30_000
/** The first byte of a TLS connection: a record of type handshake. */
const handshakeRecord = 22
/** Time for a refused client to read the alert. What it sends meanwhile is dropped. */
const refusedMsMax = 100

const contextOf = ({ key, chain, trusted, minVersion, maxVersion, ciphers }: TlsOptions): SecureContextOptions => ({
  key,
  cert: chain,
  ca: trusted && [...trusted],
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
  let trusted = options.trusted ?? []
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
        const error = earlyErrorOf(socket)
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
      trusted = next.trusted ?? []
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
/** What OpenSSL says of the certificate before the handshake has ended. If this version of Node does not tell, there is no alert. */
function earlyErrorOf(socket: TLSSocket): string | undefined {
  const { _handle: handle } = socket as unknown as { _handle?: { verifyError?: () => { code?: string } | null } }
  return handle?.verifyError?.()?.code
}
/** Why a client may not connect, or undefined. `error` is what OpenSSL says of its certificate. */
function refusalOf(
  socket: TLSSocket,
  error: string | undefined,
  wanted: TlsOptions['clientCertificate'],
  trusted: readonly string[],
): string | undefined {
  if (wanted === 'none') return undefined
  if (!hasCertificate(socket)) return wanted === 'required' ? 'the client has shown no certificate' : undefined
  if (error === undefined || isSignedByNamesake(socket, error, trusted)) return undefined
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
      ...(!tls.checksName && { checkServerIdentity: () => undefined }),
      ...(tls.verifies === false && { rejectUnauthorized: false }),
    })
    const timer = setTimeout(() => {
      socket.destroy()
      failed(Object.assign(new Error(`${host}:${port} did not finish the TLS handshake within ${timeoutMs} ms`), { code: 'ETIMEDOUT' }))
    }, timeoutMs)
    const refuse = (error: Error): void => {
      clearTimeout(timer)
      failed(error)
    }
    socket.once('error', refuse)
    socket.once('secureConnect', () => {
      clearTimeout(timer)
      socket.off('error', refuse)
      destroyAfterError(socket)
      done(socket)
    })
  })
}
