/** The files that a host receives: those of the npm package, and the packages that it needs at run time. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { packagePath } from '../program/package.ts'

export interface PackedFile {
  /** Relative to the package. */
  readonly path: string
  readonly size: number
  readonly mode: number
}
export interface Package {
  /** Version and fingerprint of the content. */
  readonly release: string
  readonly files: readonly PackedFile[]
  readonly size: number
  /** The content of all files, one behind the other. */
  pack(): Promise<Buffer>
}
interface Manifest {
  readonly version: string
  readonly files?: readonly string[]
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

/** npm packs these without being asked. */
const always = /^(?:package\.json|readme(?:\..*)?|licen[cs]e(?:\..*)?)$/i

const manifestOf = (folder: string): Manifest => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest

export function readPackage(root = packagePath('')): Package {
  const sources = new Map<string, string>()
  for (const path of ownFiles(root)) sources.set(path, join(root, path))
  for (const [place, folder] of dependenciesOf(root))
    for (const path of filesIn(folder, (name) => name !== 'node_modules')) sources.set(join(place, relative(folder, path)), path)
  const hash = createHash('sha256')
  const contents: Buffer[] = []
  const files = [...sources]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([path, source]): PackedFile => {
      const content = readFileSync(source)
      const mode = statSync(source).mode & 0o111 ? 0o755 : 0o644
      contents.push(content)
      hash.update(`${path}\0${mode}\0${content.length}\0`).update(content)
      return { path, size: content.length, mode }
    })
  return {
    release: `${manifestOf(root).version}-${hash.digest('hex').slice(0, 10)}`,
    files,
    size: files.reduce((sum, { size }) => sum + size, 0),
    pack: () => promisify(gzip)(Buffer.concat(contents), { level: 5 }),
  }
}

/** The files that `npm pack` takes. `files` of package.json has folders, files, and exceptions behind `!`. */
export function ownFiles(root: string): string[] {
  const { files = [] } = manifestOf(root)
  const except = files.filter((entry) => entry.startsWith('!')).map((entry) => entry.slice(1))
  const listed = files
    .filter((entry) => !entry.startsWith('!') && existsSync(join(root, entry)))
    .flatMap((entry) => (statSync(join(root, entry)).isDirectory() ? filesIn(join(root, entry), () => true) : [join(root, entry)]))
    .map((path) => relative(root, path))
  const unasked = readdirSync(root).filter((name) => always.test(name))
  return [...new Set([...unasked, ...listed])]
    .filter((path) => !except.some((entry) => path === entry || path.startsWith(`${entry}/`)))
    .sort()
}

/** The packages that Node would load from `root`, and their places below it. Two versions of one package lie beside their users. */
function dependenciesOf(root: string): Map<string, string> {
  const placed = new Map<string, string>()
  const visit = (folder: string, place: string): void => {
    const { dependencies, optionalDependencies } = manifestOf(folder)
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const found = installed(folder, name)
      if (found === undefined) {
        if (
          dependencies !== undefined &&
          Object.hasOwn(dependencies, name) &&
          !(optionalDependencies && Object.hasOwn(optionalDependencies, name))
        )
          throw new Error(`The package ${name} is missing beside Ottla. Run npm ci in ${root}`)
        continue // It has no build for this platform, or was not wanted.
      }
      const top = join('node_modules', name)
      if (placed.get(top) === found || placed.get(join(place, top)) === found) continue
      const own = placed.has(top) ? join(place, top) : top
      placed.set(own, found)
      visit(found, own)
    }
  }
  visit(root, '')
  return placed
}
function installed(from: string, name: string): string | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const candidate = join(folder, 'node_modules', name)
    if (existsSync(join(candidate, 'package.json'))) return candidate
    if (folder === dirname(folder)) return undefined
  }
}
function filesIn(folder: string, wanted: (name: string) => boolean): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (!wanted(entry.name)) return []
    return statSync(path).isDirectory() ? filesIn(path, wanted) : [path]
  })
}
