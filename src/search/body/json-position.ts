/** Finds the place of a key in a request, for error messages. Lines and columns count from 1. */

interface Place extends Record<string, number> {
  line: number
  col: number
}
function placeAt(text: string, position: number): Place {
  const before = text.slice(0, position)
  return { line: before.split('\n').length, col: position - before.lastIndexOf('\n') }
}
/** The first key with that name, and the value after it. */
export function placeOfKey(text: string, name: string): { key: Place; value: Place } {
  const quoted = JSON.stringify(name)
  for (let at = text.indexOf(quoted); at !== -1; at = text.indexOf(quoted, at + 1)) {
    const colon = /^\s*:\s*/.exec(text.slice(at + quoted.length, at + quoted.length + 100))
    if (colon) return { key: placeAt(text, at), value: placeAt(text, at + quoted.length + colon[0].length) }
  }
  return { key: { line: 1, col: 1 }, value: { line: 1, col: 1 } }
}
