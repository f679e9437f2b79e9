/** Reports to the checker what a real member of an ensemble does to its history. The member's own methods are wrapped. */
import { crc32 } from 'node:zlib'
import { op } from '../zookeeper/protocol/op-codes.ts'
import type { EnsembleReplica } from '../zookeeper/server/ensemble-replica.ts'
import type { ZooKeeperServer } from '../zookeeper/server/server.ts'
import type { EnsembleLaws } from './checkers/ensembles.ts'
import { Violation } from './checkers/violation.ts'

interface ReplicaEvents {
  readonly laws: EnsembleLaws
  /** Runs a check, and ends the run if it throws. */
  readonly report: (check: () => void) => void
  /** A leader has logged the end of a session. `leadership` identifies the leader and its epoch. */
  readonly sessionEnds: (session: bigint, leadership: string) => void
  readonly leads: (leadership: string) => void
}

/** Wraps the methods of a server that has just read its files. */
export function watchReplica(server: ZooKeeperServer, { laws, report, sessionEnds, leads }: ReplicaEvents): void {
  const { replica, tree, serverId } = server
  if (!replica) return
  const shipped: Pick<
    EnsembleReplica,
    'appendOwn' | 'commit' | 'truncate' | 'finishInstall' | 'abandonInstall' | 'serve' | 'stopServing' | 'writeEpoch'
  > = {
    appendOwn: replica.appendOwn.bind(replica),
    commit: replica.commit.bind(replica),
    truncate: replica.truncate.bind(replica),
    finishInstall: replica.finishInstall.bind(replica),
    abandonInstall: replica.abandonInstall.bind(replica),
    serve: replica.serve.bind(replica),
    stopServing: replica.stopServing.bind(replica),
    writeEpoch: replica.writeEpoch.bind(replica),
  }
  let leadership = ''
  report(() => laws.restored(serverId, tree.lastProcessedZxid))
  server.configurations?.onChange.push(({ isActivation }) => {
    // A leader that has no vote in the new configuration does not serve: it only activates the configuration and hands over.
    if (isActivation && server.leaderId === serverId && server.mode !== 'leader' && server.membership) {
      const { config } = server.membership
      report(() => laws.establishes(serverId, config))
    }
  })
  replica.appendOwn = (transaction, bytes, whenApplied, zxid) => {
    shipped.appendOwn(transaction, bytes, whenApplied, zxid)
    report(() => {
      const { header, body } = transaction
      // Refused requests change nothing, and servers open and end sessions themselves.
      const isAsked = header.cxid > 0 && body.type !== op.error && body.type !== op.createSession && body.type !== op.closeSession
      laws.appended(
        serverId,
        header.zxid,
        `${header.type} ${bytes.length} ${crc32(bytes)}`,
        body.type === op.reconfig ? votersIn(String(body.data)) : undefined,
        isAsked ? { session: header.clientId, cxid: header.cxid } : undefined,
      )
      if (body.type === op.closeSession && server.mode === 'leader') sessionEnds(header.clientId, leadership)
    })
  }
  replica.commit = (zxid) => {
    shipped.commit(zxid)
    report(() => {
      laws.delivered(serverId, zxid, `${tree.digest} with ${tree.sessions.size} sessions`)
      for (const session of tree.ephemerals().keys())
        if (!tree.sessions.has(session))
          throw new Violation(
            'ephemerals die with their session',
            `server ${serverId} has ephemerals of 0x${session.toString(16)} at 0x${zxid.toString(16)}, and no such session`,
          )
    })
  }
  replica.truncate = async (zxid) => {
    await shipped.truncate(zxid)
    report(() => laws.truncated(serverId, zxid))
  }
  replica.finishInstall = async (zxid) => {
    laws.installs(serverId, server.leaderId ?? serverId, zxid)
    await shipped.finishInstall(zxid)
    report(() => laws.installed(serverId))
  }
  replica.abandonInstall = async () => {
    await shipped.abandonInstall()
    report(() => laws.restored(serverId, tree.lastProcessedZxid))
  }
  replica.serve = (role) => {
    report(() => {
      const config = server.membership?.config
      if (role.kind === 'leader') {
        laws.leads(serverId, role.epoch, config)
        leads((leadership = `server ${serverId} in epoch ${role.epoch}`))
      } else laws.follows(serverId, role.epoch, config?.version)
    })
    shipped.serve(role)
  }
  replica.stopServing = async () => {
    await shipped.stopServing()
    report(() => laws.stopped(serverId))
  }
  replica.writeEpoch = async (name, epoch) => {
    await shipped.writeEpoch(name, epoch)
    if (name === 'acceptedEpoch') report(() => laws.promised(serverId, epoch))
  }
}
/** Parses the voters independently of the product's parser, which may be wrong. */
function votersIn(text: string): ReadonlySet<number> {
  return new Set([...text.matchAll(/^server\.(\d+)=.*:participant;/gm)].map(([, id]) => Number(id)))
}
