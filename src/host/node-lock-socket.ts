/** A lock as a unix socket that is named after a file. Ottla 0.1.0 takes this lock alone, so the names must not change. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Lock } from './host.ts'

/** Undefined if the lock is held already. `lastHolder` is the process id that the file contains. */
export async function takeSocketLock(realPath: string, lastHolder: string | undefined): Promise<Lock | undefined> {
  const hash = createHash('sha256').update(realPath).digest('hex').slice(0, 32)
  if (process.platform === 'linux') {
    const name = `ottla-lock-${hash}`
    // Node 20 pads an abstract name with zeros and Node 22 does not, so their sockets do not conflict. Neither do those of two network
    // namespaces. The kernel's lists show them all.
    if (lastHolder !== undefined && ['self', lastHolder].some((id) => socketsSeenBy(id).includes(`@${name}`))) return undefined
    return listen(`\0${name}`)
  }
  const path = join(tmpdir(), `ottla-${hash}.sock`)
  // The file of a socket outlives a process that is killed.
  if (await isAbandoned(path)) rmSync(path, { force: true })
  return listen(path)
}

async function listen(path: string): Promise<Lock | undefined> {
  const server = createServer((socket) => socket.destroy()).unref()
  try {
    // Without `exclusive`, the workers of node:cluster would share one socket.
    await once(server.listen({ path, exclusive: true }), 'listening')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined
    throw error
  }
  return { release: () => new Promise((done) => server.close(() => done())) }
}
function socketsSeenBy(processId: string): string {
  try {
    return readFileSync(`/proc/${processId}/net/unix`, 'latin1')
  } catch {
    return '' // The process has ended.
  }
}
async function isAbandoned(path: string): Promise<boolean> {
  const socket = connect(path)
  try {
    await once(socket, 'connect')
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED'
  } finally {
    socket.destroy()
  }
}
