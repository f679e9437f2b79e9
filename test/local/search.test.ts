/** `ottla up --search-port` as a separate process. */
import { spawn, type ChildProcess } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { temporaryDirectory } from '../../src/host/node.ts'

const program = fileURLToPath(new URL('../../bin/ottla', import.meta.url))
let folder: string
let server: ChildProcess | undefined
beforeEach(async () => {
  folder = await temporaryDirectory('ottla-up-search-')
})
afterEach(async () => {
  server?.kill('SIGKILL')
  await rm(folder, { recursive: true, force: true })
})
/** Returns the address in its output. */
async function start(): Promise<string> {
  const child = spawn(program, ['up', '--brokers', '0', '--zookeepers', '0', '--search-port', '0', '--data-dir', folder])
  server = child
  let printed = ''
  for await (const text of child.stdout) {
    printed += String(text)
    const [, url] = /Search +(http:\S+)/.exec(printed) ?? []
    if (url !== undefined) return url
  }
  throw new Error(`no address in: ${printed}`)
}

test('kill -9 in the middle of bulk requests loses nothing that was acknowledged', async () => {
  let url = await start()
  const acknowledged = new Set<string>()
  const writer = async (name: string): Promise<void> => {
    for (let batch = 0; ; batch++) {
      const ids = Array.from({ length: 50 }, (_, n) => `${name}-${batch}-${n}`)
      const body = ids.map((id) => `{"index":{"_index":"logs","_id":"${id}"}}\n{"text":"${id}"}\n`).join('')
      const answer = await fetch(`${url}/_bulk`, { method: 'POST', headers: { 'content-type': 'application/json' }, body })
      expect(((await answer.json()) as { errors: boolean }).errors).toBe(false)
      for (const id of ids) acknowledged.add(id)
      if (acknowledged.size >= 3_000) server!.kill('SIGKILL')
    }
  }
  await Promise.allSettled(['a', 'b', 'c'].map(writer))
  expect(acknowledged.size).toBeGreaterThanOrEqual(3_000)
  url = await start()
  const docs = { ids: [...acknowledged] }
  const answer = await fetch(`${url}/logs/_mget`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(docs),
  })
  const found = ((await answer.json()) as { docs: { _id: string; found: boolean }[] }).docs
  expect(found.filter((one) => !one.found)).toEqual([])
  expect(found).toHaveLength(acknowledged.size)
})
