/** The machine of one group id. The group and its committed offsets stand side by side; only the rules in this file concern both. */
import type { Machine, Time } from '../coordinator/machine.ts'
import { errors } from '../protocol/errors.ts'
import { ClassicGroup } from './classic/classic-group.ts'
import { ClassicProtocol } from './classic/classic-protocol.ts'
import type { GroupLimits } from './group-config.ts'
import { GroupOffsets } from './group-offsets.ts'
import { GroupOutbox } from './group-outbox.ts'
import type { CommitInput, GroupRecord, Input, Output } from './steps.ts'

type InputOf<K extends Input['kind']> = Extract<Input, { kind: K }>

export class GroupMachine implements Machine<Input, Output> {
  readonly id: string
  readonly group: ClassicGroup
  readonly offsets: GroupOffsets
  readonly #protocol: ClassicProtocol
  readonly #outbox = new GroupOutbox()

  constructor(id: string, limits: GroupLimits, time: Time) {
    this.id = id
    this.group = new ClassicGroup(id, limits, this.#outbox, time)
    this.offsets = new GroupOffsets(limits, this.#outbox)
    this.#protocol = new ClassicProtocol(this.group)
  }

  get wakeAt(): number {
    return this.group.wakeAt
  }
  get isVoid(): boolean {
    return this.group.state === 'Dead' || (this.#isDeserted && !this.group.hasRecord)
  }
  get #isDeserted(): boolean {
    return this.group.isEmpty && !this.group.awaitsMember && this.offsets.committed.isEmpty && !this.#outbox.isAppending
  }

  step(input: Input): Output[] {
    this.#take(input)
    return this.#outbox.takeOutputs()
  }
  #take(input: Input): void {
    switch (input.kind) {
      case 'commit':
        return this.#commit(input)
      case 'deleteOffsets':
      case 'delete':
      case 'partitionsDeleted':
      case 'expireOffsets':
        this.#remove(input)
        return this.#endIfNothingIsLeft()
      case 'transactionEnded':
        return this.offsets.committed.transactionEnded(input.producerId, input.committed)
      case 'persisted':
        return this.#persisted(input)
      case 'unloaded':
        this.#protocol.take(input)
        return this.#outbox.abandon(input.errorCode)
      default:
        return this.#protocol.take(input)
    }
  }

  #commit(input: CommitInput): void {
    const errorCode = this.group.admitCommit(input)
    if (errorCode === 0) this.offsets.commit(input)
    else this.#outbox.emit({ kind: 'answeredEach', ticket: input.ticket, errorCode, errorCodes: input.commits.map(() => errorCode) })
  }
  #remove(input: InputOf<'deleteOffsets' | 'delete' | 'partitionsDeleted' | 'expireOffsets'>): void {
    const { group, offsets } = this
    if (group.state === 'Dead') {
      if ('ticket' in input) this.#outbox.emit({ kind: 'answered', ticket: input.ticket, errorCode: errors.groupIdNotFound.code })
      return
    }
    switch (input.kind) {
      case 'deleteOffsets':
        return offsets.deletePartitions(group, input.ticket, input.partitions)
      case 'delete':
        if (!group.isEmpty) return this.#outbox.emit({ kind: 'answered', ticket: input.ticket, errorCode: errors.nonEmptyGroup.code })
        group.members.pending.clear()
        return offsets.deleteAll(group, input.ticket)
      case 'partitionsDeleted':
        return offsets.partitionsDeleted(group, input.partitions)
      case 'expireOffsets':
        return offsets.expire(group, { now: input.time.wallMs, retentionMs: input.retentionMs })
    }
  }
  #persisted({ token, errorCode, baseOffset, time }: InputOf<'persisted'>): void {
    const append = this.#outbox.takeAppend(token)
    append?.settled(errorCode, baseOffset, time)
    if (append?.purpose !== 'group') return
    // A member may have joined meanwhile. Then the group keeps its generation and is stored again.
    if (errorCode === 0 && append.records.at(-1)?.kind === 'groupRemoved' && this.#isDeserted) this.group.replayRemoval()
    this.#endIfNothingIsLeft()
  }
  #endIfNothingIsLeft(): void {
    if (this.isVoid) this.group.state = 'Dead'
  }

  /** Applies a record while the partition is loading. */
  replay(record: GroupRecord, recordOffset: number, producerId = -1): void {
    if (record.kind === 'group') this.group.replay(record.value)
    else if (record.kind === 'groupRemoved') this.group.replayRemoval()
    else this.offsets.replay(record, recordOffset, producerId)
  }
}
