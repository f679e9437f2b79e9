/** The lines before and after one line. */
import { Button, Chip, Group, Loader, Text } from '@mantine/core'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useMemo, useState, type ReactNode } from 'react'
import { Failure } from '../parts/failure.tsx'
import { useLogs } from './context.ts'
import { filterQuery, filterValue, type Value } from './filter.ts'
import { flat, keyOf, search as ask, type Hit } from './hits.ts'
import { LogTable } from './log-table.tsx'
import { all, sortOf } from './request.ts'
import { RowHeight } from './row-height.tsx'

const step = 50
/** Where a line comes from. */
const origins = [
  'file',
  'log.file.path',
  'host',
  'host.name',
  'hostname',
  'service',
  'service.name',
  'program',
  'container.id',
  'kubernetes.pod.name',
]

export function Surrounding({ around: [index, id] }: { around: readonly [string, string] }): ReactNode {
  const { search, change, fields } = useLogs()
  const { timeField, same } = search
  const [counts, setCounts] = useState({ newer: step, older: step })
  const pinned = search.filters.filter(({ isPinned, isDisabled }) => isPinned && !isDisabled)
  const { data, error, isFetching } = useQuery({
    queryKey: ['around', search.index, index, id, timeField, pinned, same, counts],
    placeholderData: keepPreviousData,
    queryFn: async ({ signal }) => {
      const sorted = (isAscending: boolean): ReturnType<typeof sortOf> => sortOf({ ...search, sort: '', isAscending }, fields)
      const found = await ask(index, { query: { ids: { values: [id] } }, sort: sorted(false), size: 1 }, signal)
      const [line] = found.hits.hits
      if (!line) throw new Error(`The line ${id} is no longer in ${index}`)
      const values = flat(line._source ?? {})
      const shared = same.map((name) => {
        const field = fields.find((one) => one.name === name)?.exact ?? name
        return filterQuery({ condition: { kind: 'is', field, value: filterValue(values.get(name)) as Value } })
      })
      const at = line.sort![0]
      const format = typeof at === 'string' ? 'strict_date_optional_time_nanos' : 'epoch_millis'
      const side = async (isNewer: boolean, size: number): Promise<readonly Hit[]> => {
        // Lines of the same moment count as older ones.
        const range = { range: { [timeField]: { [isNewer ? 'gt' : 'lte']: at, format } } }
        const query = all([range, ...pinned.map(filterQuery), ...shared])
        return (await ask(search.index, { query, sort: sorted(isNewer), size, track_total_hits: false }, signal)).hits.hits
      }
      const [newer, older] = await Promise.all([side(true, counts.newer), side(false, counts.older)])
      const isAmong = older.some((hit) => keyOf(hit) === keyOf(line))
      return {
        line,
        origins: origins.filter((name) => typeof values.get(name) === 'string'),
        hits: [...newer.toReversed(), ...(isAmong ? older : [line, ...older])],
        hasNewer: newer.length === counts.newer,
        hasOlder: older.length === counts.older,
      }
    },
  })
  const hits = useMemo(() => data?.hits ?? [], [data])
  return (
    <>
      <Group gap="xs">
        <Button size="compact-sm" onClick={() => change({ around: undefined, same: [] })}>
          Back to the search
        </Button>
        {data?.hasNewer && (
          <Button
            size="compact-sm"
            variant="default"
            loading={isFetching}
            onClick={() => setCounts({ ...counts, newer: counts.newer + step * 2 })}
          >
            More newer lines
          </Button>
        )}
        {data?.origins.map((name) => (
          <Chip
            key={name}
            size="xs"
            checked={same.includes(name)}
            onChange={(isSame) => change({ same: isSame ? [...same, name] : same.filter((one) => one !== name) })}
          >
            Same {name}
          </Chip>
        ))}
        <Text size="sm" c="dimmed" flex={1}>
          All lines around this one, whatever the search was.
        </Text>
        <RowHeight />
      </Group>
      <Failure error={error} />
      {!data && !error && <Loader aria-label="Loading" />}
      {data && (
        <LogTable
          hits={hits}
          anchor={keyOf(data.line)}
          footer={
            data.hasOlder && (
              <Button
                m="sm"
                size="xs"
                variant="default"
                loading={isFetching}
                onClick={() => setCounts({ ...counts, older: counts.older + step * 2 })}
              >
                More older lines
              </Button>
            )
          }
        />
      )}
    </>
  )
}
