/** A token service that hangs or fails, on virtual time: brokers keep their keys and clients their tokens. */
import { generateKeyPairSync } from 'node:crypto'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Host } from '../../../src/host/host.ts'
import { consoleLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { tokenSource } from '../../../src/kafka/client/token-source.ts'
import { TokenKeys } from '../../../src/kafka/security/token-keys.ts'
import { parseToken, unsecuredToken } from '../../../src/security/jwt.ts'

beforeEach(() => void vi.useFakeTimers({ now: 0 }))
afterEach(() => void vi.useRealTimers())
const pass = (ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(ms)
/** The result, and the time that it took. */
async function timed<T>(work: Promise<T>): Promise<[T | string, number]> {
  const start = Date.now()
  let ended: [T | string, number] | undefined
  void work.catch((error: Error) => error.message).then((result) => (ended = [result, Date.now() - start]))
  for (await pass(0); !ended;) await pass(10)
  return ended
}

function serviceWith(answer: () => object) {
  const service = { state: 'up' as 'up' | 'hangs' | 'fails', askedAt: [] as number[], lines: [] as string[] }
  const clock = { now: () => Date.now(), monotonic: () => Date.now() }
  const host: Host = {
    ...nodeHost({ logger: consoleLogger({ clock, sink: (line) => void service.lines.push(line) }) }),
    clock,
    http: {
      close: () => {},
      async ask({ timeoutMs }) {
        const { state } = service
        service.askedAt.push(Date.now())
        await host.timers.sleep(state === 'hangs' ? timeoutMs : 20)
        if (state === 'hangs') throw new Error('no answer')
        return { status: state === 'up' ? 200 : 503, headers: {}, body: Buffer.from(JSON.stringify(answer())) }
      },
    },
  }
  return { service, host }
}

const jwk = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'jwk' })
const hour = 3_600_000
function issuer(state: 'up' | 'fails' = 'up') {
  const published = { kid: 'first' }
  const { service, host } = serviceWith(() => ({ keys: [{ ...jwk, ...published }] }))
  service.state = state
  const end = new AbortController()
  const options = { url: 'https://app:hush@issuer.example/keys', refreshMs: hour, pauseMs: 100, pauseMsMax: 10_000, tls: undefined }
  const keys = new TokenKeys(host, { ...options, stopped: end.signal })
  const keyFor = (kid: string) =>
    timed(keys.for({ ...parseToken(unsecuredToken({})), header: { alg: 'ES256', kid } }).then((known) => known[0]?.id))
  return { service, published, keyFor, end }
}

test('a known key never waits for an issuer that hangs, and an unknown one at most a second', async () => {
  const { service, keyFor } = issuer()
  expect(await keyFor('first')).toEqual(['first', 20])
  service.state = 'hangs'
  await pass(hour)
  expect(service.askedAt).toHaveLength(2)
  expect(await keyFor('first')).toEqual(['first', 0])
  expect(await keyFor('unknown')).toEqual(['first', 1_000])
  expect(await keyFor('unknown')).toEqual(['first', 0])
  await pass(50_000)
  expect(await keyFor('first')).toEqual(['first', 0])
  expect(service.lines).toEqual([expect.stringContaining('the known ones stay in use')])
  expect(service.lines[0]).not.toContain('hush')
})

test('a key that the issuer withdraws is dropped without any login, until the broker stops', async () => {
  const { service, published, keyFor, end } = issuer()
  await pass(100)
  published.kid = 'second'
  await pass(hour)
  expect(await keyFor('second')).toEqual(['second', 0])
  end.abort()
  await pass(3 * hour)
  expect(service.askedAt).toHaveLength(2)
})

test('new keys are read when a token needs them, but not for every stranger', async () => {
  const { service, published, keyFor } = issuer()
  await pass(100)
  published.kid = 'second'
  expect(await keyFor('second')).toEqual(['second', 20])
  published.kid = 'third'
  for (const kid of ['a', 'b', 'third']) expect(await keyFor(kid)).toEqual(['second', 0])
  await pass(10_000)
  expect(await keyFor('third')).toEqual(['third', 20])
  expect(service.askedAt).toHaveLength(3)
})

test('an issuer that is down at the start is asked again with growing pauses', async () => {
  const { service, keyFor } = issuer('fails')
  await pass(40_000)
  const pauses = service.askedAt.slice(1).map((at, index) => at - service.askedAt[index] - 20)
  expect(pauses).toEqual([100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000])
  expect((await keyFor('first'))[0]).toBeUndefined()
  service.state = 'up'
  await pass(11_000)
  expect(await keyFor('first')).toEqual(['first', 0])
  expect(service.lines.at(-1)).toContain('can be read again')
})

test.each([
  ['hangs', 1_000, 'no answer from the token service'],
  ['fails', 20, 'it answered with status 503'],
] as const)('a client keeps its token while the service %s, until it expires', async (state, waitMs, error) => {
  const { service, host } = serviceWith(() => ({ access_token: unsecuredToken({ exp: Date.now() / 1000 + 1_000 }) }))
  const token = tokenSource({
    module: { className: '', options: new Map(Object.entries({ clientId: 'app', clientSecret: 'hush' })) },
    where: 'sasl.jaas.config',
    textOf: (key) => (key === 'sasl.oauthbearer.token.endpoint.url' ? 'https://issuer.example/token' : null),
    host,
  })
  const [first] = await timed(token())
  await pass(810_000)
  const [second] = await timed(token())
  expect(second).not.toBe(first)
  service.state = state
  await pass(810_000)
  expect(await timed(token())).toEqual([second, waitMs])
  expect(await timed(token())).toEqual([second, 0])
  await pass(200_000)
  expect(service.lines).toEqual([expect.stringContaining('the present one stays in use')])
  expect((await timed(token()))[0]).toContain(error)
})
