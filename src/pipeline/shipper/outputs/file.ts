import { Retries, troubleLog } from '../../../host/retries.ts'
import { EventEncoder } from '../event.ts'
import { formatString } from '../format-string.ts'
import { codecFaultOf, codecOf } from './codec.ts'
import type { OutputFactory } from './output.ts'

/** A name from an event's fields must not lead out of the folder, nor fail at every attempt. */
const isFileName = (name: string): boolean => !/^\.{0,2}$|[/\0]/.test(name) && Buffer.byteLength(name) <= 250

/** Appends events to a file, and starts a new one when it is full: `filebeat`, `filebeat.1` (the previous one), `filebeat.2` … */
export const file: OutputFactory = (settings, { host, metadata, counts }) => {
  const { disk } = host
  const folder = settings.text('path') ?? settings.fail('path', null, 'a folder')
  const nameText = settings.text('filename', 'filebeat')
  const name = formatString(nameText)
  const sizeMax = settings.size('rotate_every_kb', 10 * 1024) * 1024
  const filesMax = settings.number('number_of_files', 7)
  const encode = codecOf(settings, new EventEncoder(metadata))
  settings.accept('permissions', 'rotate_on_startup', 'queue')
  const append = async (path: string, bytes: Buffer): Promise<void> => {
    await disk.makeDirectory(folder)
    const facts = await disk.facts(path)
    if ((facts?.size ?? 0) >= sizeMax)
      for (let number = filesMax - 1; number > 0; number--) {
        const from = number === 1 ? path : `${path}.${number - 1}`
        if (await disk.facts(from)) await disk.rename(from, `${path}.${number}`)
      }
    const file = await disk.open(path, 'create')
    const size = await file.size()
    try {
      await file.write([bytes], size)
      // The position in the log file is saved next. A device such as /dev/null cannot be flushed.
      if (facts?.kind === 'other') return
      await file.sync()
      if (size === 0) await disk.syncDirectory(folder)
    } catch (error) {
      // After a partial write, all bytes are written again.
      await file.truncate(size).catch(() => {})
      throw error
    } finally {
      await file.close()
    }
  }
  const retries = new Retries(host.timers, troubleLog(host, 'events could not be written to a file; trying again', { folder }))
  /** One write at a time, because each begins at the end of the previous one. */
  let writing = Promise.resolve()
  return {
    faultOf: codecFaultOf(settings),
    write(events, span) {
      const texts = new Map<string, string[]>()
      for (const event of events) {
        const chosen = name(event) ?? 'filebeat'
        if (chosen !== nameText && !isFileName(chosen)) {
          counts.drop(event, span, `output.file.filename gives ${JSON.stringify(chosen.slice(0, 300))}, which is no name of a file`)
          continue
        }
        const path = `${folder}/${chosen}`
        const lines = texts.get(path)
        if (lines) lines.push(encode(event), '\n')
        else texts.set(path, [encode(event), '\n'])
      }
      writing = writing.then(async () => {
        for (const [path, lines] of texts) {
          const bytes = Buffer.from(lines.join(''))
          await retries.until(() => append(path, bytes))
        }
      })
      return writing
    },
    async close() {
      retries.close()
      await writing.catch(() => {})
    },
  }
}
