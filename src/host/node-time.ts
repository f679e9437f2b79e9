/** Clock and timers on Node. */
import { performance } from 'node:perf_hooks'
import type { Clock, Timers } from './host.ts'

export const clock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
}

export const timers: Timers = {
  set(ms, then) {
    // setTimeout takes 31 bits. A longer delay would fire at once.
    const timer = setTimeout(then, Math.min(ms, 0x7fff_ffff)).unref()
    return { cancel: () => clearTimeout(timer) }
  },
  every(ms, then) {
    const timer = setInterval(then, Math.min(ms, 0x7fff_ffff)).unref()
    return { cancel: () => clearInterval(timer) }
  },
  endOfTurn: (then) => void setImmediate(then),
  afterPromises: (then) => process.nextTick(then),
  sleep: (ms) => new Promise((done) => setTimeout(done, ms)),
}
