/**
 * Removes comments behind values in files of `java.util.Properties`: `tickTime=2000   # heartbeat`. Java only knows comments on lines of
 * their own and reads such a comment as part of the value. Many tutorials write them, so a blank and `#` begin a comment here. `\#` belongs
 * to the value, as in Java.
 */
import { keyEnd, endsInOddBackslashes, parseProperties } from './properties.ts'

interface TrailingComment {
  key: string
  line: number
  /** The text from its `#` on. */
  comment: string
}
interface WithoutComments {
  /** The text without the comments, with the same number of lines. */
  text: string
  removed: readonly TrailingComment[]
  /** Apparent comments that belong to a value, because `exists` found a file or folder of that name. */
  kept: readonly TrailingComment[]
}

/** Keys whose values are passwords, names or patterns of free choice. There, ` #` belongs to the value. */
const freeText =
  /jaas|password|secret|credential|(private|master|keystore)\.key|certificate|superdigest|^super\.users$|\.rules$|\.rack$|^(client|group|group\.instance|transactional)\.id$|separator$|marker$|literal$/i
export const isFreeText = (key: string): boolean => freeText.test(key)

/** A blank that is not escaped, and a `#`. `\s` also matches the special blanks in text copied from web pages. */
const commentStart = /(?<=(?:^|[^\\])(?:\\\\)*)\s+#/

/** `exists` tells whether a file or folder exists: a path that contains ` #` stays whole. */
export function withoutTrailingComments(text: string, exists: (path: string) => boolean): WithoutComments {
  const removed: TrailingComment[] = []
  const kept: TrailingComment[] = []
  // The parts alternate between the text of a line and its line end.
  const parts = text.split(/(\r\n|\n|\r)/)
  const lineCount = (parts.length + 1) / 2
  for (let first = 0; first < lineCount; first++) {
    const entry = parts[2 * first].trimStart()
    if (entry === '' || entry[0] === '#' || entry[0] === '!') continue
    const key = entry.slice(0, keyEnd(entry))
    let last = first
    while (last + 1 < lineCount && endsInOddBackslashes(parts[2 * last])) last++
    if (!isFreeText(key))
      for (let line = first; line <= last; line++) {
        const whole = parts[2 * line]
        const from = line === first ? whole.length - entry.length + key.length : whole.length - whole.trimStart().length
        const found = commentStart.exec(whole.slice(from))
        if (!found) continue
        const comment = { key, line: line + 1, comment: whole.slice(from + found.index).trim() }
        if (namesExisting(parts.slice(2 * first, 2 * last + 1).join(''), exists)) kept.push(comment)
        else {
          removed.push(comment)
          parts[2 * line] = whole.slice(0, from + found.index)
          // A backslash at the end of a comment continues nothing.
          last = line
        }
        break
      }
    first = last
  }
  return { text: parts.join(''), removed, kept }
}

/** Whether the value as Java reads it, or one element of its list, is an existing file or folder with ` #` in its name. */
function namesExisting(entry: string, exists: (path: string) => boolean): boolean {
  let value: string
  try {
    value = parseProperties(entry)[0].value.trim()
  } catch {
    return false // A malformed escape, possibly in the comment.
  }
  return [value, ...value.split(',')].some((path) => /\s#/.test(path) && exists(path.trim()))
}

/** Messages about the comments of a file: one line for all that were removed, and one for each that was kept. */
export function commentNotices(file: string, { removed, kept }: WithoutComments): string[] {
  const notices = kept.map(
    ({ key, line, comment }) =>
      `${file}:${line}: "${comment}" belongs to the value of ${key}, because there is a file or folder of that name. Rename it to make this a comment`,
  )
  if (removed.length === 0) return notices
  const places = removed.map(({ key, line }) => `${key} (line ${line})`).join(', ')
  return [...notices, `${file}: a blank and # begin a comment behind the value of ${places}. Write \\# where # belongs to the value`]
}
