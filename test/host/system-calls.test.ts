import { expect, test } from 'vitest'
import { SystemCalls } from '../../src/host/system-calls.ts'

test('a C library without malloc_trim, such as musl, still provides the other calls', () => {
  const func = (declaration: string) => {
    if (declaration.includes('malloc_trim')) throw new Error("Cannot find function 'malloc_trim' in shared library")
    return () => 3
  }
  const calls = new SystemCalls({ load: () => ({ func }), node: { poll: () => ({ close() {} }) } })
  calls.releaseFreeMemory()
  expect(calls.send(1, Buffer.from('abc'))).toBe(3)
})
