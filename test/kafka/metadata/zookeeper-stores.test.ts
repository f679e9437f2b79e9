import { ControllerZooKeeper } from '../../../src/kafka/metadata/zookeeper/controller-zookeeper.ts'
import { openZooKeeperStores } from '../../../src/kafka/metadata/zookeeper/zookeeper-stores.ts'
import { startService, testHost } from '../../zookeeper/client/service.ts'
import { storesSuite } from './stores-suite.ts'

storesSuite('ZooKeeper', async () => {
  const service = await startService()
  const open = () => openZooKeeperStores(testHost, { connect: service.connect, sessionTimeoutMs: 60_000 })
  const controller = await open()
  await controller.membership.clusterId()
  await new ControllerZooKeeper(controller.zookeeper).elect(0, { nowMs: 0, obeyed: 0 })
  return { open, stop: () => controller.close().then(() => service.stop()) }
})
