/** What an overloaded search server, or a proxy in front of it, may answer in place of the right response. */
import type { HttpCall, HttpReply } from '../host/http.ts'
import type { SeededRandom } from './random.ts'

const page = '<html><head><title>Please wait</title></head></html>'
const json = (status: number, body: unknown): HttpReply => ({ status, headers: {}, body: JSON.stringify(body) })

/** The request may have been carried out or not. Undefined closes the connection. */
export async function wrongAnswer(
  call: HttpCall,
  answer: (call: HttpCall) => Promise<HttpReply>,
  random: SeededRandom,
): Promise<HttpReply | undefined> {
  const oneOf = <T>(choices: readonly T[]): T => choices[random.below(choices.length)]
  const right = random.chance(0.5) ? String(Buffer.from((await answer(call)).body)) : undefined
  const { items } = JSON.parse(right?.startsWith('{') ? right : '{}') as { items?: unknown[] }
  const refusal = (status: number) => ({ status, error: { type: 'cluster_block_exception', reason: 'blocked' } })
  const answers: (() => HttpReply | undefined)[] = [
    () => undefined,
    () => ({ status: oneOf([200, 301, 400, 403, 404, 502]), headers: {}, body: page }),
    () => ({ status: oneOf([200, 204, 504]), headers: {}, body: '' }),
    () => json(oneOf([401, 408, 429, 500, 503]), refusal(500)),
    () => json(200, oneOf([{}, null, [], { errors: true }, { errors: true, items: [] }, { errors: true, items: [null] }])),
    () => ({ status: 200, headers: {}, body: right?.slice(0, right.length >> 1) ?? '{"errors":fal' }),
  ]
  if (items) answers.push(() => json(200, { errors: true, items: items.slice(1) }))
  if (call.target.startsWith('/_bulk') && call.headers['content-encoding'] === undefined) {
    const count = (call.body.toString().split('\n').length - 1) / 2
    const blocked = Array.from(
      { length: count },
      (_, at) => (random.chance(0.5) && items?.[at]) || { index: refusal(oneOf([403, 429, 503])) },
    )
    answers.push(...Array.from({ length: 3 }, () => () => json(200, { errors: true, items: blocked })))
  }
  return oneOf(answers)()
}
