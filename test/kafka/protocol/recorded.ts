/** Recorded pairs of request and response: `api=K version=V client=ID`, then `request HEX` and `response HEX`. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { apiByKey } from '../../../src/kafka/protocol/apis.ts'
import { decodeRequest, decodeResponse, encodeRequest, encodeResponse } from '../../../src/kafka/protocol/headers.ts'

export interface RecordedPair {
  key: number
  version: number
  client: string
  request: Buffer
  response: Buffer
}
export function recordedPairs(file: URL | string): RecordedPair[] {
  const pairs: RecordedPair[] = []
  const found = readFileSync(file, 'utf8').matchAll(/^api=(\d+) version=(\d+) client=(\S*).*\nrequest ([0-9a-f]*)\nresponse ([0-9a-f]*)$/gm)
  for (const [, key, version, client, request, response] of found)
    pairs.push({
      key: Number(key),
      version: Number(version),
      client,
      request: Buffer.from(request, 'hex'),
      response: Buffer.from(response, 'hex'),
    })
  return pairs
}
export const ownFrames = new URL('frames.txt', import.meta.url)

const sized = (content: Buffer) =>
  Buffer.concat([Buffer.from([content.length >>> 24, content.length >>> 16, content.length >>> 8, content.length]), content])

/** Declares a test for each pair: it is decoded, and encoded to the same bytes. */
export function testPairs(file: URL | string): void {
  const pairs = recordedPairs(file)
  test.each(pairs)('api $key version $version of $client', ({ key, version, request, response }) => {
    const api = apiByKey(key)!
    const requested = decodeRequest(api, request)
    expect(requested.header).toMatchObject({ apiKey: key, apiVersion: version })
    expect(Buffer.concat(encodeRequest(api, requested.header, requested.request)).equals(sized(request))).toBe(true)
    if (response.length === 0) return
    const answered = decodeResponse(api, version, response)
    expect(answered.correlationId).toBe(requested.header.correlationId)
    expect(Buffer.concat(encodeResponse(api, version, answered.correlationId, answered.response)).equals(sized(response))).toBe(true)
  })
  test('recordings exist', () => expect(pairs.length).toBeGreaterThan(40))
}
