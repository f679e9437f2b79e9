import { createHash } from 'node:crypto'
import { basename, isAbsolute, join } from 'node:path'
import { msPer } from '../../../../text/durations.ts'
import { factsOfAll } from '../../../tailing/folders.ts'
import type { FollowedFile } from '../../../tailing/followed-file.ts'
import { Follower } from '../../../tailing/follower.ts'
import { meanwhile } from '../../../tailing/meanwhile.ts'
import { pathMatcher } from '../../../../text/glob.ts'
import { unrotated } from '../../../tailing/rotated-names.ts'
import { codecOf } from '../../codecs/codec.ts'
import type { Fields } from '../../event/event.ts'
import { wantsEcs } from '../../filter.ts'
import type { Deliver } from '../../deliver.ts'
import type { InputFactory } from '../../plugin-io.ts'
import { putMissing } from '../fields.ts'
import { FilePositions } from './positions.ts'
import { WatchedFile, type Reading } from './watched-file.ts'

/** Chunks that are read from one file before the next file is read. */
const turnChunks = 32
const saveEveryMs = 1_000
/** A writer may keep a file open that rotation has taken away. It is read until it has not changed for this long. */
const renamedMs = 300_000
const removedMs = 60_000

/** Reads lines of files: `tail` follows growing files, `read` reads each file once from beginning to end. */
export const file: InputFactory = (settings, io, make) => {
  const { host, logger } = io
  const patterns = settings.list('path')
  if (patterns.length === 0) settings.fail('needs the setting path')
  for (const pattern of patterns)
    if (!isAbsolute(pattern)) settings.fail(`path => ${pattern}: an absolute path is needed, such as /var/log/*.log`)
  const isExcluded = pathMatcher(settings.list('exclude').map((pattern) => basename(pattern)))
  const isRead = settings.choice('mode', ['tail', 'read'], 'tail') === 'read'
  const startsAtEnd = settings.choice('start_position', ['beginning', 'end'], 'end') === 'end' && !isRead
  const delimiter = Buffer.from(settings.text('delimiter', '\n'))
  if (delimiter.length === 0) settings.fail('delimiter must not be empty')
  const statMs = settings.duration('stat_interval', 's', 1_000)
  const discoverEvery = Math.max(1, settings.number('discover_interval', 15))
  const ignoreOlderMs = settings.duration('ignore_older', 's')
  const closeOlderMs = settings.duration('close_older', 's', 3_600_000)
  const saveMs = settings.duration('sincedb_write_interval', 's', saveEveryMs)
  const keepMs = settings.duration('sincedb_clean_after', 'd', 14 * msPer.d)
  const completed = settings.choice('file_completed_action', ['delete', 'log', 'log_and_delete'], 'delete')
  const completedLog = settings.text('file_completed_log_path')
  const openMax = settings.number('max_open_files', 4_095)
  const chunkSize = settings.number('file_chunk_size', 256 * 1024)
  const exits = settings.boolean('exit_after_read', false)
  const byPath = settings.choice('file_sort_by', ['last_modified', 'path'], 'last_modified') === 'path'
  const isDescending = settings.choice('file_sort_direction', ['asc', 'desc'], 'asc') === 'desc'
  const codec = codecOf(settings.get('codec'), 'plain', settings, io)
  const ecs = wantsEcs(settings, io)
  settings.accept('file_chunk_count', 'check_archive_validity')
  if (!isRead && exits) settings.fail('exit_after_read needs mode => read')
  if (isRead && completed !== 'delete' && completedLog === undefined)
    settings.fail(`file_completed_action => ${completed} needs file_completed_log_path`)
  // Logstash's name for the file: in Logstash's data folder, this input continues at Logstash's positions.
  const hash = createHash('md5').update(patterns.join(',')).digest('hex')
  const matches = pathMatcher(patterns)
  const isListed = (path: string): boolean => matches(path) && !isExcluded(basename(path))
  const positions = new FilePositions(
    host,
    settings.text('sincedb_path', join(io.dataDir, 'plugins', 'inputs', 'file', `.sincedb_${hash}`)),
    keepMs,
    (path) => isListed(path) || isListed(unrotated(path)),
  )
  const follower = new Follower({
    host,
    states: positions,
    closing: {
      insideMs: closeOlderMs,
      renamedMs: Math.min(closeOlderMs, renamedMs),
      removedMs: Math.min(closeOlderMs, removedMs),
      openMs: Infinity,
    },
    expectsRotation: !isRead,
    beginsAtEnd: startsAtEnd,
    ignoreOlderMs: ignoreOlderMs ?? Infinity,
    openMax,
    rememberMs: keepMs,
  })

  let isStopped = false
  let wake = (): void => {}
  const watched = new WeakMap<FollowedFile, WatchedFile>()
  /** In read mode: the size of each file when it was completed. */
  const finished = new WeakMap<FollowedFile, number>()
  let paths: readonly string[] = []
  let scans = 0
  let [scannedAt, savedAt] = [-Infinity, host.clock.monotonic()]

  const readingOf = (deliver: Deliver): Reading => {
    const name = host.network.hostName()
    return {
      host,
      hostName: name,
      positions,
      codec,
      delimiter,
      deliver,
      chunkSize,
      isStopped: () => isStopped,
      make: (path: string, fields: Fields) => {
        putMissing(fields, ['@metadata', 'path'], path)
        putMissing(fields, ['@metadata', 'host'], name)
        putMissing(fields, ecs ? ['host', 'name'] : ['host'], name)
        putMissing(fields, ecs ? ['log', 'file', 'path'] : ['path'], path)
        return make(fields)
      },
    }
  }

  const scan = async (): Promise<void> => {
    if (scans++ % discoverEvery === 0) {
      const all = await Promise.all(patterns.map((pattern) => io.glob(pattern)))
      // A path whose file rotation has just taken away stays in the list.
      const followed = [...follower.files].flatMap(({ state, place }) => (place !== 'gone' && matches(state.path) ? [state.path] : []))
      paths = [...new Set([...all.flat(), ...followed])].filter((path) => !isExcluded(basename(path)))
    }
    const found = await factsOfAll(host.disk, paths)
    found.sort((one, other) => (byPath ? (one.path < other.path ? -1 : 1) : one.modifiedMs - other.modifiedMs))
    await follower.scan(isDescending ? found.reverse() : found)
    scannedAt = host.clock.monotonic()
  }
  const saveIfDue = async (): Promise<void> => {
    if (!positions.hasNew && host.clock.monotonic() - savedAt < saveMs) return
    await positions.save()
    savedAt = host.clock.monotonic()
  }
  /** While lines are read or wait for the outputs. */
  const keepUp = async (): Promise<void> => {
    if (host.clock.monotonic() - scannedAt >= statMs) await scan()
    await saveIfDue()
  }

  /** Reads new data. Returns whether there may be more. */
  const visit = async (one: FollowedFile, lines: WatchedFile): Promise<boolean> => {
    if (one.file && one.hasUnread && (await lines.read(turnChunks))) return true
    const quietMs = host.clock.now() - lines.changedMs
    if (isRead) await completeIfRead(one, lines)
    else if (one.place === 'gone') await lines.flush({ isEnd: true })
    else if (quietMs >= (codec.idleMs ?? closeOlderMs) || (one.isFinal && !one.hasUnread)) await lines.flush({ isEnd: false })
    return one.file !== undefined && one.hasUnread
  }
  const completeIfRead = async (one: FollowedFile, lines: WatchedFile): Promise<void> => {
    const { file, diskSize, state } = one
    if (one.hasUnread || one.isOverwritten || one.place === 'missing' || finished.get(one) === diskSize) return
    if (one.isBlank && diskSize !== 0 && (!file || (await file.end()).size > 0 || file.isCut)) return
    finished.set(one, diskSize)
    if (!one.isBlank && one.isCompressed && !one.isFinal) {
      logger.warn('a compressed file is damaged or incomplete; it is kept, and read on if it grows', { file: state.path })
      return one.close()
    }
    await lines.flush({ isEnd: true })
    await one.close()
    await positions.save()
    if (completedLog !== undefined && completed !== 'delete') {
      const log = await host.disk.open(completedLog, 'create')
      await log.write([Buffer.from(`${state.path}\n`)], await log.size())
      await log.close()
    }
    const facts = await host.disk.facts(state.path)
    // The writer may have added lines, or replaced the file, while the outputs took the last ones.
    if (completed === 'log' || facts?.id !== state.id || facts.size !== diskSize) return
    await host.disk.remove(state.path)
    await follower.forget(one)
  }

  return {
    keepsPosition: true,
    async run(deliver) {
      const reading = readingOf((events) => meanwhile(deliver(events), host.timers, statMs, keepUp))
      await positions.load()
      while (!isStopped) {
        await scan()
        for (let hasMore = true; hasMore && !isStopped;) {
          hasMore = false
          for (const one of follower.files) {
            const lines = watched.get(one) ?? new WatchedFile(reading, one)
            watched.set(one, lines)
            try {
              hasMore = (await visit(one, lines)) || hasMore
            } catch (error) {
              if (isStopped) break
              finished.delete(one)
              lines.rewind()
              await follower.failed(one, error)
            }
          }
          await (hasMore ? keepUp() : saveIfDue())
        }
        const isLeft = (one: FollowedFile): boolean => one.place === 'inside' && !one.isBlank && finished.get(one) !== one.diskSize
        if (exits && !follower.isPending && ![...follower.files].some(isLeft)) break
        await Promise.race([host.timers.sleep(statMs), new Promise<void>((done) => (wake = done))])
      }
      await positions.save()
      await follower.close()
    },
    stop() {
      isStopped = true
      wake()
    },
  }
}
