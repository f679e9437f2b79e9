/** The names that rotation gives to files: `app.log.1`, `app.log-20261226.gz`, `app.log.old`, `app.1.log`, `app-2026-12-26.log`. */
import { basename, dirname, join } from 'node:path'

const compressed = /\.gz$/
const suffix = /(?:[._-]\d[\d._T:-]*|\.old|\.bak)$/
/** `worker-2.log` is the log of another writer, so a short number counts only behind a dot. */
const infix = /(?:\.\d+|[._-]\d{4}-?\d\d[\d._T:-]*)(?=\.[a-z]+$)/i

/** The name of the file before any rotation. */
export function familyOf(path: string): string {
  const name = basename(path).replace(compressed, '')
  return name.replace(suffix.test(name) ? suffix : infix, '') || name
}
export const unrotated = (path: string): string => join(dirname(path), familyOf(path))

/** Whether rotation could have made the file at `path` from the one at `original`. The folder may be another one. */
export function isRotationOf(path: string, original: string): boolean {
  const [name, first] = [basename(path), basename(original)]
  if (name === first || familyOf(name) !== familyOf(first)) return false
  const added = name.slice(first.length).replace(compressed, '')
  return familyOf(first) === first || (name.startsWith(first) && added.replace(suffix, '') === '')
}
/** The same, or a compressed file of the family: `app.log.1` may become `app.log.2.gz`. */
export const mayBeMadeOf = (path: string, original: string): boolean =>
  isRotationOf(path, original) || (compressed.test(path) && familyOf(path) === familyOf(original))
