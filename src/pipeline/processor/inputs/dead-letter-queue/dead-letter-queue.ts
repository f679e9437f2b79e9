import { createHash } from 'node:crypto'
import { dirname, join } from 'node:path'
import { readJson, writeJson } from '../../../../text/json.ts'
import { markOf } from '../../../elastic/document-ids.ts'
import type { Event, Fields } from '../../event/event.ts'
import { Timestamp } from '../../event/timestamp.ts'
import type { InputFactory } from '../../plugin-io.ts'
import { readSegment, type DeadLetter } from './segment.ts'

const lookEveryMs = 1_000
const chunkSize = 4 * 1024 * 1024
const batchSize = 1_000

/** The position in each file, and a checksum of its first line. */
interface Stored {
  positions: Record<string, number>
  files: Record<string, string>
}

/** Reads events that an output has rejected: those of this program (`main.jsonl`), and those of Logstash (`main/1.log`). */
export const deadLetterQueue: InputFactory = (settings, io, make) => {
  const { host, logger } = io
  const { disk } = host
  const folder = settings.required('path')
  const pipelineId = settings.text('pipeline_id', 'main')
  const keeps = settings.boolean('commit_offsets', true)
  const cleans = settings.boolean('clean_consumed', false)
  if (cleans && !keeps) settings.fail('clean_consumed needs commit_offsets')
  const start = settings.text('start_timestamp')
  const startMs =
    start === undefined
      ? undefined
      : (Timestamp.parse(start)?.ms ?? settings.fail(`start_timestamp => ${start}: write 2026-12-31T12:00:00`))
  const hash = createHash('md5').update(folder).digest('hex')
  const positionsPath = settings.text(
    'sincedb_path',
    join(io.dataDir, 'plugins', 'inputs', 'dead_letter_queue', pipelineId, `.sincedb_${hash}.json`),
  )
  settings.accept('codec')

  let isStopped = false
  let wake = (): void => {}
  const eventOf = (letter: DeadLetter, id: string): Event | undefined => {
    if (startMs !== undefined && (Timestamp.parse(letter.entryTime)?.ms ?? Infinity) < startMs) return undefined
    const event = make({ ...letter.fields, '@metadata': letter.metadata })
    // A file that was moved away has had other letters at the same place.
    event.id = id + markOf(`${letter.entryTime} ${letter.reason} ${writeJson(letter.fields)}`)
    event.metadata['dead_letter_queue'] = {
      plugin_type: letter.pluginType,
      plugin_id: letter.pluginId,
      reason: letter.reason,
      entry_time: letter.entryTime,
    }
    return event
  }
  const files = async (): Promise<string[]> => {
    const own = join(folder, `${pipelineId}.jsonl`)
    const segments = (await disk.facts(join(folder, pipelineId)))?.kind === 'directory' ? await disk.list(join(folder, pipelineId)) : []
    return [
      ...((await disk.facts(own)) ? [own] : []),
      ...segments
        .filter((name) => /^\d+\.log$/.test(name))
        .sort((one, other) => Number.parseInt(one, 10) - Number.parseInt(other, 10))
        .map((name) => join(folder, pipelineId, name)),
    ]
  }

  return {
    keepsPosition: keeps,
    async run(deliver) {
      const stored = keeps && (await disk.facts(positionsPath)) ? (await disk.readFile(positionsPath)).toString() : '{}'
      const { positions = {}, files: fileIds = {} } = JSON.parse(stored) as Partial<Stored>
      const save = async (): Promise<void> => {
        if (!keeps) return
        try {
          await disk.makeDirectory(dirname(positionsPath))
          await disk.replaceFile(positionsPath, JSON.stringify({ version: 1, positions, files: fileIds }))
        } catch (error) {
          const because = (error as Error).message
          logger.warn('the position among the dead letters cannot be saved; a restart would read some again', { positionsPath, because })
        }
      }
      while (!isStopped) {
        let hasRead = false
        const all = await files()
        for (const [index, path] of all.entries()) {
          // A new file may have taken the name, and be longer already than the position in the old one.
          const id = path.endsWith('.jsonl') ? await beginningOf(path) : ''
          const position = (fileIds[path] ?? id) === id ? (positions[path] ?? 0) : 0
          const { letters, next } = path.endsWith('.jsonl') ? await ownLetters(path, position) : await segmentLetters(path, position)
          for (let from = 0; from < letters.length && !isStopped; from += batchSize) {
            const batch = letters.slice(from, from + batchSize)
            await deliver(
              batch.flatMap(
                (letter, at) => eventOf(letter, `dlq-${hash.slice(0, 8)}-${path.replace(/^.*[\\/]/, '')}-${position}-${from + at}`) ?? [],
              ),
            )
          }
          if (isStopped) break
          if (next !== position) {
            positions[path] = next
            if (id !== '') fileIds[path] = id
            hasRead = true
            await save()
          }
          // If a later segment exists, this one is complete.
          if (cleans && letters.length === 0 && path.endsWith('.log') && index < all.length - 1) {
            await disk.remove(path)
            delete positions[path]
            await save()
          }
        }
        if (!hasRead) await Promise.race([host.timers.sleep(lookEveryMs), new Promise<void>((done) => (wake = done))])
      }
    },
    stop() {
      isStopped = true
      wake()
    },
  }

  async function beginningOf(path: string): Promise<string> {
    const opened = await disk.open(path, 'read')
    try {
      const bytes = Buffer.alloc(4_096)
      await opened.read(bytes, 0)
      return markOf(bytes.subarray(0, bytes.includes(10) ? bytes.indexOf(10) : undefined))
    } finally {
      await opened.close()
    }
  }
  async function ownLetters(path: string, position: number): Promise<{ letters: DeadLetter[]; next: number }> {
    const opened = await disk.open(path, 'read')
    try {
      // The file was moved away, and a new one created.
      const from = (await opened.size()) < position ? 0 : position
      for (let size = chunkSize; ; size *= 2) {
        const bytes = Buffer.alloc(size)
        const chunk = bytes.subarray(0, await opened.read(bytes, from))
        const end = chunk.lastIndexOf(10) + 1
        if (end === 0 && chunk.length === size) continue
        const letters = chunk
          .toString('utf8', 0, end)
          .split('\n')
          .flatMap((line) => {
            if (line === '') return []
            try {
              const {
                plugin,
                reason,
                entry_time: entryTime,
                event,
                metadata,
              } = readJson(line, { anyDepth: true }) as Record<string, unknown>
              const [pluginType] = String(plugin).split(' ').slice(1)
              return [
                {
                  fields: event as Fields,
                  metadata: (metadata ?? {}) as Fields,
                  pluginType: pluginType ?? String(plugin),
                  pluginId: String(plugin),
                  reason: String(reason),
                  entryTime: typeof entryTime === 'number' ? new Timestamp(entryTime).toString() : String(entryTime),
                },
              ]
            } catch {
              logger.error('skipping a damaged line of the dead letter queue', { file: path, line: line.slice(0, 200) })
              return []
            }
          })
        return { letters, next: from + end }
      }
    } finally {
      await opened.close()
    }
  }
  async function segmentLetters(path: string, position: number): Promise<{ letters: DeadLetter[]; next: number }> {
    const facts = await disk.facts(path)
    if (!facts || facts.size <= position) return { letters: [], next: position }
    try {
      const { entries, position: next } = readSegment(await disk.readFile(path), position)
      return { letters: entries, next }
    } catch (error) {
      logger.error('skipping the rest of a damaged segment of the dead letter queue', { file: path, because: (error as Error).message })
      return { letters: [], next: facts.size }
    }
  }
}
