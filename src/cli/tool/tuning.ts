/** Tunes V8 for a server process. To be called before its code is loaded, because V8 keeps compiled code for each set of flags. */
import { setFlagsFromString } from 'node:v8'

/** A request passes through many small functions. Inlining more of them saves 5 to 10 % of the CPU for small requests. */
export function tuneForServer(): void {
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=2500')
  setFlagsFromString('--max-inlined-bytecode-size-absolute=8000')
}
export function tuneForBroker(): void {
  tuneForServer()
  // Decompressed batches are outside of the heap, and make V8 start incremental marking again and again. That about doubles the CPU for
  // lz4, zstd and gzip. This flag has a price: a full collection is one pause, and V8 then compiles the code for requests again.
  // Marking only at the heap's limit (`--incremental-marking-hard-trigger=100`) costs nearly as much CPU.
  setFlagsFromString('--no-incremental-marking')
  // Few young objects survive in a broker. Waking other threads for them doubles the pause.
  setFlagsFromString('--no-parallel-scavenge')
}
