/** A whole document, as a table with filters and as JSON. */
import { writeJson } from '../../src/text/json.ts'
import { ActionIcon, Button, CopyButton, Group, SegmentedControl } from '@mantine/core'
import { useMemo, useState, type ReactNode } from 'react'
import { useLogs } from './context.ts'
import { filterValue, type Condition, type Value } from './filter.ts'
import { flat, markedText, valueText, type Hit } from './hits.ts'
import { Marked } from './marked.tsx'

const isScalar = (value: unknown): value is Value => ['string', 'number', 'boolean'].includes(typeof value)
function conditionFor(field: string, value: unknown): Condition | undefined {
  if (isScalar(value)) return { kind: 'is', field, value }
  return Array.isArray(value) && value.length > 0 && value.every(isScalar) ? { kind: 'one of', field, values: value } : undefined
}

function FieldActions({ field, value }: { field: string; value: unknown }): ReactNode {
  const { search, filter, toggleColumn } = useLogs()
  const condition = conditionFor(field, filterValue(value))
  const isShown = search.columns.some((column) => column.field === field)
  const actions: readonly (readonly [string, string, (() => void) | undefined])[] = [
    ['+', `Filter for this ${field}`, condition && (() => filter(condition))],
    ['−', `Filter out this ${field}`, condition && (() => filter(condition, true))],
    ['∃', `Filter for lines with ${field}`, () => filter({ kind: 'exists', field })],
    [isShown ? '×' : '▥', `${isShown ? 'Remove' : 'Add'} column ${field}`, () => toggleColumn(field)],
  ]
  return (
    <Group gap={2} wrap="nowrap">
      {actions.map(([sign, name, act]) => (
        <ActionIcon key={name} size="sm" variant="subtle" color="gray" aria-label={name} title={name} disabled={!act} onClick={act}>
          {sign}
        </ActionIcon>
      ))}
    </Group>
  )
}

function Copy({ name, text }: { name: string; text: string }): ReactNode {
  return (
    <CopyButton value={text}>
      {({ copied, copy }) => (
        <Button size="compact-xs" variant="default" onClick={copy}>
          {copied ? 'Copied' : name}
        </Button>
      )}
    </CopyButton>
  )
}

export function Document({ hit }: { hit: Hit }): ReactNode {
  const { search, change } = useLogs()
  const [view, setView] = useState('Table')
  const values = useMemo(() => flat({ ...hit._source, _index: hit._index, _id: hit._id }), [hit])
  const json = useMemo(() => writeJson({ _index: hit._index, _id: hit._id, _source: hit._source }, 2), [hit])
  return (
    <section className="document" aria-label="Details of the line">
      <Group gap="xs" mb="xs">
        <SegmentedControl size="xs" data={['Table', 'JSON']} value={view} onChange={setView} aria-label="View of the line" />
        {search.timeField !== '' && (
          <Button size="compact-xs" variant="default" onClick={() => change({ around: [hit._index, hit._id], same: [], isLive: false })}>
            Surrounding lines
          </Button>
        )}
        {values.has('message') && <Copy name="Copy message" text={valueText(values.get('message'))} />}
        <Copy name="Copy JSON" text={json} />
      </Group>
      {view === 'JSON' ? (
        <pre className="text">{json}</pre>
      ) : (
        <table aria-label="Fields of the line">
          <tbody>
            {[...values].map(([name, value]) => (
              <tr key={name}>
                <td>
                  <FieldActions field={name} value={value} />
                </td>
                <th scope="row">{name}</th>
                <td className="text">
                  <Marked text={markedText(hit, name, value)} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  )
}
