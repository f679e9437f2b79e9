/**
 * Parses JSON with numbers that JavaScript cannot represent or would write differently. It is slower than `JSON.parse`, so it is only used
 * when necessary.
 */
import { JsonText, replaceOutsideStrings } from '../api/json-text.ts'

const mark = '\u0000long'
const numberToken = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g

/** Replaces the numbers for which `isOdd` is true by the result of `make`. */
function parseMarked(text: string, isOdd: (token: string) => boolean, make: (token: string) => unknown): unknown {
  const marked = replaceOutsideStrings(text, numberToken, (token) => (isOdd(token) ? `{"\\u0000long":"${token}"}` : token))
  return JSON.parse(marked, (_, value: unknown) =>
    value !== null && typeof value === 'object' && mark in value ? make((value as Record<string, string>)[mark]) : value,
  )
}

/** Converts integers above 2^53 to bigints. Those of more than 1,000 digits fit no field, and would take long to convert. */
export const parseExactly = (text: string): unknown =>
  parseMarked(text, (token) => /^-?\d{16,1000}$/.test(token) && !Number.isSafeInteger(Number(token)), BigInt)

/** Like `JSON.parse`, but without losing digits. */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text)
  return /(?<![\w"])\d{16}/.test(text) ? parseExactly(text) : value
}

/** For documents that are written again: `5.0`, `1e3` and large numbers keep their text, as `JsonText`. */
export function parseKept(text: string): unknown {
  const value: unknown = JSON.parse(text)
  if (!/\d{16}|\d\.\d*0(?!\d)|\d[eE]/.test(text)) return value
  return parseMarked(
    text,
    (token) => String(Number(token)) !== token,
    (token) => new JsonText(token),
  )
}

/**
 * Keeps numbers such as `1.0`, which decide the type of a new field and look like integers after `JSON.parse`. Undefined if there are none.
 */
export function withFractions(text: string): unknown {
  if (!/\d\.0|\d[eE]/.test(text)) return undefined
  return parseMarked(
    text,
    (token) => /[.eE]/.test(token) && Number.isInteger(Number(token)),
    () => 0.5,
  )
}
