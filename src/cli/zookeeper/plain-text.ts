/** Prints a text file as UTF-8 with line feeds, for scripts that read settings from files saved on any system. */
import { linesOfText } from '../../text/text-file.ts'
import { UsageError } from '../../program/usage-error.ts'
import { readUserText } from '../../program/user-file.ts'

try {
  const lines = linesOfText(readUserText(process.argv[2], { otherwise: 'latin1' }))
  process.stdout.write(lines.map((line) => `${line}\n`).join(''))
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  process.stderr.write(`${error.message}\n`)
  process.exitCode = 2
}
