/** The tables of `_cat`: text for people, with columns to choose and sort by, or JSON. */
import { matches } from '../body/names.ts'
import { illegalArgument } from '../body/errors.ts'
import type { ApiRequest } from '../body/request.ts'
import type { Answer } from './router.ts'

export interface Column<Row> {
  readonly name: string
  readonly aliases: readonly string[]
  readonly description: string
  /** Shown only on request. */
  readonly isExtra?: boolean
  readonly isRightAligned?: boolean
  readonly value: (row: Row, sizes: (bytes: number) => string) => string | number | undefined
}

/** Declares columns: `name`, `aliases` joined by commas, `description`; a `+` before the name hides it, a `>` aligns it to the right. */
export function column<Row>(name: string, aliases: string, description: string, value: Column<Row>['value']): Column<Row> {
  return {
    name: name.replace(/^[+>]+/, ''),
    aliases: aliases === '' ? [] : aliases.split(','),
    description,
    isExtra: /^[+>]*\+/.test(name),
    isRightAligned: /^[+>]*>/.test(name),
    value,
  }
}

export const catParams = 'h help v s format bytes time size ts local master_timeout cluster_manager_timeout'

export function catTable<Row>(request: ApiRequest, columns: readonly Column<Row>[], rows: readonly Row[]): Answer {
  if (request.flag('help')) return { body: help(columns) }
  const shown = chosen(request, columns)
  const sizes = sizeFormat(request)
  const cells = rows.map((row) => new Map(columns.map((one) => [one, one.value(row, sizes)])))
  sort(request, columns, cells, rows)
  const texts = cells.map((row) => shown.map(({ column: one }) => row.get(one)?.toString()))
  if (request.isStructured) return { body: texts.map((row) => Object.fromEntries(shown.map(({ title }, at) => [title, row[at] ?? null]))) }
  const lines = request.flag('v') ? [shown.map(({ title }) => title), ...texts] : texts
  return {
    body: aligned(
      lines,
      shown.map(({ column: one }) => one.isRightAligned === true),
    ),
  }
}

function help<Row>(columns: readonly Column<Row>[]): string {
  const rows = columns.map(({ name, aliases, description }) => [name, `| ${aliases.join(',') || '-'}`, `| ${description}`])
  return aligned(rows, [])
}

/** The columns of `h`, which may be patterns and short names. A short name is also used as the title. */
function chosen<Row>(request: ApiRequest, columns: readonly Column<Row>[]): { title: string; column: Column<Row> }[] {
  const requested = request.list('h')
  if (requested.length === 0) {
    const isWithTime = request.flag('ts', true)
    return columns
      .filter(({ name, isExtra }) => isExtra !== true && (isWithTime || (name !== 'epoch' && name !== 'timestamp')))
      .map((column) => ({ title: column.name, column }))
  }
  return requested.flatMap((name) => {
    const exact = columns.find((column) => column.name === name || column.aliases.includes(name))
    if (exact !== undefined) return [{ title: name, column: exact }]
    return columns.filter((column) => name.includes('*') && matches(name, column.name)).map((column) => ({ title: column.name, column }))
  })
}

function sort<Row>(request: ApiRequest, columns: readonly Column<Row>[], cells: Map<Column<Row>, unknown>[], rows: readonly Row[]): void {
  const keys = request.list('s').map((key) => {
    const [name, order] = key.split(':')
    const column = columns.find((one) => one.name === name || one.aliases.includes(name!))
    if (column === undefined) throw illegalArgument(`Unable to sort by unknown sort key \`${name}\``)
    return { column, sign: order === 'desc' ? -1 : 1 }
  })
  if (keys.length === 0) return
  // Sizes are sorted as numbers of bytes, not by their text.
  const values = new Map(
    cells.map((cell, at) => [cell, new Map(keys.map(({ column }) => [column, column.value(rows[at], (bytes) => String(bytes))]))]),
  )
  cells.sort((a, b) => {
    for (const { column, sign } of keys) {
      const order = compare(values.get(a)!.get(column), values.get(b)!.get(column))
      if (order !== 0) return order * sign
    }
    return 0
  })
}

function compare(a: string | number | undefined, b: string | number | undefined): number {
  if (a === b) return 0
  if (a === undefined) return -1
  if (b === undefined) return 1
  const [x, y] = [Number(a), Number(b)]
  if (!Number.isNaN(x) && !Number.isNaN(y) && a !== '' && b !== '') return x - y
  return String(a) < String(b) ? -1 : 1
}

function aligned(rows: readonly (readonly (string | undefined)[])[], isRight: readonly boolean[]): string {
  const widths: number[] = []
  for (const row of rows) for (const [at, cell = ''] of row.entries()) widths[at] = Math.max(widths[at] ?? 0, cell.length)
  return rows
    .map((row) => {
      const cells = row.map((cell = '', at) => {
        if (isRight[at]) return cell.padStart(widths[at])
        return at === row.length - 1 ? cell : cell.padEnd(widths[at])
      })
      return `${cells.join(' ')}\n`
    })
    .join('')
}

const units = ['b', 'kb', 'mb', 'gb', 'tb', 'pb']

/** `4.5kb`; with `bytes=kb`, the whole number of that unit. */
function sizeFormat(request: ApiRequest): (bytes: number) => string {
  const unit = request.text('bytes')
  if (unit !== undefined) {
    const power = unit === 'b' ? 0 : units.findIndex((one) => one === unit || one[0] === unit)
    if (power === -1) throw illegalArgument(`failed to parse setting [bytes] with value [${unit}] as a size unit`)
    return (bytes) => String(Math.floor(bytes / 1024 ** power))
  }
  return shownSize
}
function shownSize(bytes: number): string {
  const power = Math.min(units.length - 1, bytes < 1024 ? 0 : Math.floor(Math.log2(bytes) / 10))
  const value = bytes / 1024 ** power
  return `${Number.isInteger(value) ? value : (Math.floor(value * 10) / 10).toString()}${units[power]}`
}
