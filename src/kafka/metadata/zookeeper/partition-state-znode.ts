/** `/brokers/topics/<topic>/partitions/<index>/state`: leader and ISR. Only the controller writes it. */
import { recoveryStates, type PartitionState } from '../partition-state.ts'
import { asInteger, asIntegers, encodeZnode, parseZnode } from './znode-json.ts'
import { paths } from './znode-paths.ts'

export function encodePartitionState({
  controllerEpoch,
  leader,
  leaderEpoch,
  isr,
  leaderRecoveryState,
}: Omit<PartitionState, 'partitionEpoch'>): Buffer {
  return encodeZnode({
    controller_epoch: controllerEpoch,
    leader,
    version: 1,
    leader_epoch: leaderEpoch,
    isr,
    ...(leaderRecoveryState === recoveryStates.recovered ? {} : { leader_recovery_state: leaderRecoveryState }),
  })
}
export function decodePartitionState(topic: string, index: number, data: Uint8Array | null, znodeVersion: number): PartitionState {
  const path = paths.partitionState(topic, index)
  const json = parseZnode(path, data)
  return {
    leader: asInteger(path, 'leader', json.leader),
    leaderEpoch: asInteger(path, 'leader_epoch', json.leader_epoch),
    isr: asIntegers(path, 'isr', json.isr),
    leaderRecoveryState:
      json.leader_recovery_state === undefined
        ? recoveryStates.recovered
        : asInteger(path, 'leader_recovery_state', json.leader_recovery_state),
    controllerEpoch: asInteger(path, 'controller_epoch', json.controller_epoch),
    partitionEpoch: znodeVersion,
  }
}
