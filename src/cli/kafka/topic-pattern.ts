/** Chooses topics by a Java pattern, like Apache's tools: it must match the whole name, and a comma outside of `{1,3}` means "or". */
import { JavaPattern, JavaPatternError } from '../../text/java-pattern/java-pattern.ts'
import { OptionError } from '../tool/options.ts'

export function topicPattern(text: string): (name: string) => boolean {
  const source = text
    .trim()
    .replaceAll(' ', '')
    .replace(/\{\d+,\d*\}|,/g, (found) => (found === ',' ? '|' : found))
    .replace(/^["']+|["']+$/g, '')
  try {
    const pattern = new JavaPattern(source)
    return (name) => pattern.matches(name)
  } catch (error) {
    if (!(error instanceof JavaPatternError)) throw error
    throw new OptionError(
      error.kind === 'invalid' ? `${source} is an invalid regex.` : `The regex ${source} cannot be used: ${error.message}.`,
    )
  }
}
