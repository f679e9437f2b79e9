/** Tunes V8 for a server process. To be called before its code is loaded, because V8 keeps compiled code for each set of flags. */
import { setFlagsFromString } from 'node:v8'

/** A request passes through many small functions. Inlining more of them saves 5 to 10 % of the CPU for small requests. */
export function tuneForServer(): void {
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=2500')
  setFlagsFromString('--max-inlined-bytecode-size-absolute=8000')
}
export function tuneForBroker(): void {
  tuneForServer()
  // Received frames are outside of the heap. After every 32 MiB of them, V8 marks the heap again in many small steps. A broker's heap is
  // small, so marking it at once, when necessary, takes a few milliseconds. Measured with batches of 500 records of 1,000 bytes: 1.7 CPU
  // seconds for each GB instead of 3.7.
  setFlagsFromString('--no-incremental-marking')
  // Few young objects survive in a broker. Waking other threads for them doubles the pause.
  setFlagsFromString('--no-parallel-scavenge')
}
