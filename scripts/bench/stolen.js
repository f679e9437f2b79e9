/** The host of a virtual machine may give its cores to others, which no process here shows. Linux counts that time as stolen. */
import { readFileSync } from 'node:fs'
import { onLinux } from './processes.js'

const shareMax = 0.03
const triesMax = 4

/** The returned function gives the stolen share of the time since this call. */
function stolenSince() {
  if (!onLinux) return () => 0
  // user, nice, system, idle, iowait, irq, softirq, steal
  const ticks = () => readFileSync('/proc/stat', 'utf8').split(/\s+/).slice(1, 9).map(Number)
  const before = ticks()
  return () => {
    const used = ticks().map((count, index) => count - before[index])
    return used[7] / used.reduce((sum, count) => sum + count)
  }
}

export function warnIfStolen() {
  const stolen = stolenSince()
  process.once('exit', () => {
    const share = stolen()
    if (share > shareMax)
      process.stderr.write(`WARNING: the host of this machine took ${Math.round(share * 100)} % of its time away. Measure again later\n`)
  })
}

/**
 * Repeats a measurement that the host has disturbed, and returns the result of the least disturbed one. The result itself has no say.
 * `prepare` runs before each try.
 */
export async function undisturbed(measure, prepare = () => {}) {
  let best
  for (let tries = 0; tries < triesMax && !(best?.share <= shareMax); tries++) {
    await prepare(tries)
    const stolen = stolenSince()
    const result = await measure()
    const share = stolen()
    if (!(best?.share <= share)) best = { result, share }
  }
  return best.result
}
