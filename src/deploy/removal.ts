/**
 * Removes what `ottla deploy` has put on a host, and nothing else: the folders of cluster.yml may lie inside one another, or be shared with
 * other programs. Runs inside of the agent, as root.
 */
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, rmdirSync, rmSync, statSync, type BigIntStats } from 'node:fs'
import { join } from 'node:path'
import type { Cluster } from './cluster-file.ts'
import { serviceNames, writtenMark } from './services.ts'

export interface Installation {
  readonly folders: Cluster['folders']
  /** Where the servers keep their data. */
  readonly dataFolders: readonly string[]
  /** The names at the top of a release. */
  readonly packageNames: readonly string[]
}

/** Version and fingerprint. */
const releaseName = /^\d+\.\d+\.\d+.*-[0-9a-f]{10}(?:\.part)?$/

/** An ensemble without any transaction has at most the first, empty snapshot. */
export function hasData(folder: string): boolean {
  return (
    existsSync(join(folder, 'meta.properties')) ||
    namesIn(join(folder, 'version-2')).some((name) => /^(?:log\.|snapshot\.(?!0$))/.test(name))
  )
}

/** Removes all releases but `kept`. Data inside of one stays, with the folders above it. */
export function removeReleases({ folders, dataFolders, packageNames }: Installation, kept?: string): void {
  // By identity, because links and bind mounts give a folder other paths. A partition may be a link of its own.
  const dataPaths = dataFolders.flatMap((folder) => [folder, ...namesIn(folder).map((name) => join(folder, name))])
  const data = new Set(dataPaths.filter(existsSync).map((path) => identityOf(statSync(path, { bigint: true }))))
  const removeBelow = (folder: string, names: readonly string[], device: bigint): void => {
    const stats = lstatSync(folder, { bigint: true })
    if (!stats.isDirectory() || stats.dev !== device || data.has(identityOf(stats)) || hasData(folder)) return
    for (const path of names.map((name) => join(folder, name))) {
      const entry = lstatSync(path, { throwIfNoEntry: false })
      if (entry?.isDirectory()) removeBelow(path, namesIn(path), device)
      // The package has no links.
      else if (entry?.isFile()) rmSync(path)
    }
    removeIfEmpty(folder)
  }
  const releases = join(folders.program, 'releases')
  for (const name of namesIn(releases))
    if (name !== kept && releaseName.test(name)) removeBelow(join(releases, name), packageNames, statSync(releases, { bigint: true }).dev)
}

/** Returns those of the program's and the configuration's folder that stay, because they contain other files. */
export function removeInstallation(installation: Installation, { withData }: { withData: boolean }): string[] {
  const { program, config, data, logs } = installation.folders
  // An empty folder for data elsewhere may have been prepared for a disk.
  const emptied = withData ? [logs, ...([program, config].some((folder) => data.startsWith(`${folder}/`)) ? [data] : [])] : []
  if (withData) {
    for (const folder of [...installation.dataFolders, ...serviceNames.map((name) => join(logs, name))]) removeWhole(folder)
    removeEmpty(emptied)
  }
  removeReleases(installation)
  for (const link of ['current', 'current.new'].map((name) => join(program, name)))
    if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink()) rmSync(link)
  for (const file of namesIn(config).map((name) => join(config, name))) if (isWrittenByDeploy(file)) rmSync(file)
  removeEmpty([join(program, 'releases'), program, config, ...emptied])
  return [...new Set([program, config])].filter((folder) => namesIn(folder).length > 0)
}

const isWrittenByDeploy = (file: string): boolean =>
  /\/(?:zoo\.cfg|server\.properties)(?:\.new)?$/.test(file) &&
  lstatSync(file).isFile() &&
  readFileSync(file, 'utf8').startsWith(writtenMark)

/** A folder that is a link or a mount point loses its content, too. */
function removeWhole(folder: string): void {
  if (!existsSync(folder)) return
  const real = realpathSync(folder)
  for (const name of namesIn(real)) rmSync(join(real, name), { recursive: true, force: true })
  if (lstatSync(folder).isSymbolicLink()) rmSync(folder)
  else removeIfEmpty(folder)
}
/** The inner ones first. */
const removeEmpty = (folders: string[]): void => folders.sort().reverse().forEach(removeIfEmpty)
function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder)
  } catch (error) {
    if (!['ENOENT', 'ENOTEMPTY', 'ENOTDIR', 'EBUSY'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}
const namesIn = (folder: string): string[] => (existsSync(folder) && statSync(folder).isDirectory() ? readdirSync(folder) : [])
const identityOf = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`
