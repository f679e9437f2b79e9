import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, test } from 'vitest'
import { runProgram } from '../../src/cli/tool/program.ts'

test('a library that asks for a report does not make a server look up the names of its sockets', async () => {
  await runProgram('without-a-bundle', async () => {})
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { libuv } = process.report.getReport() as { libuv: { type: string; localEndpoint?: { host: string } }[] }
  server.close()
  expect(libuv.filter(({ type }) => type === 'tcp').map(({ localEndpoint }) => localEndpoint?.host)).toEqual(['127.0.0.1'])
})
