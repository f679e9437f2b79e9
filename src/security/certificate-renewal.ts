/** A certificate whose file was replaced is used without a restart. */
import type { Host, Timer } from '../host/host.ts'

const everyMs = 1_000

/** Calls `renew` after each change of the files. If it throws, the previous certificate stays in use until the next change. */
export async function followCertificates(
  { disk, timers, logger }: Pick<Host, 'disk' | 'timers' | 'logger'>,
  { of, files }: { readonly of: string; readonly files: readonly string[] },
  renew: () => void,
): Promise<Timer> {
  const state = async (): Promise<string> => {
    const facts = await Promise.all(files.map((file) => disk.facts(file).catch(() => undefined)))
    return facts.map((found) => `${found?.id} ${found?.modifiedMs} ${found?.size}`).join()
  }
  let known = await state()
  const look = async (): Promise<void> => {
    const now = await state()
    if (known !== now)
      try {
        renew()
        logger.info(`new connections of ${of} use the changed certificates`, { files })
      } catch (cause) {
        logger.error('changed certificates cannot be used; the previous ones stay in force', { cause })
      }
    known = now
  }
  return timers.every(everyMs, () => void look())
}
