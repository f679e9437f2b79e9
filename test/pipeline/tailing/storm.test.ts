/** Random rotations, kills and blocked outputs. `SEEDS=500` tries more of them. */
import { expect, test } from 'vitest'
import { log, programs, Scene } from './scene.ts'

const seeds = Array.from({ length: Number(process.env['SEEDS'] ?? 6) }, (_, index) => index + 1)

test.each(seeds)('each line has one place, and is sent again only after a kill (seed %i)', async (seed) => {
  const scene = new Scene(programs[seed % programs.length], seed)
  const { world } = scene
  const { random } = world
  const pattern = random.chance(0.5) ? log : `${log}*`
  const kills = random.chance(0.5)
  const hasGaps = random.chance(0.5)
  scene.lineSize = random.chance(0.3) ? 0 : 60
  if (random.chance(0.3)) scene.banner = `# ${'the same beginning '.repeat(random.below(100))}\n`
  let isOver = false
  const pause = (): Promise<void> => scene.pass(random.chance(0.4) ? world.between(0, 30) : world.between(30, 2_500))
  const repeat = async (step: () => void | Promise<void>): Promise<void> => {
    while (!isOver) await pause().then(step)
  }
  const writing = async (): Promise<void> => {
    while (!isOver) await scene.pass(world.between(0, 200)).then(() => scene.write(1 + random.below(8)))
  }
  /** Lines between the copy and the truncation exist only if they are read in time. */
  const endangered = new Set<number>()
  const gap = async (): Promise<void> => {
    const from = scene.count
    await scene.pass(world.between(0, 500))
    for (let number = from; number < scene.count; number++) endangered.add(number)
  }
  const rotate = async (): Promise<void> => {
    const stepMs = random.chance(0.5) ? 0.2 : world.between(0, 300)
    if (random.chance(0.5)) await scene.copyTruncate(stepMs, hasGaps ? gap : undefined)
    else await scene.rename().then(() => scene.pass(3 * stepMs).then(() => scene.reopen()))
    if (random.chance(0.4)) await scene.compress(`${log}.1`, stepMs)
  }
  const disturb = async (): Promise<void> => {
    if (random.chance(0.5)) scene.isBlocked = true
    else if (kills) scene.kill()
    else await scene.stop()
    await pause()
    if (scene.isBlocked) scene.isBlocked = false
    else await scene.start(pattern)
    await pause()
  }
  await scene.play(async () => {
    scene.write(1)
    await scene.start(pattern)
    await scene.pass(1_500)
    await Promise.all([writing(), repeat(rotate), repeat(disturb), scene.pass(20_000).then(() => (isOver = true))])
    await scene.pass(20_000)
    await scene.stop()
  })
  const places = new Map(scene.accepted.map(({ id, text }) => [id, text]))
  expect(scene.accepted.filter(({ id, text }) => places.get(id) !== text)).toEqual([])
  if (kills) scene.accepted.splice(0, Infinity, ...[...places].map(([id, text]) => ({ id, text })))
  const { numbers, written } = scene
  // The loss of such lines is named.
  const warnings = hasGaps ? [] : scene.warnings
  const found = new Set([...numbers, ...endangered])
  const doubled = numbers.filter((number, index) => numbers[index - 1] === number)
  expect({ missing: written.filter((number) => !found.has(number)), doubled, warnings }).toEqual({ missing: [], doubled: [], warnings: [] })
})
