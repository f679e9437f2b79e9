/** The addresses of brokers, for the listener that the client is connected to. */
import type { RequestContext } from './handler.ts'

interface Node {
  nodeId: number
  host: string
  port: number
  rack: string | null
}

/** The broker's address for this client, or undefined when the broker is not alive or does not have the listener. */
export function nodeFor(context: RequestContext, brokerId: number): Node | undefined {
  const { broker } = context
  const known = broker.metadata.brokers.get(brokerId)
  if (!known) return undefined
  if (brokerId === broker.brokerId && !broker.isAdvertised(context.listener, context.localAddress))
    return { nodeId: brokerId, host: context.localAddress, port: context.localPort, rack: known.rack }
  const endpoint = known.endpoints.get(context.listener)
  return endpoint && { nodeId: brokerId, host: endpoint.host, port: endpoint.port, rack: known.rack }
}
/** All brokers that the client can reach. */
export function nodesFor(context: RequestContext): Node[] {
  const nodes = []
  for (const id of context.broker.metadata.brokers.keys()) {
    const node = nodeFor(context, id)
    if (node) nodes.push(node)
  }
  return nodes
}

/** The partition's leader, for a client that sent its request to another broker. It saves the client a Metadata request (KIP-951). */
export function leaderHint({ broker }: RequestContext, topic: string, index: number): { leaderId: number; leaderEpoch: number } {
  const known = broker.metadata.partition(topic, index)
  // LeaderAndIsr, which names the new leader to its replicas, may arrive before UpdateMetadata.
  const reported = broker.replicas.find(topic, index)?.leadership
  if (reported && !(known && known.leaderEpoch > reported.leaderEpoch)) return reported
  return known ? { leaderId: known.leader, leaderEpoch: known.leaderEpoch } : { leaderId: -1, leaderEpoch: -1 }
}
/** The addresses of the leaders that the results name. */
export function nodesOf(context: RequestContext, answers: readonly { currentLeader?: { leaderId?: number } }[]): Node[] {
  const ids = new Set(answers.map(({ currentLeader }) => currentLeader?.leaderId ?? -1))
  return [...ids].flatMap((id) => nodeFor(context, id) ?? [])
}
