/** HTTP calls over the simulated network. Each call has a connection of its own, with one line of JSON in each direction. */
import type { Connection, Host } from '../host/host.ts'
import type { HttpCall, HttpClient, HttpReply } from '../host/http.ts'

type Sent<T> = Omit<T, 'body'> & { body: string }

function send<T extends { body?: string | Uint8Array }>(connection: Connection, message: T): void {
  connection.write([Buffer.from(`${JSON.stringify({ ...message, body: Buffer.from(message.body ?? '').toString('base64') })}\n`)])
}
function received<T>(connection: Connection): Promise<Omit<T, 'body'> & { body: Buffer }> {
  return new Promise((done, fail) => {
    const chunks: Buffer[] = []
    connection.onClose((error) => fail(error ?? new Error('socket hang up')))
    connection.onData((chunk) => {
      chunks.push(Buffer.from(chunk))
      if (chunk.at(-1) !== 10) return
      const message = JSON.parse(Buffer.concat(chunks).toString()) as Sent<T>
      done({ ...message, body: Buffer.from(message.body, 'base64') })
    })
  })
}

export function httpClientOn({ network, timers }: Host): HttpClient {
  return {
    async ask({ method, url, headers = {}, body, timeoutMs }) {
      const { hostname, port, pathname, search } = new URL(url)
      const connection = await network.connect({ host: hostname, port: Number(port), timeoutMs })
      const timer = timers.set(timeoutMs, () => connection.destroy())
      try {
        const response = received<HttpReply>(connection)
        send(connection, { method, target: pathname + search, headers, body })
        return await response
      } finally {
        timer.cancel()
        connection.destroy()
      }
    },
    close: () => {},
  }
}

/** An answer that is undefined closes the connection without a response. */
export async function serveHttp(
  { network }: Host,
  port: number,
  answer: (call: HttpCall) => Promise<HttpReply | undefined>,
): Promise<void> {
  await network.listen({ host: undefined, port }, (connection) => {
    void received<HttpCall>(connection).then(
      async (call) => {
        const reply = await answer(call)
        if (reply) send(connection, reply)
        connection.end()
      },
      () => {},
    )
  })
}
