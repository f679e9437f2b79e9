/**
 * The files that a reconfig writes, beside `zoo.cfg`:
 *
 *   zoo.cfg                    static settings, and `dynamicConfigFile=` the file below
 *   zoo.cfg.dynamic.<version>  the configuration in force; its version is the zxid of its transaction, in hexadecimal
 *   zoo.cfg.dynamic.next       a proposed configuration that is not known to be committed
 *   zoo.cfg.bak                the original zoo.cfg, with the server lines
 */
import { resolve } from 'node:path'
import type { Disk } from '../../host/host.ts'
import { parseProperties } from '../../text/properties.ts'
import { decodeText } from '../../text/text-file.ts'
import type { ConfigKeeper } from '../zab/configurations.ts'
import { isWildcard } from '../zab/election-handshake.ts'
import { formatDynamicFile, parseQuorumConfig, QuorumConfigError, type QuorumConfig, type QuorumServer } from '../zab/quorum-config.ts'
import { ConfigError } from './config-error.ts'

const durable = { durable: true, temporarySuffix: '.tmp' } as const

export class ConfigFiles implements ConfigKeeper {
  readonly #disk: Disk
  readonly #file: string
  readonly #serverId: number

  /** `file`: zoo.cfg. */
  constructor(disk: Disk, file: string, serverId: number) {
    this.#disk = disk
    this.#file = file
    this.#serverId = serverId
  }

  get #next(): string {
    return `${this.#file}.dynamic.next`
  }
  /** Copies zoo.cfg before it is rewritten for the first time. */
  async backUp(): Promise<void> {
    // It may have passwords.
    const mode = (await this.#disk.facts(this.#file))?.permissions
    await this.#disk.replaceFile(`${this.#file}.bak`, await this.#disk.readFile(this.#file), {
      ...durable,
      ...(mode !== undefined && { mode }),
    })
  }
  /** Reads the configuration that was proposed when the server stopped. Rejects with ConfigError if the file is invalid. */
  async readSeen(): Promise<QuorumConfig | undefined> {
    if (!(await this.#disk.facts(this.#next))) return undefined
    try {
      return parseQuorumConfig((await this.#disk.readFile(this.#next)).toString('utf8'))
    } catch (error) {
      if (!(error instanceof QuorumConfigError)) throw error
      throw new ConfigError(
        `${this.#next}: ${error.message}. It holds a proposed configuration of the ensemble; restore it, or remove it if the ` +
          'reconfiguration has ended',
        { cause: error },
      )
    }
  }

  async writeSeen(config: QuorumConfig): Promise<void> {
    await this.#disk.replaceFile(this.#next, formatDynamicFile(config, true), durable)
  }
  async removeSeen(): Promise<void> {
    if (await this.#disk.facts(this.#next)) await this.#disk.remove(this.#next)
  }
  #dynamicFileOf({ version }: QuorumConfig): string {
    return resolve(`${this.#file}.dynamic.${version.toString(16)}`)
  }
  async write(config: QuorumConfig): Promise<void> {
    await this.#disk.replaceFile(this.#dynamicFileOf(config), formatDynamicFile(config), durable)
  }
  async use(config: QuorumConfig, previous: QuorumConfig): Promise<void> {
    const text = decodeText(await this.#disk.readFile(this.#file), { otherwise: 'latin1' })
    const isClientPortDynamic = config.servers.get(this.#serverId)?.client !== undefined
    const lines = staticLines(text, this.#dynamicFileOf(config), isClientPortDynamic)
    await this.#disk.replaceFile(
      this.#file,
      isClientPortDynamic ? lines : lines + clientLines(text, previous.servers.get(this.#serverId)),
      durable,
    )
  }
}

/** If the new server line has no client address, clients keep the address of the previous line, which must then be written to zoo.cfg. */
function clientLines(text: string, previous: QuorumServer | undefined): string {
  const client = previous?.client
  if (!client || parseProperties(text).some(({ key }) => key === 'clientPort')) return ''
  return `clientPort=${client.port}\n${isWildcard(client.host) ? '' : `clientPortAddress=${client.host}\n`}`
}
/** The lines of zoo.cfg without those that move to the dynamic file. */
function staticLines(text: string, dynamicFile: string, isClientPortDynamic: boolean): string {
  const isMoved = (key: string): boolean =>
    /^(server\.|group|weight|dynamicConfigFile|peerType)/.test(key) ||
    (isClientPortDynamic && key.startsWith('clientPort') && !key.startsWith('clientPortListen'))
  const values = new Map<string, string>()
  for (const { key, value } of parseProperties(text)) if (!isMoved(key)) values.set(key, value.trim())
  values.set('dynamicConfigFile', dynamicFile)
  return [...values].map(([key, value]) => `${key}=${value.replaceAll('\\', '\\\\')}\n`).join('')
}
