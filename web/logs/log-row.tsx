/** One line of the table, and its document when it is open. */
import { isNumeric } from '../../src/text/numbers.ts'
import { ActionIcon } from '@mantine/core'
import { memo, useMemo, type ReactNode } from 'react'
import { timeText } from '../format.ts'
import type { ShownColumn } from './address.ts'
import { Document } from './document.tsx'
import { flat, keyOf, markedText, valueText, type Hit } from './hits.ts'
import { Marked } from './marked.tsx'
import { markStart } from './request.ts'

/** A row shows the beginning of a long text. The document below it has all. */
const rowTextMax = 5_000

/** Where the match lies below the lines in sight, its own line follows the first one: a stack trace shows why it was found. */
function begun(text: string, lines: number): string {
  const found = text.indexOf(markStart)
  const start = text.lastIndexOf('\n', found) + 1
  const isBelow = lines > 1 && found !== -1 && text.slice(0, start).split('\n', lines + 1).length > lines
  const shown = isBelow ? `${text.slice(0, text.indexOf('\n'))}\n… ${text.slice(start).trimStart()}` : text
  return shown.length > rowTextMax ? `${shown.slice(0, rowTextMax)}…` : shown
}
/** The message, or all fields where there is none. */
function summary(hit: Hit, values: ReadonlyMap<string, unknown>, lines: number): ReactNode {
  const message = values.get('message')
  if (message !== undefined) return <Marked text={begun(markedText(hit, 'message', message), lines)} />
  return [...values].slice(0, 50).map(([name, value]) => (
    <span key={name}>
      <b>{name}</b> <Marked text={begun(markedText(hit, name, value), lines)} />{' '}
    </span>
  ))
}
function timeCell(value: unknown): string {
  const ms = isNumeric(value) ? Number(value) : Date.parse(String(value))
  return Number.isNaN(ms) ? valueText(value) : timeText(ms)
}

interface RowProps {
  readonly hit: Hit
  readonly columns: readonly ShownColumn[]
  readonly dates: ReadonlySet<string>
  readonly timeField: string
  readonly lines: number
  readonly isOpen: boolean
  readonly isAnchor: boolean
  readonly toggle: (key: string) => void
}
export const LogRow = memo(function LogRow({ hit, columns, dates, timeField, lines, isOpen, isAnchor, toggle }: RowProps): ReactNode {
  const values = useMemo(() => flat(hit._source ?? {}), [hit])
  const key = keyOf(hit)
  return (
    <>
      <div
        className={`log-row${isAnchor ? ' anchor' : ''}`}
        role="row"
        onClick={() => {
          // A click that selects text does not open the line.
          if (window.getSelection()?.isCollapsed !== false) toggle(key)
        }}
      >
        <div role="cell">
          <ActionIcon
            size="xs"
            variant="subtle"
            color="gray"
            aria-expanded={isOpen}
            aria-label="Details"
            onClick={(event) => {
              event.stopPropagation()
              toggle(key)
            }}
          >
            {isOpen ? '▾' : '▸'}
          </ActionIcon>
        </div>
        {timeField !== '' && (
          <div role="cell" className="time">
            {timeCell(values.get(timeField))}
          </div>
        )}
        {columns.length === 0 ? (
          <div role="cell" className="clamped">
            {summary(hit, values, lines)}
          </div>
        ) : (
          columns.map(({ field }) => (
            <div role="cell" className="clamped" key={field}>
              {dates.has(field) ? timeCell(values.get(field)) : <Marked text={begun(markedText(hit, field, values.get(field)), lines)} />}
            </div>
          ))
        )}
      </div>
      {isOpen && (
        <div role="row">
          <div role="cell">
            <Document hit={hit} />
          </div>
        </div>
      )}
    </>
  )
})
