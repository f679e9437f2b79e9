/** Symbolic links, on the real disk. */
import { appendFileSync, mkdirSync, renameSync, rmSync, symlinkSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { liveIo, start, temporaryFolder } from '../processor/live.ts'

test.each([
  ['stays, and its target is rotated as by the kubelet', ['0.log', '0.log', '0.log', '0.log']],
  ['moves from one dated file to the next', ['app-2026-12-23.log', 'app-2026-12-24.log', 'app-2026-12-25.log', 'app-2026-12-26.log']],
])('a link %s, while the program runs and while it is stopped', async (_, names) => {
  const folder = temporaryFolder()
  const [pods, link] = [join(folder, 'pods'), join(folder, 'container.log')]
  mkdirSync(pods)
  let [count, turn] = [0, 0]
  let target = join(pods, names[0])
  const write = (path = target): void => {
    appendFileSync(path, `line ${count++}\n`)
    // The clock of the file system is coarser than that of the program.
    utimesSync(path, new Date(), new Date(Date.now() + 2))
  }
  /** Returns the new name of the old file. */
  const rotate = (): string => {
    const next = join(pods, names[++turn])
    const old = next === target ? `${target}.20261226-12000${turn}` : target
    renameSync(target, old)
    target = next
    write()
    rmSync(link)
    symlinkSync(target, link)
    return old
  }
  write()
  symlinkSync(target, link)
  const io = liveIo(join(folder, 'data'))
  const config = `input { file { path => "${folder}/*.log" start_position => beginning stat_interval => "10 ms" } }`
  const first = start(config, { io })
  await first.arrival(1)
  const old = rotate()
  await first.arrival(2)
  write(old)
  await first.arrival(3)
  await first.stop()
  write()
  rotate()
  rotate()
  const second = start(config, { io })
  await second.arrival(3)
  await second.stop()
  const events = [...first.events, ...second.events]
  expect(events.map(({ message }) => String(message)).sort()).toEqual(Array.from({ length: count }, (__, index) => `line ${index}`))
  for (const event of events) expect(event).toMatchObject({ log: { file: { path: link } } })
})
