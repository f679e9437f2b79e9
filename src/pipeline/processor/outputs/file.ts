import { gzipSync } from 'node:zlib'
import { dirname, join, normalize } from 'node:path'
import type { DiskFile } from '../../../host/host.ts'
import { Retries, troubleLog } from '../../../host/retries.ts'
import { codecOf } from '../codecs/codec.ts'
import type { Event } from '../event/event.ts'
import { Template } from '../event/template.ts'
import type { OutputFactory } from '../plugin-io.ts'

/** The number of open files. The one that was written least recently is closed first. */
const openMax = 100
/** No further attempt makes such a path valid. */
const wrongNames: readonly unknown[] = ['ENAMETOOLONG', 'EISDIR', 'ENOTDIR', 'EEXIST', 'ERR_INVALID_ARG_VALUE']

interface OpenFile {
  readonly file: DiskFile
  readonly id: string
  /** The position of a failed write. The next write starts there and overwrites partial data. */
  failedAt?: number
}

/** Writes events to files. Their names may contain fields: `/var/log/%{host}/%{+YYYY-MM-dd}.log`. */
export const file: OutputFactory = (settings, io) => {
  const { disk, timers } = io.host
  const pathText = settings.required('path')
  const path = new Template(pathText, io.zones)
  /** The path up to the first folder that depends on the event. */
  const root = path.isPlain ? dirname(pathText) : dirname(pathText.replace(/%\{.*$/s, 'x'))
  if (!path.isPlain && /^[\\/]?$/.test(root)) settings.fail(`path => ${pathText}: its first folder must not contain a field`)
  const failurePath = join(root, settings.text('filename_failure', '_filepath_failures'))
  const codec = codecOf(settings.get('codec'), 'json_lines', settings, io)
  const overwrites = settings.choice('write_behavior', ['append', 'overwrite'], 'append') === 'overwrite'
  const compresses = settings.boolean('gzip', false)
  const recreates = settings.boolean('create_if_deleted', true)
  settings.accept('flush_interval', 'stale_cleanup_interval', 'dir_mode', 'file_mode')
  const open = new Map<string, OpenFile>()
  const retries = new Retries(timers, troubleLog(io.host, 'a file cannot be written; events wait; trying again', { path: pathText }))

  const openAt = async (name: string): Promise<OpenFile> => {
    const known = open.get(name)
    open.delete(name)
    if (known) {
      const facts = await disk.facts(name)
      // The file was rotated or deleted. Create a new one.
      if (facts?.id === known.id || (facts === undefined && !recreates)) {
        open.set(name, known)
        return known
      }
      await known.file.close()
    }
    for (const [oldest, { file: one }] of open) {
      if (open.size < openMax) break
      open.delete(oldest)
      await one.close()
    }
    await disk.makeDirectory(dirname(name))
    const opened = { file: await disk.open(name, 'create'), id: (await disk.facts(name))?.id ?? '' }
    open.set(name, opened)
    return opened
  }
  const writeTo = async (name: string, bytes: Buffer): Promise<void> => {
    const entry = await openAt(name)
    if (overwrites) await entry.file.truncate(0)
    const at = entry.failedAt ?? (await entry.file.size())
    entry.failedAt = at
    await entry.file.write([bytes], at)
    entry.failedAt = undefined
  }
  const write = async (texts: ReadonlyMap<string, readonly string[]>): Promise<void> => {
    for (const [name, pieces] of texts) {
      const text = overwrites ? pieces[pieces.length - 1] : pieces.join('')
      const bytes = compresses ? gzipSync(text) : Buffer.from(text)
      const isWritten = await retries.until(() =>
        writeTo(name, bytes).then(
          () => true,
          (error: NodeJS.ErrnoException) => {
            if (path.isPlain || !wrongNames.includes(error.code)) throw error
            io.logger.warn('the fields of events make no name of a file; writing them to the file for failures', {
              because: error.message.slice(0, 500),
              file: failurePath,
            })
            return false
          },
        ),
      )
      if (!isWritten) await retries.until(() => writeTo(failurePath, bytes))
    }
  }
  const pathFor = (event: Event): string => {
    const name = path.of(event)
    if (path.isPlain || normalize(name).startsWith(join(root, '/'))) return name
    // A field that contains slashes and dots must not lead out of the configured folder.
    io.logger.warn('the fields of an event lead out of the folder; writing it to the file for failures', {
      path: name,
      file: failurePath,
    })
    return failurePath
  }
  let last: Promise<void> = Promise.resolve()
  return {
    write(events) {
      const texts = new Map<string, string[]>()
      for (const event of events) {
        const name = pathFor(event)
        const text = codec.encode(event)
        const known = texts.get(name)
        if (known) known.push(text)
        else texts.set(name, [text])
      }
      return (last = last.catch(() => {}).then(() => write(texts)))
    },
    async close() {
      retries.close()
      await last.catch(() => {})
      for (const { file: one } of open.values()) await one.close()
      open.clear()
    },
    giveUp: () => retries.close(),
  }
}
