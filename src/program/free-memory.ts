/** Gives memory that a server has freed back to the system. */
import { systemCalls } from '../host/system-calls.ts'

/** A busy broker stands still for 1 to 3 ms each time, and gets the pages again when it needs them. */
const intervalMs = 10_000

/**
 * The launchers tell glibc to keep freed buffers, because the next request needs one again. Without this, a process would stay as large
 * as it was at its busiest moment.
 */
export function releaseFreeMemoryRegularly(): void {
  setInterval(() => systemCalls()?.releaseFreeMemory(), intervalMs).unref()
}
