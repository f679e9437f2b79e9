/**
 * Random schedules of clients, log and coordinator. A failure names its seed. The simulation has to find bugs that are planted in the
 * machine.
 */
import { expect, test } from 'vitest'
import { ClassicGroup } from '../../../src/kafka/groups/classic/classic-group.ts'
import { Joining } from '../../../src/kafka/groups/classic/joining.ts'
import type { Member } from '../../../src/kafka/groups/classic/members.ts'
import { Rebalance } from '../../../src/kafka/groups/classic/rebalance.ts'
import { GroupMachine } from '../../../src/kafka/groups/group-machine.ts'
import type { GroupValue } from '../../../src/kafka/groups/offsets-records.ts'
import type { Input, JoinInput } from '../../../src/kafka/groups/steps.ts'
import { withBug } from '../../simulation/planted.ts'
import { Simulation } from './simulation.ts'

const seeds = Array.from({ length: Number(process.env.GROUP_SEEDS ?? 200) }, (_, index) => index + 1)
const faultyMs = 120_000

/** Seeds that fail, with the law they break. */
function failures(enough = Infinity): string[] {
  const found: string[] = []
  for (const seed of seeds) {
    try {
      new Simulation(seed).run(faultyMs)
    } catch (error) {
      found.push(`seed ${seed}: ${(error as Error).message}`)
      if (found.length >= enough) break
    }
  }
  return found
}

test(`every law holds for ${seeds.length} seeds`, () => {
  expect(failures()).toEqual([])
})

test('the same seed gives the same events', () => {
  const course = (seed: number) => {
    const simulation = new Simulation(seed)
    simulation.run(faultyMs)
    return [simulation.events, simulation.group.generation, simulation.log.length]
  }
  expect(course(7)).toEqual(course(7))
})

const find = async () => failures(1).join()
const withoutFencing = () =>
  withBug(
    Joining.prototype,
    'takeOver',
    (takeOver) =>
      function (this: never, input: JoinInput, member: Member) {
        takeOver.call(this, input as never, member as never, member.id as never)
      },
    find,
  )
const countsFailedAppends = () =>
  withBug(
    GroupMachine.prototype,
    'step',
    (step) =>
      function (this: never, input: Input) {
        return step.call(this, (input.kind === 'persisted' ? { ...input, errorCode: 0 } : input) as never)
      },
    find,
  )
const forgetsGeneration = () =>
  withBug(
    ClassicGroup.prototype,
    'replay',
    (replay) =>
      function (this: ClassicGroup, value: GroupValue) {
        replay.call(this as never, (this.state === 'CompletingRebalance' ? value : { ...value, generation: 0 }) as never)
      },
    find,
  )
const waitsForSyncForEver = () => withBug(Rebalance.prototype, 'syncDeadlinePassed', () => () => {}, find)
test.each([
  ['no fencing of static members', withoutFencing, /a static member keeps its identity/],
  ['a failed append counts', countsFailedAppends, /acknowledged|could not be appended|one assignment/],
  ['the generation is lost with the coordinator', forgetsGeneration, /generation never goes back/],
  ['members that never sync are waited for', waitsForSyncForEver, /answered by its deadline: a sync/],
])('a planted bug is found: %s', async (_, found, law) => {
  expect(await found()).toMatch(law)
})
