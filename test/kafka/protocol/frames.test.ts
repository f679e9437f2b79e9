import { describe, expect, test } from 'vitest'
import { ApiVersions } from '../../../src/kafka/protocol/api-versions.ts'
import { ControlledShutdown } from '../../../src/kafka/protocol/controlled-shutdown.ts'
import { Heartbeat } from '../../../src/kafka/protocol/heartbeat.ts'
import { decodeRequest, encodeRequest, requestHeaderVersion, responseHeaderVersion } from '../../../src/kafka/protocol/headers.ts'
import { MalformedError } from '../../../src/wire/reader.ts'
import { ownFrames, testPairs } from './recorded.ts'

const frame = (pieces: Uint8Array[]) => Buffer.concat(pieces)

describe('recorded messages of Apache Kafka 3.9 and its clients are decoded, and encoded to the same bytes', () => testPairs(ownFrames))

describe('headers', () => {
  test('only ControlledShutdown v0 has no client id', () => {
    expect(requestHeaderVersion(ControlledShutdown, 0)).toBe(0)
    expect(requestHeaderVersion(ControlledShutdown, 1)).toBe(1)
    expect(requestHeaderVersion(ControlledShutdown, 3)).toBe(2)
    const [bytes] = encodeRequest(ControlledShutdown, { apiVersion: 0, correlationId: 7, clientId: 'x' }, { brokerId: 3 })
    expect(Buffer.from(bytes).toString('hex')).toBe('0000000c' + '00070000' + '00000007' + '00000003')
  })
  test('the response to ApiVersions has header 0 in every version', () => {
    expect(responseHeaderVersion(ApiVersions, 3)).toBe(0)
    expect(responseHeaderVersion(Heartbeat, 4)).toBe(1)
    expect(responseHeaderVersion(Heartbeat, 3)).toBe(0)
  })
  test('a client id may be null, and has a classic length in flexible versions, too', () => {
    const request = { groupId: 'g', generationId: 1, memberId: 'm' }
    for (const clientId of [null, '', 'müller']) {
      const bytes = frame(encodeRequest(Heartbeat, { apiVersion: 4, correlationId: 1, clientId }, request))
      expect(decodeRequest(Heartbeat, bytes.subarray(4))).toEqual({
        header: { apiKey: 12, apiVersion: 4, correlationId: 1, clientId },
        request: { ...request, groupInstanceId: null },
      })
    }
  })
  test('an unknown key or version is refused', () => {
    const [bytes] = encodeRequest(
      Heartbeat,
      { apiVersion: 4, correlationId: 1, clientId: null },
      { groupId: 'g', generationId: 1, memberId: 'm' },
    )
    const content = Buffer.from(bytes).subarray(4)
    expect(() => decodeRequest(ApiVersions, content)).toThrow(/key 12 instead of 18 \(ApiVersions\)/)
    content.writeInt16BE(9, 2)
    expect(() => decodeRequest(Heartbeat, content)).toThrow(new MalformedError('Heartbeat has versions 0 to 4, but the request has 9', 8))
  })
  test('unknown tags, in header and body, are skipped', () => {
    const content = Buffer.from('000c0004000000010000' + '0107020102' + '0267' + '00000001' + '026d' + '00' + '01050101', 'hex')
    // Header: client id "", tag 7 of two bytes. Body: group "g", generation 1, member "m", no instance, tag 5 of one byte.
    expect(decodeRequest(Heartbeat, content).request).toEqual({ groupId: 'g', generationId: 1, memberId: 'm', groupInstanceId: null })
  })
})
