/**
 * Runs a bundle with the code that V8 compiled at an earlier start. Compiling takes a third of the time to the first response. The compiled
 * code is kept in the folder of the bundle, because it can do as much harm as the bundle: only its owner may write it. If the folder is
 * read-only, each start compiles the code again.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cachedDataVersionTag } from 'node:v8'
import { constants, Script } from 'node:vm'

/** By then a server has started, and V8 has compiled the functions that a start needs. */
const settledMs = 2_000
const digestSize = 32

interface Chunk {
  exports: object
}
type ChunkFunction = (exports: object, require: (id: string) => unknown, module: Chunk, filename: string, folder: string) => void

/** Runs the bundle's file `entry`, a CommonJS module in Latin-1. */
export function runBundle(entry: URL): void {
  const folder = dirname(fileURLToPath(entry))
  const requireOthers = createRequire(entry)
  const chunks = new Map<string, Chunk>()
  /** Chunks that V8 had to compile. The tag stands for its version and flags. */
  const compiled: { file: string; source: Buffer; script: Script; tag: number }[] = []

  const load = (file: string): object => {
    const loaded = chunks.get(file)
    if (loaded) return loaded.exports
    const chunk: Chunk = { exports: {} }
    chunks.set(file, chunk)
    const source = readFileSync(file)
    const tag = cachedDataVersionTag()
    const cachedData = readCode(file, source, tag)
    const script = new Script(`(function (exports, require, module, __filename, __dirname) { ${source.toString('latin1')}\n})`, {
      filename: file,
      cachedData,
      importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
    })
    if (!cachedData || script.cachedDataRejected) compiled.push({ file, source, script, tag })
    const require = (id: string): unknown => (id.startsWith('./') ? load(join(folder, id)) : requireOthers(id))
    ;(script.runInThisContext() as ChunkFunction)(chunk.exports, require, chunk, file, folder)
    return chunk.exports
  }
  const keepCode = (): void => {
    const now = cachedDataVersionTag()
    for (const { file, source, script, tag } of compiled.splice(0))
      // V8 accepts code only under the flags with which it was serialized.
      if (tag === now) writeCode(file, source, tag, script.createCachedData())
  }
  setTimeout(keepCode, settledMs).unref()
  process.once('exit', keepCode)
  load(fileURLToPath(entry))
}

const codeFile = (file: string): string => join(dirname(file), 'code', basename(file))
/** V8 itself checks only the length of the source, and trusts the code. */
const digestOf = (source: Buffer, tag: number, code: Buffer): Buffer =>
  createHash('sha256').update(`${process.version} ${process.arch} ${tag} ${source.length}\n`).update(source).update(code).digest()

function readCode(file: string, source: Buffer, tag: number): Buffer | undefined {
  let bytes
  try {
    bytes = readFileSync(codeFile(file))
  } catch {
    return undefined
  }
  const code = bytes.subarray(digestSize)
  return digestOf(source, tag, code).equals(bytes.subarray(0, digestSize)) ? code : undefined
}
/** Other processes may read or write the same file meanwhile. */
function writeCode(file: string, source: Buffer, tag: number, code: Buffer): void {
  const place = codeFile(file)
  const temporary = `${place}.${process.pid}`
  try {
    mkdirSync(dirname(place), { recursive: true })
    writeFileSync(temporary, Buffer.concat([digestOf(source, tag, code), code]))
    renameSync(temporary, place)
  } catch {
    try {
      rmSync(temporary, { force: true })
    } catch {
      // The folder cannot be written.
    }
  }
}
