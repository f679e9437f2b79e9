/** The disk on Node. */
import * as fs from 'node:fs'
import { open, mkdir, readdir, realpath, rename, rm, stat, statfs, utimes, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Disk, FileFacts } from './host.ts'
import { checkIsFile, NodeFile } from './node-file.ts'
import { lockFile } from './node-lock.ts'

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_TRUNC } = fs.constants
/** Without this flag, opening a pipe that has no other end would block for ever. Windows has neither such pipes nor the flag. */
const nonBlocking = (fs.constants.O_NONBLOCK as number | undefined) ?? 0
const flagsOf = { read: O_RDONLY | nonBlocking, write: O_RDWR | nonBlocking, create: O_RDWR | O_CREAT | nonBlocking } as const
/** Inodes and devices have 64 bits, of which a number holds 53. Such files are rare, and only they pay for a second call. */
const isExact = ({ dev, ino }: fs.Stats): boolean => Number.isSafeInteger(dev) && Number.isSafeInteger(ino)
function factsOf(stats: fs.Stats | fs.BigIntStats): FileFacts {
  // Node returns the upper half of the 64 bits as negative numbers.
  const unsigned = (number: number | bigint): number | bigint => (typeof number === 'bigint' ? BigInt.asUintN(64, number) : number)
  return {
    kind: stats.isFile() ? 'file' : stats.isDirectory() ? 'directory' : 'other',
    size: Number(stats.size),
    modifiedMs: 'mtimeNs' in stats ? Number(stats.mtimeNs / 1000n) / 1000 : stats.mtimeMs,
    id: `${unsigned(stats.dev)}:${unsigned(stats.ino)}`,
    permissions: Number(stats.mode) & 0o777,
  }
}
const missing = (error: unknown): boolean =>
  (error as NodeJS.ErrnoException).code === 'ENOENT' || (error as NodeJS.ErrnoException).code === 'ENOTDIR'

export const nodeDisk: Disk = {
  open: (path, mode) =>
    new Promise((done, failed) =>
      fs.open(path, flagsOf[mode], 0o644, (error, fd) => (error ? failed(error) : done(new NodeFile(path, fd)))),
    ),
  openSync: (path, mode) => new NodeFile(path, fs.openSync(path, flagsOf[mode], 0o644)),
  async readFile(path) {
    const file = await open(path, flagsOf.read)
    try {
      checkIsFile(path, await file.stat())
      return await file.readFile()
    } finally {
      await file.close()
    }
  },
  readFileSync(path) {
    const fd = fs.openSync(path, flagsOf.read)
    try {
      checkIsFile(path, fs.fstatSync(fd))
      return fs.readFileSync(fd)
    } finally {
      fs.closeSync(fd)
    }
  },
  async replaceFile(path, content, { mode, durable = true, temporarySuffix = '.tmp' } = {}) {
    const temporary = `${path}${temporarySuffix}`
    const permissions = mode ?? (await nodeDisk.facts(path))?.permissions ?? 0o644
    const file = await open(temporary, O_WRONLY | O_CREAT | O_TRUNC | nonBlocking, permissions)
    try {
      await writeFile(file, content)
      if (durable) await file.sync()
    } finally {
      await file.close()
    }
    await rename(temporary, path)
    if (durable) await nodeDisk.syncDirectory(dirname(path))
  },
  async facts(path) {
    try {
      const stats = await stat(path)
      return factsOf(isExact(stats) ? stats : await stat(path, { bigint: true }))
    } catch (error) {
      if (missing(error)) return undefined
      throw error
    }
  },
  factsSync(path) {
    const stats = fs.statSync(path, { throwIfNoEntry: false })
    const exact = !stats || isExact(stats) ? stats : fs.statSync(path, { throwIfNoEntry: false, bigint: true })
    return exact && factsOf(exact)
  },
  realPath: (path) => realpath(path),
  list: async (directory) => (await readdir(directory)).sort(),
  async makeDirectory(path) {
    await mkdir(path, { recursive: true })
  },
  rename: (from, to) => rename(from, to),
  renameSync: (from, to) => fs.renameSync(from, to),
  remove: (path) => rm(path, { force: true }),
  removeTree: (path) => rm(path, { recursive: true, force: true }),
  async syncDirectory(path) {
    const directory = await open(path, 'r')
    try {
      await directory.sync()
    } finally {
      await directory.close()
    }
  },
  async setModified(path, ms) {
    await utimes(path, ms / 1000, ms / 1000)
  },
  async space(path) {
    const { blocks, bavail, bsize } = await statfs(path)
    return { total: blocks * bsize, usable: bavail * bsize }
  },
  lock: lockFile,
}
