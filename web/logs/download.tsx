/** The lines of a search as a file. */
import { writeJson } from '../../src/text/json.ts'
import { Button, Menu, Text } from '@mantine/core'
import { useRef, useState, type ReactNode } from 'react'
import { numberText } from '../format.ts'
import { Failure } from '../parts/failure.tsx'
import { useLogs } from './context.ts'
import { csvOf } from './csv.ts'
import { flat, readPage, valueText, type Hit, type Question } from './hits.ts'

/** The file is put together in the browser's memory. */
const linesMax = 100_000
const pageSize = 5_000

function tableOf(hits: readonly Hit[], chosen: readonly string[]): (readonly string[])[] {
  const rows = hits.map((hit) => flat(hit._source ?? {}))
  const names = chosen.length > 0 ? chosen : [...new Set(rows.flatMap((row) => [...row.keys()]))].sort()
  return [names, ...rows.map((row) => names.map((name) => valueText(row.get(name))))]
}
export const jsonOf = (hits: readonly Hit[]): string =>
  `[\n${hits.map(({ _index, _id, _source }) => writeJson({ _index, _id, _source })).join(',\n')}\n]\n`

function save(name: string, type: string, text: string): void {
  const link = document.createElement('a')
  link.href = URL.createObjectURL(new Blob([text], { type }))
  link.download = name
  link.click()
  // By then, the browser has read the content.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000)
}

export function Download({ question }: { question: Question }): ReactNode {
  const { search } = useLogs()
  const [count, setCount] = useState<number>()
  const [error, setError] = useState<Error>()
  const running = useRef<AbortController>(undefined)
  const download = async (format: 'csv' | 'json'): Promise<void> => {
    const run = new AbortController()
    running.current = run
    setError(undefined)
    setCount(0)
    try {
      const hits: Hit[] = []
      let after: readonly unknown[] | undefined
      do {
        const page = await readPage(question, { after, size: pageSize, isPlain: true, signal: run.signal })
        hits.push(...page.hits)
        after = page.after
        setCount(hits.length)
      } while (after && hits.length < linesMax)
      const columns = search.columns.map(({ field }) => field)
      const names =
        columns.length === 0 || search.timeField === '' || columns.includes(search.timeField) ? columns : [search.timeField, ...columns]
      const name = search.index.replace(/[^\w.-]+/g, '') || 'logs'
      if (format === 'csv') save(`${name}.csv`, 'text/csv;charset=utf-8', csvOf(tableOf(hits.slice(0, linesMax), names)))
      else save(`${name}.json`, 'application/json', jsonOf(hits.slice(0, linesMax)))
    } catch (failure) {
      if (!run.signal.aborted) setError(failure as Error)
    }
    setCount(undefined)
  }
  if (count !== undefined)
    return (
      <Button size="compact-sm" variant="default" onClick={() => running.current?.abort()}>
        {numberText(count)} lines… Cancel
      </Button>
    )
  return (
    <>
      <Menu position="bottom-end">
        <Menu.Target>
          <Button size="compact-sm" variant="default">
            Download
          </Button>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Item onClick={() => void download('csv')}>CSV</Menu.Item>
          <Menu.Item onClick={() => void download('json')}>JSON</Menu.Item>
          <Text size="xs" c="dimmed" px="sm" py={4}>
            At most {numberText(linesMax)} lines
          </Text>
        </Menu.Dropdown>
      </Menu>
      <Failure error={error} />
    </>
  )
}
