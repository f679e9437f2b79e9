/** The units of durations. Each program has the syntax, the choice of units and the errors of its original. */

export const msPer = { nanos: 1e-6, micros: 1e-3, ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 } as const
export type DurationUnit = keyof typeof msPer

/** `syntax` has one group for the number and one for a unit of `msPer`. A number without a unit counts ms. */
export function durationMsIn(text: string, syntax: RegExp): number | undefined {
  const match = syntax.exec(text)
  return match ? Number(match[1]) * msPer[(match[2] ?? 'ms') as DurationUnit] : undefined
}
