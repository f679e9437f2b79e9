/** Bytes as text, JSON, hexadecimal or a number. The first one that fits is chosen. */
import { isNumeric } from '../../src/text/numbers.ts'
import { readJson, writeJson } from '../../src/text/json.ts'
import { Group, SegmentedControl, Text } from '@mantine/core'
import { useMemo, useState, type ReactNode } from 'react'
import type { Bytes } from '../../src/console/model.ts'
import { sizeText } from '../format.ts'

export function bytesOf(bytes: Exclude<Bytes, null>): Uint8Array {
  return 'text' in bytes ? new TextEncoder().encode(bytes.text) : Uint8Array.from(atob(bytes.base64), (one) => one.charCodeAt(0))
}
/** A line for a table. */
export function lineOf(bytes: Bytes): string {
  if (bytes === null) return 'null'
  if ('text' in bytes) return bytes.text.slice(0, 500)
  return [...bytesOf(bytes).subarray(0, 32)].map((one) => one.toString(16).padStart(2, '0')).join(' ')
}
function hexOf(bytes: Uint8Array): string {
  const lines = []
  for (let at = 0; at < bytes.length; at += 16) {
    const row = [...bytes.subarray(at, at + 16)]
    const hex = row.map((one) => one.toString(16).padStart(2, '0')).join(' ')
    const text = row.map((one) => (one >= 32 && one < 127 ? String.fromCharCode(one) : '.')).join('')
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hex.padEnd(47)}  ${text}`)
  }
  return lines.join('\n')
}
function numberOf(bytes: Uint8Array): string | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (bytes.length === 4) return `int ${view.getInt32(0).toLocaleString('en')}\nfloat ${view.getFloat32(0)}`
  if (bytes.length === 8) return `long ${view.getBigInt64(0).toLocaleString('en')}\ndouble ${view.getFloat64(0)}`
  return undefined
}
function viewsOf(bytes: Exclude<Bytes, null>): Map<string, () => string> {
  const views = new Map<string, () => string>()
  const raw = bytesOf(bytes)
  if ('text' in bytes) {
    try {
      const value = readJson(bytes.text)
      if (typeof value === 'object' && !isNumeric(value)) views.set('JSON', () => writeJson(value, 2))
    } catch {
      // Plain text.
    }
    views.set('Text', () => bytes.text)
  }
  const number = numberOf(raw)
  if (number !== undefined) views.set('Number', () => number)
  views.set('Hex', () => hexOf(raw))
  return views
}

export function BytesView({ name, bytes }: { name: string; bytes: Bytes }): ReactNode {
  const views = useMemo(() => (bytes === null ? undefined : viewsOf(bytes)), [bytes])
  const [chosen, choose] = useState<string>()
  if (bytes === null || !views)
    return (
      <Text size="sm">
        {name}: <i>null</i>
      </Text>
    )
  const current = chosen !== undefined && views.has(chosen) ? chosen : [...views.keys()][0]
  return (
    <section aria-label={name}>
      <Group gap="sm" mb={4}>
        <Text size="sm" fw={600}>
          {name}
        </Text>
        <Text size="xs" c="dimmed">
          {sizeText(bytes.size)}
        </Text>
        <SegmentedControl size="xs" data={[...views.keys()]} value={current} onChange={choose} aria-label={`View of ${name}`} />
      </Group>
      <pre className="text">{views.get(current)!()}</pre>
    </section>
  )
}
