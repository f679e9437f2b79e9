import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { Writer } from '../../../src/wire/writer.ts'
import { op } from '../../../src/zookeeper/protocol/op-codes.ts'
import { RequestHeader } from '../../../src/zookeeper/protocol/records.ts'
import type { Transaction } from '../../../src/zookeeper/protocol/transactions.ts'
import { ClientStatistics } from '../../../src/zookeeper/server/client-statistics.ts'
import type { ConnectionOwner } from '../../../src/zookeeper/server/connection-owner.ts'
import { FrameBuffer } from '../../../src/zookeeper/server/frame-buffer.ts'
import { Replies } from '../../../src/zookeeper/server/replies.ts'
import { Requests, type RequestingClient } from '../../../src/zookeeper/server/requests.ts'
import { Statistics } from '../../../src/zookeeper/server/statistics.ts'
import type { WhenApplied } from '../../../src/zookeeper/server/write-path.ts'

test('answered requests are freed while their client always has another one outstanding', async () => {
  const submitted: WhenApplied[] = []
  const owner = {
    config: { logins: {}, requestWarningMs: Infinity },
    clock: { monotonic: () => 0 },
    statistics: new Statistics(),
    sessions: { touch: () => true },
    load: { requests: 0, bytes: 0 },
    writes: { submit: (_: unknown, whenApplied: WhenApplied) => submitted.push(whenApplied) },
    refusalOf: () => undefined,
  } as unknown as ConnectionOwner<never>
  const statistics = new ClientStatistics()
  const replies = new Replies({ statistics: owner.statistics, release: () => {} }, () => new Writer(), statistics)
  const requests = new Requests(owner, { session: { id: 1n }, statistics, replies } as RequestingClient)
  const send = (): void => {
    const input = new FrameBuffer()
    input.push(RequestHeader.encode({ xid: 1, type: op.delete }))
    requests.take(input, input.size, 0)
  }
  const applied = { type: op.delete, err: 0, path: '', stat: undefined, operations: undefined }
  send()
  const first = new WeakRef(submitted[0])
  for (let count = 0; count < 10; count++) {
    send()
    submitted.shift()!.applied(applied, { header: { zxid: 1n } } as Transaction)
  }
  // A WeakRef keeps its object until the turn ends.
  await new Promise(setImmediate)
  setFlagsFromString('--expose-gc')
  ;(runInNewContext('gc') as () => void)()
  expect([statistics.sent, requests.outstanding, first.deref()]).toEqual([10, 1, undefined])
})
