/** Connects this broker's controller with the brokers, and this broker with the active controller. */
import { interBrokerProtocol } from '../../config/protocol-version.ts'
import type { History } from '../../history/history.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import type { ReplicaManager } from '../../replication/replica-manager.ts'
import { ControllerLink } from '../controller-link.ts'
import { ControllerRequests } from '../controller-requests.ts'
import { noteLeaders } from '../leader-history.ts'
import { LocalChannel } from '../local-channel.ts'
import { ProducerIds } from '../producer-ids.ts'
import { RemoteChannel } from '../remote-channel.ts'
import type { Network } from './network.ts'
import type { Start } from './start.ts'

export function makeController(
  { host, settings, values, stores, controllerOf, brokerEpoch, undo }: Start,
  { endpoints, control }: Network,
  { brokerId, metadata, replicas, history }: { brokerId: number; metadata: MetadataCache; replicas: ReplicaManager; history: History },
) {
  const requests = new ControllerRequests({ metadata, replicas })
  const protocol = interBrokerProtocol(values['inter.broker.protocol.version'])
  const ofController = { brokerId, ...control, timeoutMs: values['controller.socket.timeout.ms'] }
  const otherBrokers = new RemoteChannel(host, { ...ofController, membership: stores.membership, protocol })
  let uncleanElections = 0
  const controller = controllerOf({
    onLeaders: (changes) => {
      for (const { isUnclean } of changes) if (isUnclean) uncleanElections++
      noteLeaders(history, changes)
    },
    brokerId,
    channels: new LocalChannel({ brokerId, requests, others: otherBrokers }),
    settings,
    interBrokerListener: endpoints.interBroker,
    epochObeyed: () => replicas.controllerEpoch,
    receivedState: (topic, topicId, index) => (metadata.topic(topic)?.topicId === topicId ? metadata.partition(topic, index) : undefined),
  })
  const link = new ControllerLink(host, { ...ofController, controller, metadata })
  undo(() => {
    link.close()
    otherBrokers.close()
  })
  const producerIds = new ProducerIds(() =>
    protocol.producerIdsFromController ? link.allocateProducerIds(brokerEpoch()) : stores.producerIds.takeProducerIds(brokerId),
  )
  return { controller, requests, link, otherBrokers, producerIds, uncleanElections: () => uncleanElections }
}
