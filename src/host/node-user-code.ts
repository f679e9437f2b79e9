/**
 * Runs JavaScript of a configuration so that its later failures do not end the process. Node carries the owner of the code along to each
 * promise, timer and callback that the code creates.
 */
import type { UserCodeRunner } from './host.ts'
import { nodeWatchdog, ownerOfCode } from './node-watchdog.ts'

type Callback = (...args: unknown[]) => void

function onUncaught(error: unknown): void {
  const report = ownerOfCode.getStore()
  if (report) return report(error)
  // A bug of the program ends the process, as it does without this listener.
  if (process.listenerCount('uncaughtException') > 1) return
  process.off('uncaughtException', onUncaught)
  process.nextTick(() => {
    throw error
  })
}

export const nodeUserCode: UserCodeRunner = (limitMs, report) => {
  if (!process.listeners('uncaughtException').includes(onUncaught)) process.on('uncaughtException', onUncaught)
  const watchdog = nodeWatchdog()
  let isClosed = false
  /** A callback that was stopped is not called again. */
  const guarded = (callback: Callback): Callback => {
    let isStopped = false
    return function (this: NodeJS.Timeout | undefined, ...args) {
      if (isClosed || isStopped) return clearInterval(this)
      try {
        isStopped = !watchdog(() => callback.apply(this, args), limitMs)
        if (isStopped) report(new Error(`a timer ran for more than ${limitMs} ms and was stopped`))
      } catch (error) {
        report(error)
      }
    }
  }
  const guarding = <T extends (callback: Callback, ...rest: never[]) => unknown>(set: T): T =>
    // A proxy keeps the properties that `util.promisify` looks for.
    new Proxy(set, { apply: (_, __, [callback, ...rest]) => set(guarded(callback as Callback), ...(rest as never[])) })
  return {
    globals: {
      setTimeout: guarding(setTimeout),
      setInterval: guarding(setInterval),
      setImmediate: guarding(setImmediate),
      queueMicrotask: guarding(queueMicrotask),
    },
    run: (work) => ownerOfCode.run(report, work),
    close: () => void (isClosed = true),
  }
}
