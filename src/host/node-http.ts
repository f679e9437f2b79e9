/** `HttpClient` on Node. Idle connections stay open for later requests. */
import { Agent, request as plainRequest } from 'node:http'
import { Agent as SecureAgent, request as secureRequest } from 'node:https'
import type { HttpClient, HttpRequest, HttpResponse } from './http.ts'
import { nameErrorOf } from './node-tls.ts'

/** The response to a bulk request can be as large as the request, which is 20 MB. */
const bodyBytesMax = 256 * 1024 * 1024

export function nodeHttpClient(): HttpClient {
  const agents = { 'http:': new Agent({ keepAlive: true }), 'https:': new SecureAgent({ keepAlive: true }) }
  return {
    ask: ({ method, url, headers, body, timeoutMs, tls }: HttpRequest) =>
      new Promise<HttpResponse>((done, fail) => {
        const to = new URL(url)
        const isSecure = to.protocol === 'https:'
        const length = body === undefined ? {} : { 'content-length': String(Buffer.byteLength(body)) }
        const asked = (isSecure ? secureRequest : plainRequest)(
          to,
          {
            method,
            agent: isSecure ? agents['https:'] : agents['http:'],
            headers: { ...length, ...headers },
            ...(isSecure && tls && { ca: tls.authorities, cert: tls.certificate, key: tls.key, passphrase: tls.passphrase }),
            ...(isSecure && tls?.verifies === false && { rejectUnauthorized: false }),
            // Every trusted certificate ends a chain, as in Java and Go.
            ...(isSecure && tls?.authorities !== undefined && { allowPartialTrustChain: true }),
            ...(isSecure && { checkServerIdentity: tls?.checksName === false ? () => undefined : nameErrorOf }),
          },
          (answer) => {
            const chunks: Buffer[] = []
            let size = 0
            answer.on('data', (chunk: Buffer) => {
              chunks.push(chunk)
              size += chunk.length
              if (size > bodyBytesMax) asked.destroy(new Error(`the response of ${to.host} is larger than ${bodyBytesMax} bytes`))
            })
            answer.on('error', fail)
            answer.on('end', () => {
              const names = Object.entries(answer.headers).map(([name, value]) => [name, Array.isArray(value) ? value.join(', ') : value])
              done({
                status: answer.statusCode ?? 0,
                headers: Object.fromEntries(names) as HttpResponse['headers'],
                body: Buffer.concat(chunks),
              })
            })
          },
        )
        const timer = setTimeout(() => asked.destroy(new Error(`${to.host} did not answer within ${timeoutMs} ms`)), timeoutMs)
        asked.on('close', () => clearTimeout(timer))
        asked.on('error', fail)
        asked.end(body)
      }),
    close: () => {
      for (const agent of Object.values(agents)) agent.destroy()
    },
  }
}
