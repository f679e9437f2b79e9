import { expect, test } from 'vitest'
import { Polling } from '../../src/host/polling.ts'

const turnMs = 0.01

/** An event loop whose turns take `turnMs`. */
function aLoop(requestSize = 100) {
  let now = 0
  let due: (() => void)[] = []
  const polling = new Polling({ now: () => now, monotonic: () => now }, { endOfTurn: (then) => void due.push(then) })
  /** Responds to one connection, and receives from another one or the same after `ms`. Returns how long the loop was awake meanwhile. */
  const exchange = (to: object, ms: number, from = to): number => {
    polling.responded(to)
    const end = now + ms
    let turns = 0
    for (; due.length > 0 && now + turnMs / 2 < end; turns++) {
      now += turnMs
      const running = due
      due = []
      for (const run of running) run()
    }
    now = end
    polling.received(from, requestSize)
    return turns * turnMs
  }
  const awakeMs = (count: number, one: (index: number) => number): number =>
    Array.from({ length: count }, (_, index) => one(index)).reduce((sum, ms) => sum + ms)
  return { exchange, awakeMs }
}
const [client, other] = [{}, {}]

test('the loop stays awake for a quick client', () => {
  const { exchange, awakeMs } = aLoop()
  expect(awakeMs(1_000, () => exchange(client, 0.05))).toBeCloseTo(50)
})

test('the loop falls asleep when the client stops', () => {
  const { exchange } = aLoop()
  exchange(client, 0.05)
  expect(exchange(client, 1_000)).toBeLessThan(0.25)
})

test('the loop sleeps between large requests', () => {
  const { exchange, awakeMs } = aLoop(500_000)
  // The size is known from the first request on.
  awakeMs(2, () => exchange(client, 0.05))
  expect(awakeMs(100, () => exchange(client, 0.05))).toBe(0)
})

test('slow clients and several clients cost less than a microsecond for each response', () => {
  const slow = aLoop()
  expect(slow.awakeMs(10_000, () => slow.exchange(client, 1))).toBeLessThan(10)
  const several = aLoop()
  const inTurn = (index: number): number => (index % 2 ? several.exchange(client, 0.05, other) : several.exchange(other, 0.05, client))
  expect(several.awakeMs(10_000, inTurn)).toBeLessThan(10)
})

test('polling begins again when a client becomes quick, and survives its pauses', () => {
  const { exchange, awakeMs } = aLoop()
  awakeMs(10_000, () => exchange(client, 1))
  awakeMs(1_100, () => exchange(client, 0.05))
  expect(awakeMs(1_000, (index) => exchange(client, index % 100 === 99 ? 5 : 0.05))).toBeGreaterThan(48)
})
