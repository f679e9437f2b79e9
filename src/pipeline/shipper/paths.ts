/** Finds files by patterns: `*`, `?`, `[a-z]`, `{a,b}`, and `**` for up to eight levels of folders, as in Filebeat. */
import type { Disk } from '../../host/host.ts'
import { alternatives, nameGlob } from '../../text/glob.ts'

const depthMax = 8

export async function filesAt(disk: Disk, pattern: string): Promise<string[]> {
  const found = new Set<string>()
  for (const one of alternatives(pattern)) {
    const parts = one.split('/').filter((part) => part !== '')
    await walk(disk, one.startsWith('/') ? '/' : '.', parts, found)
  }
  return [...found].sort()
}
async function walk(disk: Disk, folder: string, parts: readonly string[], found: Set<string>): Promise<void> {
  const [part, ...rest] = parts
  const at = (name: string): string => (folder === '/' ? `/${name}` : folder === '.' ? name : `${folder}/${name}`)
  if (part === '**') {
    for (let depth = 0, folders = [folder]; depth <= depthMax && folders.length > 0; depth++) {
      for (const one of folders) await walk(disk, one, rest.length > 0 ? rest : ['*'], found)
      folders = (await Promise.all(folders.map(async (one) => foldersIn(disk, one)))).flat()
    }
    return
  }
  const matcher = /[*?[]/.test(part) ? nameGlob(part) : undefined
  const names = matcher ? (await namesIn(disk, folder)).filter((name) => matcher.test(name)) : [part]
  for (const name of names) {
    const path = at(name)
    const facts = await disk.facts(path).catch(() => undefined)
    if (rest.length === 0 ? facts?.kind === 'file' : facts?.kind === 'directory') {
      if (rest.length === 0) found.add(path)
      else await walk(disk, path, rest, found)
    }
  }
}
/** A folder that was created or deleted meanwhile counts as empty. */
const namesIn = (disk: Disk, folder: string): Promise<string[]> => disk.list(folder).catch(() => [])
async function foldersIn(disk: Disk, folder: string): Promise<string[]> {
  const names = (await namesIn(disk, folder)).map((name) => (folder === '/' ? `/${name}` : folder === '.' ? name : `${folder}/${name}`))
  const kinds = await Promise.all(names.map((path) => disk.facts(path).catch(() => undefined)))
  return names.filter((_, index) => kinds[index]?.kind === 'directory')
}
