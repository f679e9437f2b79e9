/**
 * The CSV files of `kafka-consumer-groups.sh --reset-offsets`: `topic,partition,offset`, or `group,topic,partition,offset` for several
 * groups.
 */
import { linesOfText } from '../../text/text-file.ts'
import type { PartitionOffset } from '../../kafka/admin/offset-reset.ts'
import { OptionError } from '../tool/options.ts'
import { readUserText } from '../../program/user-file.ts'

const columns = ['group', 'topic', 'partition', 'offset']
/** Spreadsheets separate by semicolons or tabs where the comma belongs to numbers. Topics hold none of the three. */
const separators = [',', ';', '\t']

/** The offsets of each group in the file, whichever are expected. Lines without a group belong to the only group of `groups`. */
export function readResetFile(file: string, groups: readonly string[]): Map<string, PartitionOffset[]> {
  const lines = linesOfText(readUserText(file))
    .map((text, index) => ({ text, number: index + 1 }))
    .filter(({ text }) => text.trim() !== '')
  // The first line of a spreadsheet's file may name the separator.
  const named = /^sep=(.)$/i.exec(lines[0]?.text ?? '')?.[1]
  if (named !== undefined) lines.shift()
  const separator = named ?? separators.find((one) => cellsOf(lines[0]?.text ?? '', one).length >= 3) ?? ','
  const resets = new Map<string, Map<string, PartitionOffset>>()
  for (const [index, { text, number }] of lines.entries()) {
    const cells = cellsOf(text, separator)
    // A row without content.
    if (cells.length === 0) continue
    if (index === 0 && cells.join().toLowerCase() === columns.slice(-cells.length).join()) continue
    const [topic, partition, offset] = cells.slice(-3)
    const group = cells.length === 4 ? cells[0] : undefined
    if (cells.length < 3 || cells.length > 4 || topic === '' || !/^\d+$/.test(partition) || !/^-?\d+$/.test(offset))
      throw new OptionError(
        `${file}:${number}: topic,partition,offset or group,topic,partition,offset is expected, and '${text}' was found`,
      )
    if (group === undefined && groups.length !== 1)
      throw new OptionError(
        `${file}:${number}: '${text}' does not say which group it is for. Name one group with --group, or write group,topic,partition,offset`,
      )
    const owner = group ?? groups[0]
    const own = resets.get(owner) ?? new Map<string, PartitionOffset>()
    resets.set(owner, own.set(`${topic}-${Number(partition)}`, { topic, partition: Number(partition), offset: Number(offset) }))
  }
  if (resets.size === 0)
    throw new OptionError(`${file} holds no offsets: lines with topic,partition,offset or group,topic,partition,offset are expected`)
  return new Map([...resets].map(([group, own]) => [group, [...own.values()]]))
}

/** The cells of a line without the quotes around them (a quote inside is doubled), and without empty ones at its end. */
function cellsOf(line: string, separator: string): string[] {
  const cells: string[] = []
  let cell = ''
  let isQuoted = false
  for (let at = 0; at < line.length; at++) {
    const char = line[at]
    if (isQuoted && char === '"' && line[at + 1] === '"') cell += line[++at]
    else if (char === '"' && (isQuoted || cell.trim() === '')) isQuoted = !isQuoted
    else if (char === separator && !isQuoted) {
      cells.push(cell.trim())
      cell = ''
    } else cell += char
  }
  cells.push(cell.trim())
  while (cells.at(-1) === '') cells.pop()
  return cells
}

/** Lines that `readResetFile` takes back; with `withGroup` each names its group. */
export function formatResets(resets: readonly (PartitionOffset & { groupId: string })[], { withGroup }: { withGroup: boolean }): string {
  const quoted = (text: string): string => (/[",;\s]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text)
  return resets
    .map(({ groupId, topic, partition, offset }) => `${withGroup ? `${quoted(groupId)},` : ''}${topic},${partition},${offset}\n`)
    .join('')
}
