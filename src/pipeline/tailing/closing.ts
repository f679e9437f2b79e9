/** The end of a file: it is closed, given up and at last forgotten. Bytes that were seen and not read are named in a warning. */
import { dirname } from 'node:path'
import type { Catalog } from './catalog.ts'
import { isDetached } from './file-state.ts'
import type { Folders } from './folders.ts'
import type { FollowedFile } from './followed-file.ts'
import type { LogFile } from './log-file.ts'

/** After how many ms an open file is closed. Except for `openMs`, they count from its last change, and it is read to its end first. */
export interface Closing {
  readonly insideMs: number
  readonly renamedMs: number
  readonly removedMs: number
  readonly openMs: number
}
/** A folder that is empty or missing may be on a disk that is not mounted. */
const unmountedMs = 30 * 86_400_000

export async function closeIfDue(catalog: Catalog, one: FollowedFile, file: LogFile, closing: Closing): Promise<void> {
  const isInside = one.place === 'inside'
  if (one.isFinal && !one.hasUnread) reportLoss(catalog, one, 'its copy lacks them')
  if (catalog.now - one.openedAt <= closing.openMs) {
    const isUndecided = one.isBlank && one.diskSize > 0 && !one.isCertainCopy && catalog.isPending
    // A copy outside the pattern takes the place of its original when that is closed.
    const isAwaited = !isInside && one.copied?.original.place === 'outside'
    if (one.hasUnread || one.isOverwritten || isUndecided || isAwaited) return
    const isDone = !one.isBlank && (file.isCompressed || one.isFinal)
    const idleMs = isDone ? 0 : isInside ? closing.insideMs : (await file.isRemoved()) ? closing.removedMs : closing.renamedMs
    if (catalog.now - one.changedAt < idleMs || (await file.size()) !== one.diskSize) return
    if (isDone && file.isCut) catalog.warn('a compressed file is damaged or incomplete', one.location, { fromByte: one.position })
  }
  await one.close()
  if (isInside) return
  if (one.hasUnread) catalog.place(one, 'missing')
  else await leave(catalog, one)
}

/** For a missing content whose file was not found. `isNews`: it went missing before this run. */
export async function giveUp(catalog: Catalog, one: FollowedFile, isNews: boolean): Promise<void> {
  const { state } = one
  const because = isDetached(state) ? 'it was truncated or replaced, and no copy was found' : 'it was removed or moved, and not found again'
  if (isNews && one.unreadSize === 0 && !one.isBlank && state.finalSize === undefined)
    catalog.host.logger.warn('a file disappeared while this program was not running; any lines written to it meanwhile are lost', {
      path: state.path,
      fromByte: one.position,
      because,
    })
  reportLoss(catalog, one, because)
  await leave(catalog, one)
}
async function leave(catalog: Catalog, one: FollowedFile): Promise<void> {
  if (one.isBlank) await catalog.forget(one)
  else catalog.place(one, 'gone')
}
function reportLoss(catalog: Catalog, { state, position, unreadSize }: FollowedFile, because: string): void {
  if (unreadSize === 0) return
  catalog.host.logger.warn('lines of a file are lost before they were read; keep rotated files longer, next to the log', {
    path: state.path,
    fromByte: position,
    bytes: unreadSize,
    because,
  })
  catalog.lostSize += unreadSize
  state.size = position
  catalog.states.changed()
}

export async function forgetIfDue(catalog: Catalog, one: FollowedFile, folders: Folders, rememberMs: number): Promise<void> {
  const { goneMs = Infinity, path } = one.state
  const ageMs = catalog.host.clock.now() - goneMs
  if (ageMs > rememberMs && (ageMs > unmountedMs || !(await folders.isEmpty(dirname(path))))) await catalog.forget(one)
}
