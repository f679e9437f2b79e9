/** Counts the ranges of one segment that responses have not sent yet. */
export class UnsentRanges {
  #count = 0
  #waiting: (() => void)[] | undefined

  get isEmpty(): boolean {
    return this.#count === 0
  }
  /** Call the result when the range is sent or given up. A second call does nothing. */
  add(): () => void {
    this.#count++
    let isDone = false
    return () => {
      if (isDone) return
      isDone = true
      if (--this.#count === 0) for (const then of this.#waiting?.splice(0) ?? []) then()
    }
  }
  /** Only while it is not empty. */
  onEmpty(then: () => void): void {
    ;(this.#waiting ??= []).push(then)
  }
}
