/**
 * One content that is read from beginning to end, whichever file has it: rotation may rename that file, or replace it with a copy. A read
 * returns only bytes that continue those before.
 */
import { checksum, type FileState, type FileStates } from './file-state.ts'
import { Head } from './head.ts'
import { headSizeMax, sampleSize, type LogFile } from './log-file.ts'

/**
 * - `inside`: its file matches the pattern.
 * - `outside`: its file was renamed or removed, and is still open.
 * - `missing`: it has no file, and the next scans look for one.
 * - `gone`: no further bytes are expected.
 */
type Place = 'inside' | 'outside' | 'missing' | 'gone'
/** The marks cover a minute. Linux writes changed pages to the device within about half of that. */
const [marksMax, markEveryMs] = [7, 10_000]
const noTails = ['', checksum('')]

export class FollowedFile {
  readonly state: FileState
  /** Its path when this run first saw it. */
  readonly firstPath: string
  place: Place = 'missing'
  /** The last known name of its file. */
  location: string
  file: LogFile | undefined
  /** The offset of the next byte to read. */
  position: number
  head: Buffer = Buffer.alloc(0)
  /** The size and the modification time of its file at the last scan. */
  diskSize = -1
  modifiedMs = -1
  /** In monotonic ms: when the file was opened, when it last changed, and when `place` was set. */
  openedAt = 0
  changedAt = 0
  placedAt = 0
  isCompressed = false
  /** A read has found other content in the file. */
  isOverwritten = false
  /** For a blank file: the content of which it is a copy so far, and the id of the file that it was compared with. */
  copied: { readonly original: FollowedFile; readonly id: string; readonly size: number; readonly isCertain: boolean } | undefined
  readonly #states: FileStates
  /** The sample before `position`, once it was read. */
  #recent: Buffer | undefined
  /** The id and the size on disk at which a read found the end of a file that does not grow. */
  #endedAt: string | undefined
  #markedAt = -Infinity

  constructor(state: FileState, states: FileStates) {
    this.state = state
    this.#states = states
    this.firstPath = this.location = state.path
    this.position = state.offset
  }
  /** Its content is not identified yet: the file is empty, or it may be a copy. A blank file is not read. */
  get isBlank(): boolean {
    return this.state.headSize === 0 && this.state.offset === 0
  }
  /** It is blank, and nothing has changed since it was found to be a copy. */
  get isCertainCopy(): boolean {
    if (!this.copied?.isCertain) return false
    const { original, id, size } = this.copied
    return size === this.diskSize && original.state.id === id && (original.place === 'inside' || original.place === 'outside')
  }
  /** Its file does not grow. */
  get isFinal(): boolean {
    return this.state.finalSize === this.diskSize
  }
  /** Whether a read may return bytes, according to the last scan. */
  get hasUnread(): boolean {
    if (this.isBlank || this.isOverwritten || this.#endedAt === `${this.state.id} ${this.diskSize}`) return false
    return this.isFinal ? this.position < (this.state.size ?? 0) : this.isCompressed || this.position < this.diskSize
  }
  /** The number of bytes that are known to exist and were not read. */
  get unreadSize(): number {
    return Math.max(0, (this.state.size ?? 0) - this.position)
  }
  /** Its names before rotation. */
  get names(): readonly string[] {
    return [this.state.path, this.firstPath, this.state.target ?? this.state.path]
  }

  /** Whether a file with this head begins with the same bytes, as far as both go. */
  beginsLike(head: Head): boolean {
    const { headSize } = this.state
    if (headSize === 0 || head.bytes.length === 0) return false
    if (head.bytes.length >= headSize) return head.checksumOf(headSize) === this.state.head
    if (this.head.length >= head.bytes.length) return this.head.subarray(0, head.bytes.length).equals(head.bytes)
    const known = Buffer.from(this.state.lineSums ?? '', 'base64')
    return head.lineSums.length > 0 && known.subarray(0, head.lineSums.length).equals(head.lineSums)
  }
  /** Whether the file has the bytes before `position`. */
  async isContinuedBy(file: LogFile): Promise<'yes' | 'no' | 'shorter'> {
    const sample = await file.before(this.position)
    if (!sample) return 'shorter'
    const isSame = this.#recent?.equals(sample) ?? (noTails.includes(this.state.tail) || checksum(sample) === this.state.tail)
    return isSame ? 'yes' : 'no'
  }
  /** Whether the file that had the content still has it. A truncated file may already be longer again than the part that was read. */
  async isIn(file: LogFile): Promise<boolean> {
    const head = await file.head()
    if (file === this.file) this.isCompressed = file.isCompressed
    if (this.isBlank) return true
    const { headSize, finalSize } = this.state
    const isFinal = finalSize !== undefined && finalSize === (await file.size())
    if (headSize > 0 && !(head.length >= headSize && this.beginsLike(new Head(head)))) return false
    if (!isFinal && !file.isCompressed && (await this.isContinuedBy(file)) !== 'yes') return false
    this.recognize(head)
    return true
  }
  /** Notes the first bytes, by which the content is recognized. */
  recognize(head: Buffer): void {
    if (head.length > this.head.length) this.head = head
    if (head.length > this.state.headSize) this.setHead(head)
  }
  setHead(head: Buffer): void {
    const { state } = this
    this.#states.changed(state.headSize === 0)
    this.head = head
    state.headSize = head.length
    state.head = checksum(head)
    state.lineSums = new Head(head).lineSums.toString('base64')
  }
  /** Notes the size of its file. */
  measure(diskSize: number): void {
    this.diskSize = diskSize
    if (this.isBlank || this.isFinal || this.isCompressed || this.state.size === diskSize) return
    delete this.state.finalSize
    this.state.size = diskSize
    this.#states.changed()
  }

  /** Reads the next bytes, fewer than `into.length` only at the present end. */
  async read(into: Buffer): Promise<number> {
    const { file, position } = this
    if (!file || this.isBlank || this.isOverwritten) return 0
    const isGrowing = !file.isCompressed && !this.isFinal
    if (!isGrowing && !this.hasUnread) return 0
    if (isGrowing && this.#recent === undefined) {
      const sample = await file.before(position)
      this.isOverwritten = !(await this.isIn(file))
      if (this.isOverwritten) return 0
      this.#recent = sample
    }
    const size = await file.read(into, position)
    // The check comes after the read, because the file may be truncated at any moment.
    if (isGrowing && (size > 0 || position < this.diskSize)) this.isOverwritten = !(await this.isIn(file))
    if (this.isOverwritten) return 0
    if (size > 0) this.#pass(into.subarray(0, size))
    if (!isGrowing && size < into.length) this.#end(file)
    // The file was cut back to a point behind the bytes that were read.
    else if (size < into.length) this.diskSize = Math.min(this.diskSize, this.position)
    return size
  }
  #pass(bytes: Buffer): void {
    const before = this.#recent ?? (this.position === 0 || bytes.length >= sampleSize ? Buffer.alloc(0) : undefined)
    this.#recent = before && Buffer.concat([before, bytes.subarray(-sampleSize)]).subarray(-sampleSize)
    this.position += bytes.length
    this.state.size = Math.max(this.state.size ?? 0, this.position)
  }
  #end(file: LogFile): void {
    this.#endedAt = `${this.state.id} ${this.diskSize}`
    if (!file.isCompressed || file.isCut) return
    this.state.finalSize = this.diskSize
    this.#states.changed()
  }
  /** Begins behind the first `size` bytes, which hold no line. */
  skip(size: number): void {
    if (this.position < size) this.#pass(this.head.subarray(this.position, size))
  }
  /** The bytes behind the accepted ones are read again. */
  rewind(): void {
    this.position = this.state.offset
    this.#recent = this.#endedAt = undefined
  }
  /** The content continues in this file. */
  attach(file: LogFile, location: string, now: number): void {
    this.file = file
    this.location = location
    this.isCompressed = file.isCompressed
    this.isOverwritten = false
    this.openedAt = now
  }
  async close(): Promise<void> {
    const { file } = this
    this.file = undefined
    await file?.close().catch(() => {})
  }

  /** The value of `tail` for an offset that was just read. */
  async tailAt(offset: number): Promise<string> {
    if (offset === this.position && this.#recent) return checksum(this.#recent)
    const { file } = this
    if (!file || file.isCompressed || this.isOverwritten) return ''
    const sample = await file.before(offset)
    return sample && (await this.isIn(file)) ? checksum(sample) : ''
  }
  /** Remembers the accepted position from time to time. */
  mark(now: number): void {
    const { offset, tail, marks = [] } = this.state
    if (now - this.#markedAt < markEveryMs || offset < headSizeMax || tail === '' || marks.at(-1)?.[0] === offset) return
    this.#markedAt = now
    this.state.marks = [...marks.slice(1 - marksMax), [offset, tail]]
    this.#states.changed()
  }
  /** The outputs have accepted everything below `offset`. */
  accept(offset: number, tail: string): void {
    this.state.offset = offset
    this.state.tail = tail
    this.#states.changed()
  }
}
