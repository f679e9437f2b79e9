/** Decides whether a name can match both patterns. Two templates with the same priority must not overlap. */
export function patternsOverlap(a: string, b: string): boolean {
  // reachable[j]: the part of `a` that was processed so far can match the first j characters of `b`.
  let reachable = skipStars(b, [true, ...Array.from({ length: b.length }, () => false)])
  for (const char of a) {
    const next = Array.from({ length: b.length + 1 }, () => false)
    if (char === '*') {
      let isReached = false
      for (let j = 0; j <= b.length; j++) next[j] = isReached ||= reachable[j]
    } else
      for (let j = 0; j < b.length; j++) {
        if (!reachable[j]) continue
        if (b[j] === '*') next[j] = true
        else if (b[j] === char) next[j + 1] = true
      }
    reachable = skipStars(b, next)
  }
  return reachable[b.length]
}

function skipStars(pattern: string, reachable: boolean[]): boolean[] {
  for (let j = 0; j < pattern.length; j++) if (reachable[j] && pattern[j] === '*') reachable[j + 1] = true
  return reachable
}
