/** Locks on Node that die with their process. */
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readFileSync,
  realpathSync,
  statSync,
  writeSync,
} from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { InUseError, type Lock } from './host.ts'
import { checkIsFile } from './node-file.ts'
import { holderOfKernelLock, takeKernelLock } from './node-lock-kernel.ts'
import { takeSocketLock } from './node-lock-socket.ts'

const flags = constants.O_RDWR | constants.O_CREAT | ((constants.O_NONBLOCK as number | undefined) ?? 0)

/**
 * Takes two locks. The kernel's lock on the file keeps out Java and every Ottla that shares the file system. The socket keeps out Ottla
 * 0.1.0, which takes no other lock, and is the only protection where the kernel's lock is not available.
 */
export async function lockFile(path: string): Promise<Lock> {
  await mkdir(dirname(path), { recursive: true })
  for (;;) {
    const isNew = !existsSync(path)
    // A plain descriptor: the garbage collector would close a FileHandle, and end the lock.
    const file = openSync(path, flags, 0o666)
    let lock: Lock | undefined
    try {
      lock = await lockOpenFile(path, file, isNew)
      if (lock) return lock
    } finally {
      if (!lock) closeSync(file)
    }
  }
}

/** Undefined if the path leads to another file by now: Apache's broker deletes the file when it stops. */
async function lockOpenFile(path: string, file: number, isNew: boolean): Promise<Lock | undefined> {
  checkIsFile(path, fstatSync(file))
  // The list also has the `flock` of Filebeat, which does not conflict with `fcntl`. Reading it is slow, and a new file has no lock.
  const holder = isNew ? undefined : holderOfKernelLock(file)
  const taken = holder === undefined && takeKernelLock(file)
  const written = /^\d+/.exec(readFileSync(file, 'latin1'))?.[0]
  if (taken === false) throw inUse(path, holder?.processId ?? written)
  const [opened, named] = [fstatSync(file, { bigint: true }), statSync(path, { bigint: true, throwIfNoEntry: false })]
  if (opened.dev !== named?.dev || opened.ino !== named.ino) return undefined
  const socket = await takeSocketLock(realpathSync(path), written).catch((error: unknown) => {
    // A sandbox may forbid such sockets. Ottla 0.1.0 cannot run in it either.
    if (taken !== true) throw error
    return { release: async () => {} }
  })
  if (socket === undefined) throw inUse(path, written)
  if (taken instanceof Error)
    process.emitWarning(
      `${path} cannot get the lock of the file system (${taken.message}). Ottla's programs on this machine keep out of the folder, ` +
        "but Apache's broker and programs in other containers or on other machines do not. Never start one of them on this folder",
      { code: 'OTTLA_WEAK_LOCK' },
    )
  writeHolder(file, `${process.pid}\n`)
  let released: Promise<void> | undefined
  return {
    release: () =>
      (released ??= socket.release().then(() => {
        writeHolder(file, '')
        closeSync(file)
      })),
  }
}

function writeHolder(file: number, text: string): void {
  try {
    writeSync(file, text, 0)
    ftruncateSync(file, text.length)
  } catch {
    // The lock works without the text, so a server can start on a full disk.
  }
}
const inUse = (path: string, holder: string | undefined): InUseError =>
  new InUseError(
    `${path} is locked by ${holder ? `process ${holder}` : 'another process'}. ` +
      'Only one process may use this folder; stop that one or choose another folder',
  )
