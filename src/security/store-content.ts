/** What is in a key store of any format. */

/** A store that cannot be read, or does not have what is needed. The caller names the file. */
export class StoreError extends Error {
  override readonly name = 'StoreError'
}
export interface StoreContent {
  /** Each function decrypts one key, to PKCS#8 in DER. A trust store is read without them. */
  readonly keys: readonly ((password: string) => Buffer)[]
  readonly certificates: readonly StoredCertificate[]
}
export interface StoredCertificate {
  readonly der: Buffer
  /** `trusted`: imported as an entry of its own. `own`: the certificate of a key. `signer`: further up in the chain of a key. */
  readonly role: 'trusted' | 'own' | 'signer'
}
