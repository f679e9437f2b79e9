import { expect } from 'vitest'
import { decodeBroker, encodeBroker } from '../../../src/kafka/metadata/zookeeper/broker-znode.ts'
import {
  decodeClusterId,
  decodeController,
  decodeControllerEpoch,
  decodeProducerIds,
  encodeClusterId,
  encodeController,
  encodeFeature,
  encodeProducerIds,
} from '../../../src/kafka/metadata/zookeeper/cluster-znodes.ts'
import {
  decodeConfigChange,
  decodeEntityConfig,
  encodeConfigChange,
  encodeEntityConfig,
} from '../../../src/kafka/metadata/zookeeper/config-znodes.ts'
import { decodePartitionState, encodePartitionState } from '../../../src/kafka/metadata/zookeeper/partition-state-znode.ts'
import { decodeTopic, encodeTopic } from '../../../src/kafka/metadata/zookeeper/topic-znode.ts'

/** Encodes again what was decoded from a path. Undefined for znodes without their own data. */
export function again(path: string, text: string): Buffer | undefined {
  const data = Buffer.from(text)
  const [, first, second, third, , index] = path.split('/')
  if (/^\/brokers\/ids\/\d+$/.test(path)) return encodeBroker(decodeBroker(Number(third), data))
  if (/^\/brokers\/topics\/[^/]+$/.test(path)) return encodeTopic(decodeTopic(third, data))
  if (path.endsWith('/state')) return encodePartitionState(decodePartitionState(third, Number(index), data, 0))
  if (path === '/cluster/id') return encodeClusterId(decodeClusterId(data))
  if (path === '/controller') return encodeController(decodeController(data))
  if (path === '/controller_epoch') return Buffer.from(String(decodeControllerEpoch(data)))
  if (path === '/feature') return encodeFeature(2)
  if (path === '/latest_producer_id_block') return encodeProducerIds(decodeProducerIds(data)!)
  if (path.startsWith('/config/changes/')) return encodeConfigChange(decodeConfigChange(third, data))
  if (first === 'config' && third) return encodeEntityConfig(decodeEntityConfig(path, data))
  expect(['kafka-acl', 'kafka-acl-changes', 'zookeeper', ''].includes(first) || second === undefined).toBe(true)
  return undefined
}
