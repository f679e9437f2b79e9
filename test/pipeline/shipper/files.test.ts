/** Files grow, are renamed, copied, truncated and deleted, and the shipper ends at any moment. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { LineSplitter } from '../../../src/pipeline/shipper/line-splitter.ts'
import { filesAt } from '../../../src/pipeline/shipper/paths.ts'
import { SimulatedDisk } from '../../../src/simulation/disk.ts'
import { seededRandom } from '../../../src/simulation/random.ts'
import { inputOf, shipped, startMs } from './bench.ts'

const lines = (from: number, to: number) =>
  Buffer.from(Array.from({ length: to - from }, (_, index) => `line ${from + index} ${'x'.repeat(30)}\n`).join(''))
const numbers = (events: readonly object[]) => events.map((event) => Number(/^line (\d+)/.exec((event as { message: string }).message)![1]))
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)

test('a line is sent once, although the shipper restarts again and again', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', lines(0, 50))
  const sent = numbers(await shipped(disk, inputOf('')))
  disk.plant('/in.log', Buffer.concat([lines(0, 80), Buffer.from('line 80 is not whole yet')]))
  sent.push(...numbers(await shipped(disk, inputOf(''))), ...numbers(await shipped(disk, inputOf(''))))
  expect(sent).toEqual(upTo(80))
})
test('a relative path begins in the current folder, and events name the whole path', async () => {
  const disk = new SimulatedDisk()
  await disk.makeDirectory('/srv/app/logs')
  disk.plant('/srv/app/logs/in.log', lines(0, 1))
  expect(await shipped(disk, inputOf('', 'logs/*.log'))).toMatchObject([{ log: { file: { path: '/srv/app/logs/in.log' } } }])
})
test('a line of many megabytes is truncated, and the next one follows', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', Buffer.from(`${'x'.repeat(3_000_000)}\nline 1 \n`))
  const events = await shipped(disk, inputOf('message_max_bytes: 1000'))
  expect(events.map(({ message }) => (message as string).length)).toEqual([1000, 7])
})
test('lines that an output has not accepted are sent again', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', lines(0, 20))
  await expect(
    shipped(disk, inputOf(''), () => {
      throw new Error('the output is away')
    }),
  ).rejects.toThrow('the output is away')
  expect(numbers(await shipped(disk, inputOf('')))).toEqual(upTo(20))
})
/** Appends to a file. */
async function append(disk: SimulatedDisk, path: string, bytes: Buffer): Promise<void> {
  const file = await disk.open(path, 'write')
  await file.write([bytes], await file.size())
  await file.close()
}
/** As `copytruncate` of logrotate does: copies the file and truncates it. */
async function copyAndTruncate(disk: SimulatedDisk, path: string): Promise<void> {
  disk.plant(`${path}.1`, disk.peek(path))
  const file = await disk.open(path, 'write')
  await file.truncate(0)
  await file.close()
}
test.each([
  ['renamed out of the pattern', '/logs/in.log', 20, async (disk: SimulatedDisk) => disk.rename('/logs/in.log', '/logs/in.log.1')],
  ['copied and truncated', '/logs/in.log*', 20, async (disk: SimulatedDisk) => copyAndTruncate(disk, '/logs/in.log')],
  ['copied, truncated and longer than before', '/logs/in.log*', 200, async (disk: SimulatedDisk) => copyAndTruncate(disk, '/logs/in.log')],
])('a file that was %s while the shipper was stopped is read to its end, and no line twice', async (_, paths, more, rotate) => {
  const disk = new SimulatedDisk()
  await disk.makeDirectory('/logs')
  disk.plant('/logs/in.log', lines(0, 50))
  const sent = numbers(await shipped(disk, inputOf('', paths)))
  await append(disk, '/logs/in.log', lines(50, 70))
  await rotate(disk)
  if (!(await disk.facts('/logs/in.log'))) disk.plant('/logs/in.log', Buffer.alloc(0))
  await append(disk, '/logs/in.log', lines(70, 70 + more))
  sent.push(...numbers(await shipped(disk, inputOf('', paths))))
  expect(sent.toSorted((a, b) => a - b)).toEqual(upTo(70 + more))
})
test('lines are sent although the disk is full and positions cannot be saved', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', lines(0, 20))
  await disk.makeDirectory('/data')
  disk.failure = ({ path }) => (path.includes('registry') ? 'ENOSPC' : undefined)
  expect(numbers(await shipped(disk, inputOf('')))).toEqual(upTo(20))
  disk.failure = () => undefined
  expect(numbers(await shipped(disk, inputOf('')))).toEqual(upTo(20))
})
test('events wait until a full disk has space, and each is written once', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', lines(0, 20))
  let isFull = true
  disk.failure = ({ kind, path }) => {
    if (!path.startsWith('/out') || kind !== 'write') return undefined
    const code = isFull ? 'ENOSPC' : undefined
    isFull = false
    return code
  }
  await shipped(disk, `${inputOf('')}output.file: {path: /out, filename: events}\n`)
  const written = String(disk.peek('/out/events')).trim().split('\n')
  expect(numbers(written.map((line) => JSON.parse(line) as object))).toEqual(upTo(20))
})
test('no line is lost or repeated when the clock jumps', async () => {
  const disk = new SimulatedDisk()
  const random = seededRandom(3)
  const year = 365 * 86_400_000
  const sent: number[] = []
  for (let count = 20; count <= 100; count += 20) {
    disk.plant('/in.log', lines(0, count))
    sent.push(...numbers(await shipped(disk, inputOf(''), undefined, () => startMs + random.below(2 * year) - year)))
  }
  expect(sent).toEqual(upTo(100))
})
test('with tail_files, only lines written after the start are sent', async () => {
  const disk = new SimulatedDisk()
  disk.plant('/in.log', lines(0, 20))
  let now = startMs
  expect(await shipped(disk, inputOf('tail_files: true'), undefined, () => now++)).toEqual([])
  disk.plant('/in.log', lines(0, 25))
  expect(numbers(await shipped(disk, inputOf('tail_files: true'), undefined, () => now++))).toEqual([20, 21, 22, 23, 24])
})
test('an unreadable registry prevents the start, with a remedy', async () => {
  const disk = new SimulatedDisk()
  await disk.makeDirectory('/data')
  disk.plant('/in.log', lines(0, 1))
  disk.plant('/data/registry.json', Buffer.from('{"version":2'))
  await expect(shipped(disk, inputOf(''))).rejects.toThrow(
    /\/data\/registry\.json, which has the positions of the log files, cannot be read.*Remove it to send every line again/,
  )
})

function gathered() {
  const lines: { text: string; offset: number; end: number; isTruncated: boolean }[] = []
  const text = (line: string, offset: number, end: number, isTruncated: boolean) =>
    void lines.push({ text: line, offset, end, isTruncated })
  const bytes = (chunk: Buffer, from: number, to: number, offset: number, end: number) =>
    text(chunk.toString('utf8', from, to), offset, end, false)
  return { lines, taker: { text, bytes } }
}
test('lines are the same however the bytes are split, and a long one uses no more memory than the limit', () => {
  fc.assert(
    fc.property(
      fc.array(
        fc.string({ unit: 'binary', maxLength: 30 }).map((text) => text.replace(/[\r\n]/g, '')),
        { maxLength: 12 },
      ),
      fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1, maxLength: 8 }),
      (texts, sizes) => {
        const bytes = Buffer.from(texts.map((text) => `${text}\n`).join(''))
        const splitter = new LineSplitter({ encoding: 'utf-8', bytesMax: 20, offset: 100 })
        const found = gathered()
        for (let at = 0, turn = 0; at < bytes.length; turn++) {
          const size = sizes[turn % sizes.length]
          splitter.take(Buffer.from(bytes.subarray(at, at + size)), found.taker)
          at += size
        }
        expect(found.lines.map(({ text }) => text)).toEqual(
          texts.map((text) => new TextDecoder().decode(Buffer.from(text).subarray(0, 20))),
        )
        expect(found.lines.map(({ isTruncated }) => isTruncated)).toEqual(texts.map((text) => Buffer.byteLength(text) > 20))
        expect(splitter.position).toBe(100 + bytes.length)
      },
    ),
  )
})
test('lines in UTF-16 are read', () => {
  const splitter = new LineSplitter({ encoding: 'utf-16le', bytesMax: 100, offset: 0 })
  const found = gathered()
  splitter.take(Buffer.from('aਅ\r\nb\n', 'utf16le'), found.taker)
  expect(found.lines).toMatchObject([
    { text: 'aਅ', offset: 0, end: 8 },
    { text: 'b', offset: 8, end: 12 },
  ])
})
test('globs match the same paths as in Filebeat', async () => {
  const disk = new SimulatedDisk()
  for (const path of ['/var/log/a.log', '/var/log/b.txt', '/var/log/x/c.log', '/var/log/x/y/d.log']) {
    await disk.makeDirectory(path.replace(/\/[^/]+$/, ''))
    disk.plant(path, Buffer.from('x'))
  }
  expect(await filesAt(disk, '/var/log/*.log')).toEqual(['/var/log/a.log'])
  expect(await filesAt(disk, '/var/log/**/*.log')).toEqual(['/var/log/a.log', '/var/log/x/c.log', '/var/log/x/y/d.log'])
  expect(await filesAt(disk, '/var/log/{a,b}.*')).toEqual(['/var/log/a.log', '/var/log/b.txt'])
  expect(await filesAt(disk, '/nope/*.log')).toEqual([])
})
