import type { Timers } from '../../host/host.ts'

/**
 * Waits for `blocked`, and runs `work` every `everyMs` until then. Scans go on in this way while an output takes nothing, because only an
 * open file survives its rotation. No `work` is running when this returns.
 */
export async function meanwhile<T>(blocked: Promise<T>, timers: Timers, everyMs: number, work: () => Promise<void>): Promise<T> {
  let isSettled = false
  let wake = (): void => {}
  const settle = (): void => {
    isSettled = true
    wake()
  }
  blocked.then(settle, settle)
  while (!isSettled) {
    const timer = timers.set(everyMs, () => wake())
    await new Promise<void>((done) => (wake = done))
    timer.cancel()
    if (!isSettled) await work()
  }
  return blocked
}
