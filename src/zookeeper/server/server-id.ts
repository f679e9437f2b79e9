/** The file `myid` in the data folder: which of the server lines belongs to this server. */
import { join } from 'node:path'
import type { Disk } from '../../host/host.ts'
import { decodeText, linesOfText, TextError } from '../../text/text-file.ts'
import type { QuorumConfig } from '../zab/quorum-config.ts'
import { ConfigError } from './config-error.ts'

/**
 * Returns what `myid` says: its first line with content, without a comment behind it and without the quotes that `echo "1" > myid` leaves
 * on Windows. Throws a TextError if the file is no text.
 */
export function serverIdText(bytes: Uint8Array): string {
  for (const line of linesOfText(decodeText(bytes, { otherwise: 'latin1' }))) {
    const text = line
      .replace(/#.*/, '')
      .trim()
      .replace(/^(["'])(.*)\1$/, '$2')
      .replace(/^\+(?=\d)/, '')
      .trim()
    if (text !== '') return text
  }
  return ''
}

/** Reads this server's id from `myid`. With TTL znodes it must be below 255, because session ids that begin with 255 would mean a TTL. */
export async function readServerId(disk: Disk, dataDir: string, quorum: QuorumConfig, extendedTypes: boolean): Promise<number> {
  const path = join(dataDir, 'myid')
  const members = [...quorum.servers.values()].map(({ id, addresses }) => `${id} (${addresses[0].host})`).join(', ')
  const advice = `Write the number of this server's line into it: one of ${members}`
  if (!(await disk.facts(path)))
    throw new ConfigError(`${path} is missing, so this server does not know which of the server lines is its own. ${advice}`)
  const text = textOf(path, await disk.readFile(path), advice)
  if (!/^\d{1,15}$/.test(text))
    throw new ConfigError(
      text === '' ? `${path} is empty. ${advice}` : `${path} holds ${JSON.stringify(text.slice(0, 40))}, which is not a number. ${advice}`,
    )
  if (extendedTypes && Number(text) > 254)
    throw new ConfigError(
      `${path} holds ${text}, and extendedTypesEnabled=true needs a number from 0 to 254. Give this server another number, here and ` +
        'in the server lines',
    )
  if (!quorum.servers.has(Number(text)))
    throw new ConfigError(
      `${path} holds ${text}, but there is no line server.${text}. ${advice}; a server that was removed from its ensemble, or is to ` +
        'be added, starts with a line of its own',
    )
  return Number(text)
}
function textOf(path: string, bytes: Uint8Array, advice: string): string {
  try {
    return serverIdText(bytes)
  } catch (error) {
    if (error instanceof TextError) throw new ConfigError(`${path} ${error.message}. ${advice}`, { cause: error })
    throw error
  }
}
