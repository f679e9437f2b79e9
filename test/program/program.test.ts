import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, test } from 'vitest'
import { runProgram } from '../../src/program/program.ts'

test('a library that asks for a report does not make a server look up the names of its sockets', async () => {
  await runProgram('without-a-bundle', async () => {})
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const { libuv } = process.report.getReport() as { libuv: { localEndpoint?: { host: string; port: number } | null }[] }
  server.close()
  // The report also lists the sockets of test files that ran in this process before.
  expect(libuv.map(({ localEndpoint }) => localEndpoint).find((endpoint) => endpoint?.port === port)?.host).toBe('127.0.0.1')
})
