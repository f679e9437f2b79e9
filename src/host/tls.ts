/** What TLS needs, whatever protocol it carries. */

/** TLS of a listener or of a connection to one. */
export interface TlsOptions {
  /** The own private key and the chain of certificates, in PEM. */
  readonly key: string | undefined
  readonly chain: string | undefined
  /** Certificates in PEM. The other side's must be one of them, or come from one. Default: the well-known authorities. */
  readonly trusted: readonly string[] | undefined
  readonly minVersion: 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3'
  readonly maxVersion: 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3'
  /** OpenSSL's names, separated by colons. */
  readonly ciphers?: string
  /** For a listener: whether clients show a certificate. A certificate that is not trusted is refused in any case. */
  readonly clientCertificate: 'none' | 'requested' | 'required'
  /** For a client: whether the server's certificate must be for the name that it connects to. */
  readonly checksName: boolean
  /** For a client: the certificate may also be for the address of that name, or for the name of an address. ZooKeeper checks so. */
  readonly acceptsAliases?: boolean
  /** For a client: false accepts any certificate. */
  readonly verifies?: boolean
}
/** A listener's TLS, which can change for later connections. */
export interface ListenerTls {
  readonly options: TlsOptions
  /** Clients may also connect in clear text. They have to speak first, so that their first byte tells. */
  readonly isOptional?: boolean
  /** Time between a connection and its handshake. Default: 0. */
  readonly delayMs?: number
  /** Called for each connection whose TLS handshake fails. */
  readonly refused: (from: string, error: Error) => void
}
