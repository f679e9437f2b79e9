/** Decides which processes `ottla up` starts, from its options and the data folder. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { brokerFolder, zookeeperFolder } from './layout.ts'
import type { UpOptions } from './options.ts'
import { readRecord } from './record.ts'
import { UsageError } from '../program/usage-error.ts'

export interface Shape {
  brokers: number
  zookeepers: number
}

/** Undefined for a broker and its ZooKeeper in one process. Throws a UsageError if the options do not fit the data in the folder. */
export function shapeOf(options: UpOptions): Shape | undefined {
  const dataDir = resolve(options.dataDir)
  const requested = options.brokers !== undefined || options.zookeepers !== undefined
  const before = readRecord(dataDir)
  const shape = requested
    ? { brokers: options.brokers ?? 0, zookeepers: options.zookeepers ?? 1 }
    : { brokers: before?.brokers.length ?? 1, zookeepers: before?.coordinators.length ?? 1 }
  if (shape.zookeepers === 0)
    throw new UsageError(
      `--zookeepers 0 goes with --brokers 0 and --search-port: a broker needs a ZooKeeper server. Start with --zookeepers 1`,
    )
  const single = shape.brokers === 1 && shape.zookeepers === 1
  checkFits(shape, before && { brokers: before.brokers.length, zookeepers: before.coordinators.length }, dataDir)
  return single ? undefined : shape
}

function checkFits(shape: Shape, before: Shape | undefined, dataDir: string): void {
  if (before && shape.brokers < before.brokers && shape.brokers > 0)
    throw new UsageError(
      `${dataDir} holds the data of ${before.brokers} brokers, and --brokers ${shape.brokers} would leave partitions without their replicas. Start with --brokers ${before.brokers}, or choose another folder with --data-dir`,
    )
  // A majority of new members without data would elect one of themselves, and all data would be lost.
  const held = before?.zookeepers ?? (existsSync(join(zookeeperFolder(dataDir, 1, 1), 'version-2')) ? 1 : undefined)
  if (held !== undefined && held !== shape.zookeepers)
    throw new UsageError(
      `${dataDir} holds the data of ${held === 1 ? 'one ZooKeeper server' : `an ensemble of ${held} ZooKeeper servers`}, which cannot be started as ${shape.zookeepers}: a majority of empty members would forget it. Start with --zookeepers ${held}, or choose another folder with --data-dir`,
    )
  if (shape.brokers === 0 && existsSync(brokerFolder(dataDir, 0)) && !before)
    throw new UsageError(`${dataDir} holds the data of a broker. Start with --brokers 1 too, or choose another folder with --data-dir`)
}
