/** The passwords among the dynamic settings of a broker. They are stored encrypted with the broker's secret. */
import type { Logger, Random } from '../../host/host.ts'
import { decodePassword, encodePassword, PasswordEncoderError } from '../../security/password-encoder.ts'
import type { BrokerConfig } from '../config/broker-configs.ts'
import { isPassword } from '../config/broker-settings.ts'
import { MigrationError, UnreadableError, unreadable } from '../metadata/store-errors.ts'
import type { ConfigStore } from '../metadata/config-store.ts'

type Entries = Readonly<Record<string, string>>
type Encoding = Pick<
  BrokerConfig,
  | 'password.encoder.secret'
  | 'password.encoder.old.secret'
  | 'password.encoder.keyfactory.algorithm'
  | 'password.encoder.cipher.algorithm'
  | 'password.encoder.key.length'
  | 'password.encoder.iterations'
>

export class StoredPasswords {
  readonly #random: Random
  readonly #encoding: Encoding
  constructor(random: Random, encoding: Encoding) {
    this.#random = random
    this.#encoding = encoding
  }

  /** The entries with readable passwords. Those that cannot be decrypted are left out, and named with the reason. */
  async read(stored: Entries): Promise<{ entries: Entries; unreadable: readonly string[] }> {
    const entries: Record<string, string> = {}
    const reasons: string[] = []
    for (const [key, text] of Object.entries(stored))
      try {
        entries[key] = isPassword(key) ? await this.#decoded(text) : text
      } catch (error) {
        if (!(error instanceof PasswordEncoderError)) throw error
        reasons.push(`${key} cannot be decrypted: ${error.message}`)
      }
    return { entries, unreadable: reasons }
  }
  /** The entries as they are stored. Throws a PasswordEncoderError without a secret. */
  async encrypted(entries: Entries): Promise<Record<string, string>> {
    const stored: Record<string, string> = {}
    for (const [key, text] of Object.entries(entries)) stored[key] = isPassword(key) ? await this.#encoded(text) : text
    return stored
  }
  /** Encrypts with the new secret what the old one had encrypted. Also after that the old secret may still be set. */
  async renew(configs: ConfigStore, brokerId: number, log: Logger): Promise<void> {
    const { 'password.encoder.secret': secret, 'password.encoder.old.secret': old } = this.#encoding
    if (secret === null || old === null) return
    const stored = await configs.get('brokers', String(brokerId)).catch(unreadable)
    if (stored instanceof UnreadableError) return
    const renewed: Record<string, string> = {}
    for (const key of Object.keys(stored).filter(isPassword)) {
      const password = await decodePassword(stored[key], old).catch(() => undefined)
      if (password !== undefined) renewed[key] = await this.#encoded(password)
    }
    const keys = Object.keys(renewed)
    if (keys.length === 0) return
    try {
      await configs.rewrite('brokers', String(brokerId), { ...stored, ...renewed })
      log.info('passwords in ZooKeeper are encrypted with the new secret', { keys })
    } catch (error) {
      if (!(error instanceof MigrationError)) throw error
      log.warn('passwords in ZooKeeper keep the old secret: leave password.encoder.old.secret set', { error })
    }
  }

  async #decoded(text: string): Promise<string> {
    const old = this.#encoding['password.encoder.old.secret']
    try {
      return await decodePassword(text, this.#secret())
    } catch (error) {
      if (old === null) throw error
      return decodePassword(text, old)
    }
  }
  #secret(): string {
    const secret = this.#encoding['password.encoder.secret']
    if (secret === null) throw new PasswordEncoderError('Password encoder secret not configured. Set password.encoder.secret and restart')
    return secret
  }
  #encoded(password: string): Promise<string> {
    const encoding = this.#encoding
    return encodePassword(
      password,
      {
        secret: this.#secret(),
        keyFactory: encoding['password.encoder.keyfactory.algorithm'],
        cipher: encoding['password.encoder.cipher.algorithm'],
        keyBits: encoding['password.encoder.key.length'],
        iterations: encoding['password.encoder.iterations'],
      },
      (size) => Buffer.from(this.#random.bytes(size)),
    )
  }
}
