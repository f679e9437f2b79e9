/** One entry of `filebeat.inputs`: finds its files and reads them. */
import { resolve } from 'node:path'
import type { Closing } from '../../tailing/closing.ts'
import { originOf } from '../../tailing/file-state.ts'
import { factsOfAll } from '../../tailing/folders.ts'
import type { FollowedFile } from '../../tailing/followed-file.ts'
import { Follower } from '../../tailing/follower.ts'
import { pathMatcher } from '../../../text/glob.ts'
import { unrotated } from '../../tailing/rotated-names.ts'
import { encodingOf } from '../encoding.ts'
import type { Pattern } from '../../../text/pattern.ts'
import { goRegExp } from '../go-regexp.ts'
import { Harvester } from '../harvester.ts'
import type { Parser } from '../parser.ts'
import { filesAt } from '../paths.ts'
import { ShipperConfigError, type Section } from '../settings.ts'
import { Shaping } from '../shaping.ts'
import type { Activity, Input, InputContext, Ship } from './input.ts'
import { parsersOf } from './parsers.ts'

/** A file that does not grow is checked less and less often. */
const idleMsMin = 100
const idleMsMax = 2_000
const rememberMs = 86_400_000

interface Part {
  readonly to: number
  readonly tail: string
  isTaken: boolean
  /** The position of the file includes the part. */
  readonly isCovered: () => void
}
interface Reading {
  readonly harvester: Harvester
  /** The file is gone, and the parsers have returned what they held. */
  isFlushed: boolean
  idleMs: number
  /** In monotonic ms. */
  nextAt: number
  /** Spans that the outputs have not accepted yet, in order. */
  readonly underWay: Part[]
}

export class FileInput implements Input {
  readonly scanMs: number
  readonly #context: InputContext
  readonly #paths: readonly string[]
  readonly #excluded: readonly Pattern[]
  readonly #included: readonly Pattern[]
  readonly #encoding: string | undefined
  readonly #messageBytesMax: number
  readonly #isWanted: ((text: string) => boolean) | undefined
  readonly #makeParsers: () => Parser[]
  readonly #shaping: Shaping
  readonly #follower: Follower
  readonly #readings = new WeakMap<FollowedFile, Reading>()

  constructor(settings: Section, context: InputContext, type: string) {
    this.#context = context
    this.#paths = pathsOf(settings, type).map((path) => resolve(context.workingDir, path))
    const patterns = (name: string): Pattern[] => settings.list(name).map((pattern) => goRegExp(pattern, `${settings.name}.${name}`))
    this.#excluded = [...patterns('exclude_files'), ...patterns('prospector.scanner.exclude_files')]
    this.#included = patterns('prospector.scanner.include_files')
    const [included, excluded] = [patterns('include_lines'), patterns('exclude_lines')]
    if (included.length + excluded.length > 0)
      this.#isWanted = (text) => {
        const matches = (pattern: { test(text: string): boolean }): boolean => pattern.test(text)
        const isWanted = (included.length === 0 || included.some(matches)) && !excluded.some(matches)
        if (!isWanted) context.counts.filter()
        return isWanted
      }
    this.#encoding = encodingOf(settings)
    this.#messageBytesMax = settings.size('message_max_bytes', settings.size('max_bytes', 10 * 1024 * 1024))
    if (this.#messageBytesMax < 1) settings.fail('message_max_bytes', this.#messageBytesMax, 'a size above 0')
    const matches = pathMatcher(this.#paths)
    const isListed = (path: string): boolean => matches(path) && this.#isIncluded(path)
    const isOwn = (path: string): boolean => isListed(path) || isListed(unrotated(path))
    this.#follower = new Follower({
      host: context.host,
      states: context.registry.statesOf(settings.text('id', settings.name), isOwn, context.nowMs),
      closing: closingOf(settings, type),
      expectsRotation: true,
      beginsAtEnd: settings.boolean('tail_files', false),
      ignoreOlderMs: settings.duration('ignore_older', 0) || Infinity,
      openMax: Infinity,
      rememberMs,
    })
    const interval = settings.duration('prospector.scanner.check_interval', settings.duration('scan_frequency', 10_000))
    this.scanMs = Math.max(interval, 100)
    this.#makeParsers = parsersOf(settings, type, { ...context, bytesMax: this.#messageBytesMax, logger: context.host.logger })
    this.#shaping = new Shaping(settings, context.general, context, type)
    settings.accept('type', 'enabled', 'close', 'clean_inactive', 'clean_removed', 'clean_on_state_change', 'file_identity', 'prospector')
    settings.accept('harvester_limit', 'harvester_buffer_size', 'buffer_size', 'backoff', 'max_backoff', 'backoff_factor', 'symlinks')
    settings.accept('publisher_pipeline', 'pipeline', 'index', 'take_over')
    settings.accept(
      'recursive_glob',
      'allow_deprecated_use',
      'allow_deprecated_id_duplication',
      'compression',
      'gzip_experimental',
      'delete',
    )
    settings.accept(
      'ignore_inactive',
      'rotation',
      'combine_partial',
      'containers',
      'scan',
      'line_terminator',
      'document_type',
      'input_type',
    )
    for (const name of settings.unread()) context.host.logger.warn('ignoring an unknown setting of an input', { setting: name })
  }

  #isIncluded(path: string): boolean {
    if (this.#excluded.some((excluded) => excluded.test(path))) return false
    return this.#included.length === 0 || this.#included.some((included) => included.test(path))
  }
  get lostSize(): number {
    return this.#follower.lostSize
  }
  async scan(): Promise<void> {
    const { disk } = this.#context.host
    const paths: string[][] = []
    for (const pattern of this.#paths) paths.push((await filesAt(disk, pattern)).filter((path) => this.#isIncluded(path)))
    await this.#follower.scan(await factsOfAll(disk, paths.flat()))
  }

  async read(ship: Ship, room: { chunk: Buffer }): Promise<Activity> {
    const { clock } = this.#context.host
    let [isBusy, isSoon] = [false, false]
    for (const file of this.#follower.files) {
      const reading = this.#readings.get(file) ?? (file.file && !file.isBlank ? this.#begin(file) : undefined)
      if (!reading || (reading.isFlushed && file.place === 'gone')) continue
      const { harvester } = reading
      const now = clock.monotonic()
      const isGone = file.place === 'gone'
      if (now >= reading.nextAt || isGone || (file.file && file.hasUnread)) {
        const hasRead = await this.#readOn(file, reading, ship, room)
        reading.idleMs = hasRead || harvester.isExpiring ? idleMsMin : Math.min(2 * reading.idleMs, idleMsMax)
        reading.nextAt = hasRead ? 0 : now + reading.idleMs
        reading.isFlushed = isGone
        if (isGone) this.#reportRest(harvester)
        isBusy ||= hasRead
      }
      isSoon ||= harvester.isExpiring || (file.isOverwritten && file.file !== undefined)
    }
    return isBusy ? 'busy' : isSoon || this.#follower.isPending ? 'soon' : 'idle'
  }
  #begin(file: FollowedFile): Reading {
    const { nowMs, unfinished } = this.#context
    const { state } = file
    const harvester = new Harvester({
      file,
      encoding: this.#encoding,
      messageBytesMax: this.#messageBytesMax,
      isWanted: this.#isWanted,
      parsers: this.#makeParsers(),
      shaping: this.#shaping,
      nowMs,
      stops: unfinished.filter((span) => span.file === originOf(state) && span.since === state.since).flatMap(({ from, to }) => [from, to]),
    })
    const reading: Reading = { harvester, isFlushed: false, idleMs: idleMsMin, nextAt: 0, underWay: [] }
    this.#readings.set(file, reading)
    return reading
  }
  /** Returns whether there may be more to read. */
  async #readOn(file: FollowedFile, { harvester, underWay }: Reading, ship: Ship, room: { chunk: Buffer }): Promise<boolean> {
    const harvest = await harvester.next(room).catch(async (error: unknown) => {
      if (error instanceof ShipperConfigError || (error as NodeJS.ErrnoException).code === undefined) throw error
      await this.#follower.failed(file, error)
    })
    if (!harvest) return file.file !== undefined && !harvester.isAtEnd
    const { state } = file
    const { events, from, to, tail } = harvest
    const { registry } = this.#context
    if (registry.hasNew) await registry.save()
    let isCovered = (): void => {}
    const covered = new Promise<void>((done) => (isCovered = done))
    const part: Part = { to, tail, isTaken: false, isCovered }
    underWay.push(part)
    await ship(events, { file: originOf(state), since: state.since, from, to, path: harvester.path }, () => {
      part.isTaken = true
      // An output may accept a later part first. The position only covers complete parts.
      while (underWay[0]?.isTaken) {
        const next = underWay.shift()!
        file.accept(next.to, next.tail)
        next.isCovered()
      }
      return covered
    })
    return true
  }
  #reportRest({ path, rest }: Harvester): void {
    if (rest.bytes > 0) this.#context.host.logger.warn('a rotated file ends with an incomplete line, which is not sent', { path, ...rest })
  }
  close(): Promise<void> {
    return this.#follower.close()
  }
}

/**
 * Filebeat's `close.*` settings, and their names in the input `log`. Filebeat checks the state of a file at an interval and then closes it,
 * read or not. Here it is closed when it is read and has not changed for that interval.
 */
function closingOf(settings: Section, type: string): Closing {
  const flag = (name: string, older: string, otherwise: boolean): boolean => settings.boolean(name, settings.boolean(older, otherwise))
  const limit = (name: string, older: string, otherwiseMs: number): number =>
    settings.duration(name, settings.duration(older, otherwiseMs)) || Infinity
  const inactiveMs = limit('close.on_state_change.inactive', 'close_inactive', 300_000)
  const insideMs = flag('close.reader.on_eof', 'close_eof', false) ? 0 : inactiveMs
  const soonMs = Math.min(insideMs, settings.duration('close.on_state_change.check_interval', 5_000))
  const renamedMs = flag('close.on_state_change.renamed', 'close_renamed', false) ? soonMs : insideMs
  const removedMs = flag('close.on_state_change.removed', 'close_removed', type !== 'filestream') ? soonMs : renamedMs
  return { insideMs, renamedMs, removedMs, openMs: limit('close.reader.after_interval', 'close_timeout', 0) }
}

/** `paths`, or those of Docker's containers by their ids. */
function pathsOf(settings: Section, type: string): readonly string[] {
  const ids = type === 'docker' ? settings.list('containers.ids') : []
  if (ids.length > 0) return ids.map((id) => `${settings.text('containers.path', '/var/lib/docker/containers')}/${id}/*.log`)
  const paths = settings.list('paths')
  return paths.length > 0 ? paths : settings.fail('paths', null, 'at least one path')
}
