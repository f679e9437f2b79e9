/** The matrix of rights in `test/kafka/security/rights-matrix.json` is what Apache's broker answers. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { silentLogger } from '../../../src/host/logger.ts'
import { nodeHost } from '../../../src/host/node.ts'
import { freePort } from '../../free-port.ts'
import { matrixOf, matrixSettings } from '../../kafka/security/rights-matrix.ts'
import { describeWith } from '../programs.ts'
import { disposeOf, startKafka, startZookeeper, type Server } from '../target.ts'

describeWith(['apache'], 'rights of clients', () => {
  let zookeeper: Server | undefined
  let kafka: Server | undefined
  let users = 0
  disposeOf(() => [kafka, zookeeper])
  beforeAll(async () => {
    zookeeper = await startZookeeper({ maker: 'ottla' })
    const own = await freePort()
    users = await freePort()
    const config = { 'broker.id': 1, ...matrixSettings({ own, users }) }
    kafka = await startKafka({ maker: 'apache', zookeeper: zookeeper.address, port: own, config })
  })
  test("Apache's broker answers every request as recorded", async () => {
    const recorded = readFileSync(join(import.meta.dirname, '../../kafka/security/rights-matrix.json'), 'utf8')
    expect(await matrixOf(nodeHost({ logger: silentLogger }), { host: '127.0.0.1', port: users })).toEqual(JSON.parse(recorded))
  })
})
