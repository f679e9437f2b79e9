/** Commands for the user to copy into another terminal, for the current folder. */
import { realpathSync } from 'node:fs'
import { delimiter, join, relative, sep } from 'node:path'
import { packagePath } from './package.ts'

/** Quotes a word for a shell if it has spaces or special characters. */
export function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}

/** The command for a script of `bin/`: its name if it is on the path, `npx` in a project that has the package, otherwise its path. */
export function typedCommand(
  name: string,
  {
    folder = process.cwd(),
    path = process.env['PATH'] ?? '',
    bin = packagePath('bin'),
  }: { folder?: string; path?: string; bin?: string } = {},
): string {
  const script = join(bin, name)
  const leadsHere = (candidate: string): boolean => {
    try {
      return realpathSync(candidate) === realpathSync(script)
    } catch {
      return false
    }
  }
  // npx puts the project's own folder on the path, but only for the command that it runs.
  const onPath = path
    .split(delimiter)
    .some((entry) => entry !== '' && !entry.endsWith(join('node_modules', '.bin')) && leadsHere(join(entry, name)))
  if (onPath) return name
  if (leadsHere(join(folder, 'node_modules', '.bin', name))) return `npx ${name}`
  const from = relative(folder, script)
  return quoted(from.startsWith('..') ? script : from.includes(sep) ? from : `.${sep}${from}`)
}
