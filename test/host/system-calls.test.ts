import { expect, test } from 'vitest'
import { SystemCalls, systemCalls } from '../../src/host/system-calls.ts'
import { hasSystemCalls } from '../has-system-calls.ts'

test('the calls exist on Linux for x64, unless OTTLA_SYSTEM_CALLS=off', () => {
  expect(systemCalls() !== undefined).toBe(hasSystemCalls)
})

test('a C library without malloc_trim, such as musl, still provides the other calls', () => {
  const func = (declaration: string) => {
    if (declaration.includes('malloc_trim')) throw new Error("Cannot find function 'malloc_trim' in shared library")
    return () => 3
  }
  const calls = new SystemCalls({ load: () => ({ func }) })
  calls.releaseFreeMemory()
  expect(calls.sendFile(1, 2, 0, 3)).toBe(3)
})
