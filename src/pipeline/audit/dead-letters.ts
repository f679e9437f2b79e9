/** Reads the files of the processor's dead letters. */
import type { Disk } from '../../host/host.ts'
import { linesOf } from './lines.ts'
import { originOf, type Origin } from './origins.ts'

/** The origins of the dead letters, by the ids of their events. */
export async function deadLettersIn(disk: Disk, paths: readonly string[]): Promise<Map<string, Origin | undefined>> {
  const letters = new Map<string, Origin | undefined>()
  for (const path of paths)
    for await (const { line } of linesOf(disk, path))
      try {
        const { id, event } = JSON.parse(line.toString()) as { id?: unknown; event?: unknown }
        if (typeof id === 'string') letters.set(id, originOf(event))
      } catch {
        // A crash left a part of this line. Its event was read again, and has a later line.
      }
  return letters
}
