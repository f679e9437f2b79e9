/**
 * Reads the busy connections of a listener with `epoll` and `recv`. Node enters JavaScript once for each read, which takes a sixth of the
 * time of a small request. Here it does so once for all connections. Everything but plain data is left to Node: pauses, errors and the end.
 */
import type { Socket } from 'node:net'
import { firstRoom, type DirectReads } from './node-direct-reads.ts'
import { readyMax, systemCalls, type ReadySet, type SystemCalls } from './system-calls.ts'

/** A connection can be busy after this many reads without a pause. */
export const busyAfterReads = 16
/**
 * The set makes each turn of the event loop longer, which takes about four reads to make up for. So it is used after a turn with many
 * readers, and until the turns have few again.
 */
export const crowd = { readersMin: 8, sampledEveryReads: 64, readsPerTurnMin: 4, judgedEveryTurns: 256 }
/** Reads of one socket in a turn, as in Node. */
const readsMax = 32
const slotSize = 2048

type View = new (memory: ArrayBufferLike, offset: number, size: number) => Buffer
const BufferView = (Buffer as unknown as { [Symbol.species]: View })[Symbol.species]

/** Room for the small requests of one turn. */
class Slots {
  readonly #memory = new ArrayBuffer(readyMax * slotSize)
  readonly all = Array.from({ length: readyMax }, (_, index) => this.windowOn(index, slotSize))

  /** `subarray` takes twice as long. */
  windowOn(index: number, size: number): Buffer {
    return new BufferView(this.#memory, index * slotSize, size)
  }
}

/** The busy sockets of one listener. */
export class BusySockets {
  isCrowded = false
  #readsUntilSample = crowd.sampledEveryReads
  /** Those that Node has read in the sampled turn. */
  #sample: Set<BusyReads> | undefined
  /** Of the set, since it was last judged. */
  #turns = 0
  #reads = 0
  readonly #sockets = new Map<number, BusyReads>()
  /** Open only while it has sockets, because it keeps the process alive. */
  #set: ReadySet | undefined
  #isDue = false
  #slots: Slots | undefined

  /** Called for each read of Node. */
  count(reader: BusyReads): void {
    if (this.#sample) {
      if (this.#sample.size === 0) setImmediate(this.#sampled)
      this.#sample.add(reader)
    } else if (!this.isCrowded && --this.#readsUntilSample === 0) setImmediate(() => (this.#sample = new Set()))
  }
  readonly #sampled = (): void => {
    this.isCrowded = this.#sample!.size >= crowd.readersMin
    this.#sample = undefined
    this.#readsUntilSample = crowd.sampledEveryReads
    this.#turns = this.#reads = 0
  }
  #judge(): void {
    this.isCrowded = this.#reads >= this.#turns * crowd.readsPerTurnMin
    this.#turns = this.#reads = 0
    if (!this.isCrowded) for (const reads of this.#sockets.values()) reads.returnToNode()
  }

  /** False if the system has no descriptor or memory left for that. */
  add(descriptor: number, reads: BusyReads, calls: SystemCalls): boolean {
    this.#set ??= calls.readySet(this.#signalled)
    const isAdded = this.#set?.add(descriptor) ?? false
    if (isAdded) this.#sockets.set(descriptor, reads)
    else this.#closeIfEmpty()
    return isAdded
  }
  /** The kernel has removed a closed socket itself, and its descriptor's number may belong to another one by now. */
  remove(descriptor: number, reads: BusyReads, isClosed: boolean): void {
    if (this.#sockets.get(descriptor) !== reads) return
    this.#sockets.delete(descriptor)
    if (!isClosed) this.#set!.remove(descriptor)
    this.#closeIfEmpty()
  }
  #closeIfEmpty(): void {
    if (this.#sockets.size > 0) return
    this.#set?.close()
    this.#set = undefined
  }
  /** The library calls this outside of Node's scope for callbacks: promises would not continue after it, and errors would be lost. */
  readonly #signalled = (): void => {
    if (this.#isDue) return
    this.#isDue = true
    setImmediate(this.#readAll)
  }
  readonly #readAll = (): void => {
    this.#isDue = false
    const set = this.#set
    if (!set) return
    const count = set.collect()
    const slots = (this.#slots ??= new Slots())
    const ready: BusyReads[] = []
    // The kernel's code and the owner's would push each other out of the processor's caches if they took turns.
    for (let index = 0; index < count; index++) {
      const reads = this.#sockets.get(set.descriptorAt(index))
      if (reads?.begin(set.hasOnlyDataAt(index), slots, index)) ready.push(reads)
    }
    for (const reads of ready) reads.finish()
    this.#reads += count
    if (++this.#turns === crowd.judgedEveryTurns) this.#judge()
  }
}

/** Decides who reads one socket. */
export class BusyReads {
  /** Set while the socket is among the busy ones. */
  calls: SystemCalls | undefined
  readonly #socket: Socket
  readonly #descriptor: number
  readonly #busy: BusySockets
  readonly #handler: (chunk: Buffer) => void
  readonly #room: () => Buffer
  #readsLeft = busyAfterReads
  /** From `begin` to `finish`. */
  #chunk: Buffer | undefined
  /** The last input did not fit a slot, so the next one is read into the owner's room at once. */
  #isLarge = false

  /** Takes the place of the owner's handler and room in `reads`. */
  constructor(socket: Socket, descriptor: number, reads: DirectReads, busy: BusySockets) {
    this.#socket = socket
    this.#descriptor = descriptor
    this.#busy = busy
    this.#handler = reads.handler!
    this.#room = reads.room as () => Buffer
    reads.handler = (chunk) => {
      this.#handler(chunk)
      busy.count(this)
      if (this.#readsLeft > 0) this.#readsLeft--
      else if (busy.isCrowded) this.#enter()
    }
    // Node keeps the room for its next read, however late that comes. By then the owner's room would be in use for something else.
    reads.room = () => (this.calls ? firstRoom() : this.#room())
    socket.once('close', () => this.leave())
  }
  #enter(): void {
    this.#readsLeft = busyAfterReads
    const calls = this.#socket.destroyed ? undefined : systemCalls()
    if (!calls || !this.#busy.add(this.#descriptor, this, calls)) return
    this.calls = calls
    this.#socket.pause()
  }
  /** Takes the socket out of the busy set and leaves it paused. `returnToNode` also lets Node read it again. */
  leave(): void {
    this.#readsLeft = busyAfterReads
    if (!this.calls) return
    this.calls = undefined
    this.#busy.remove(this.#descriptor, this, this.#socket.destroyed)
  }
  returnToNode(): void {
    this.leave()
    this.#socket.resume()
  }
  /** Called when the socket is ready. Reads a small request, and returns whether `finish` has to follow. */
  begin(hasOnlyData: boolean, slots: Slots, index: number): boolean {
    if (this.#socket.destroyed) return false
    if (hasOnlyData && this.#isLarge) return true
    const size = hasOnlyData ? this.calls!.receive(this.#descriptor, slots.all[index]) : 0
    if (size > 0) this.#chunk = slots.windowOn(index, size)
    else this.returnToNode()
    return size > 0
  }
  finish(): void {
    const chunk = this.#chunk
    this.#chunk = undefined
    let total = chunk?.length ?? 0
    if (chunk && !this.#socket.destroyed) this.#handler(chunk)
    if (chunk && total < slotSize) return
    for (let reads = 0; reads < readsMax && this.calls && !this.#socket.destroyed; reads++) {
      const room = this.#room()
      const size = this.calls.receive(this.#descriptor, room)
      if (size > 0) this.#handler(room.subarray(0, size))
      total += size
      if (size < room.length) break
    }
    // Without any data, the next try goes through `begin`, which leaves the socket to Node.
    this.#isLarge = total >= slotSize
  }
}
