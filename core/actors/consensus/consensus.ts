/**
 * Consensus: all Raft groups of a node, their replicated states, and the operations that wait for either.
 *
 * One actor has all groups, because one heartbeat speaks for all quiescent groups that two nodes share (`liveness.ts`).
 */

import { dropEarliest } from '../../collections/deadlines.js';
import { radixDelete, radixForEach, radixGet } from '../../collections/radix-array.js';
import { isSpaceLow } from '../../machine/low-disk.js';
import { unreachable } from '../../machine/assert.js';
import { groupId, NO_NODE, type GroupId, type NodeId, type WriteNumber } from '../../machine/units.js';
import type { Forward, SnapshotAnswer, SnapshotChunk, SpokenMessage } from '../../messages/node-message.js';
import { COPY_TERM } from '../../messages/repair.js';
import type { LeaderWork, ToConsensus } from '../../messages/to-consensus.js';
import { refusalOf } from '../../operations/operation.js';
import type { Work } from '../../operations/command.js';
import { workOf } from '../../operations/stored-forms.js';
import { problemWithBatch, problemWithRequest } from '../../operations/validate.js';
import { writesCompleted } from '../../raft/durability.js';
import { answersUs, heardFrom } from '../../raft/progress.js';
import { compact, hearsLeader, lacksSnapshot, snapshotMoved } from '../../raft/snapshot.js';
import { receive as raftReceive, tick } from '../../raft/step.js';
import { afterHardState } from '../../raft/turn.js';
import { answer, tryAgain } from '../answer.js';
import { cannotLead, damageOf, damageRefusal, isStateUnusable } from '../damage.js';
import { send, type Turn } from '../turn.js';
import { groupBefore, groupView, hasGroup, isAway, isHosted, openView } from '../views.js';
import { digestNoted } from './comparison.js';
import { confirm, expireKeysFirst, proposeRead, reserve, submit, write } from './execute.js';
import { heartbeatsAnswered, heartbeatsReceived } from './heartbeats.js';
import { wakeToLead } from './leadership.js';
import { countQuiescence } from './liveness.js';
import { isInFlight, proposeOperation, proposeOwn, proposeTick } from './proposals.js';
import { handOver, moveLeader, reconcile, relieve, transfer, yieldTo } from './reconcile.js';
import { askForCopy, copyAsked, copyChunkReceived, copyReceived, sendCopyAsk } from './state-copy.js';
import {
  openGroup,
  pageWaitsOf,
  setKeyBytes,
  type Consensus,
  type ConsensusGroup,
  type OpenGroup,
} from './state.js';
import { changeLead } from './ticks.js';
import { leadOf } from '../../leases/timing.js';
import { added } from '../../collections/list.js';
import { planWriteBack } from './eviction.js';
import { awaitPages } from './page-faults.js';
import type { Execution } from '../../messages/execution.js';
import { becomeFollower } from '../../raft/role.js';
import { modeOf } from '../operation-kinds.js';

export function receive(turn: Turn, own: Consensus, message: ToConsensus): void {
  switch (message.type) {
    case 'RaftReceived':
      return raftReceived(turn, own, message.from, message.group, message.message);
    case 'HeartbeatsReceived':
      return heartbeatsReceived(turn, own, message.from, message.message);
    case 'HeartbeatsAnswered':
      return heartbeatsAnswered(turn, own, message.from, message.message);
    case 'Forwarded':
      return forwarded(turn, own, message.from, message.forward);
    case 'ChunkReceived':
      return chunkReceived(turn, own, message.from, message.chunk);
    case 'Submit':
      return submitIfHosted(turn, own, message.execution);
    case 'Resume':
      expireKeysFirst(turn, openGroup(turn, own, message.execution.group));
      return write(turn, own, openGroup(turn, own, message.execution.group), message.execution);
    case 'ResumeReservation':
      expireKeysFirst(turn, openGroup(turn, own, message.execution.group));
      return reserve(turn, openGroup(turn, own, message.execution.group), message.execution, true);
    case 'Confirm':
      return confirm(turn, own, message.execution);
    case 'Propose': {
      const { execution, lapsed } = message;
      const opened = openGroup(turn, own, execution.group);
      // A duplicate of the request may have arrived in the same turn.
      if (isInFlight(opened, execution)) return;
      proposeOperation(turn, opened, execution, lapsed && { lapsed });
      return;
    }
    case 'ProposeRead':
      return proposeRead(
        turn,
        openGroup(turn, own, message.execution.group),
        message.execution,
        message.lapsed,
      );
    case 'ProposeReservation': {
      const { execution, take } = message;
      const index = proposeOperation(turn, openGroup(turn, own, execution.group), execution, { take });
      return send(turn, { to: 'sequences', type: 'Proposed', execution, take, index });
    }
    case 'ProposeOwn': {
      const { from, group, upkeep } = message;
      const index = proposeOwn(turn, openGroup(turn, own, group), upkeep);
      if (from !== undefined) send(turn, { to: from, type: 'Proposed', group, upkeep, index });
      return;
    }
    case 'AdvanceLog': {
      const opened = openGroup(turn, own, message.group);
      if (opened.raft.log.lastIndex < message.index && wakeToLead(turn, opened))
        proposeOwn(turn, opened, { type: 'Checkpoint' });
      return;
    }
    case 'Tick': {
      const opened = openGroup(turn, own, message.group);
      if (wakeToLead(turn, opened)) proposeTick(turn, opened);
      return;
    }
    case 'TimersChanged': {
      const opened = openGroup(turn, own, message.group);
      const lead = leadOf(opened);
      if (lead !== undefined) changeLead(opened, { ...lead, timerAt: message.firstAt });
      return;
    }
    case 'Reconcile':
      return reconcile(turn, openGroup(turn, own, message.group), message.roster);
    case 'HandOver':
      return handOver(turn, openGroup(turn, own, message.group), message);
    case 'Relieve':
      return relieve(openGroup(turn, own, message.group), message.roster, message.relief);
    case 'MoveLeader':
      return moveLeader(turn, openGroup(turn, own, message.group), message.roster, message.leaving);
    case 'Transfer':
      return transfer(turn, openGroup(turn, own, message.group), message);
    case 'YieldTo':
      return yieldTo(openGroup(turn, own, message.group), message.target);
    case 'CheckTransfer':
      // Opening the group is enough: its snapshot transfers are checked at the end of the turn.
      openGroup(turn, own, message.group);
      return;
    case 'AwaitPages':
      return awaitPages(turn, own, openGroup(turn, own, message.group), message.work);
    case 'PageLoaded': {
      const opened = openGroup(turn, own, message.group);
      opened.arrived = added(opened.arrived, message.record);
      // The work that waited for the page may lead to proposals.
      wakeToLead(turn, opened);
      return;
    }
    case 'Compact': {
      const { group, state, keepEntries } = message;
      planWriteBack(turn, own, openGroup(turn, own, group));
      return compact(openGroup(turn, own, group).raftTurn, state.applied, state, keepEntries);
    }
    case 'SnapshotReceived': {
      const { group, from, term, snapshot } = message;
      if (term === COPY_TERM) return copyReceived(openGroup(turn, own, group), snapshot);
      // Pass the snapshot to Raft as a message, so that Raft checks its term. The term may have ended since the last chunk
      // arrived.
      return raftReceive(openGroup(turn, own, group).raftTurn, from, {
        type: 'InstallSnapshot',
        term,
        snapshot,
      });
    }
    case 'SnapshotAnswered':
      return snapshotAnswered(turn, own, message.from, message.answer);
    case 'SnapshotMoved':
      return snapshotMoved(openGroup(turn, own, message.group).raftTurn, message.peer, message.index);
    case 'CopyAsked':
      if (hasGroup(turn, message.group))
        copyAsked(turn, openGroup(turn, own, message.group), message.from, message.ask);
      return;
    case 'DigestNoted':
      if (hasGroup(turn, message.group))
        digestNoted(turn, openGroup(turn, own, message.group), message.from, message.note);
      return;
    case 'TimerDue':
      return timerDue(turn, own);
    case 'WriteCompleted':
      return writeCompleted(turn, own, message.groups, message.write);
    case 'Resign':
      return resign(openGroup(turn, own, message.group));
    case 'Wake':
      return wakeFor(turn, own, message.then);
    case 'SpaceReported':
      return spaceReported(turn, own, message);
    default:
      return unreachable(message);
  }
}

function raftReceived(
  turn: Turn,
  own: Consensus,
  from: NodeId,
  group: GroupId,
  message: SpokenMessage,
): void {
  // Ignore a message for a group that this node has not created yet, or has deleted. Raft resends what is needed.
  if (radixGet(own.groups, group) === undefined) return;
  const opened = openGroup(turn, own, group);
  // An append of a later term is taken in any case, so that a former leader steps down.
  const hasEntries = message.type === 'Append' && message.entries.length > 0;
  if (hasEntries && message.term <= opened.raft.term && isFarBehind(turn, opened)) return;
  raftReceive(opened.raftTurn, from, message);
  // This replica is damaged and cannot lead. Asking the leader for a copy of the state makes the leader abandon its leadership
  // transfer to this node.
  if (message.type === 'CampaignNow' && cannotLead(turn, opened)) sendCopyAsk(turn, opened, from);
  countQuiescence(turn, own, opened);
}

/**
 * The log is in memory, so a follower that applies it slowly takes no more entries for now. The leader sends them again, or a
 * snapshot. A damaged replica may be unable to apply anything, and must still count towards a majority.
 */
function isFarBehind(turn: Turn, opened: OpenGroup): boolean {
  const { raft, partition } = opened;
  return (
    raft.commit - partition.applied > turn.limits.unappliedEntries &&
    !isStateUnusable(opened) &&
    damageOf(turn, raft.group).length === 0
  );
}

/** Handles a request that another node forwarded to this one as the presumed leader. */
function forwarded(turn: Turn, own: Consensus, from: NodeId, forward: Forward): void {
  const { group, requestId, basis, isMarked, within } = forward;
  const operation = workOf(forward.operation);
  const replyTo = { type: 'Node', node: from, requestId } as const;
  const known = radixGet(own.groups, group);
  if (known === undefined) {
    const reason = `this node has no partition ${group}`;
    return answer(turn, { group, replyTo }, { type: 'TryAgain', leader: NO_NODE, reason, overloaded: false });
  }
  const problem =
    operation.type === 'Batch' ? problemWithBatch(operation) : problemWithRequest(operation, true);
  if (problem === undefined)
    return submitIfHosted(turn, own, { group, requestId, basis, isMarked, operation, replyTo, within });
  // The request is invalid. The sender should have refused it, but may run another version with other rules.
  const outcome = refusalOf(operation, 'invalidInput');
  const index = known.partition.applied;
  answer(turn, { group, replyTo }, { type: 'Executed', outcome, index, reason: problem });
}

/**
 * Submits an operation, or asks for a retry if this node's replica cannot serve it: the replica is missing, still empty, damaged,
 * or being removed.
 */
function submitIfHosted(turn: Turn, own: Consensus, execution: Execution<Work>): void {
  const { group } = execution;
  if (group > turn.options.partitions && isBeforeItsRange(turn, execution)) {
    const result = tryAgain(
      groupView(turn, group),
      'this replica has not applied the split that created it yet',
    );
    return answer(
      turn,
      execution,
      execution.replyTo.type === 'Client' ? { ...result, atLeader: true } : result,
    );
  }
  if (hasGroup(turn, group) && isStateUnusable(groupBefore(turn, group)))
    return answer(turn, execution, damageRefusal(turn, groupView(turn, group)));
  if (isHosted(turn, group)) return submit(turn, own, execution);
  const leader = hasGroup(turn, group) ? groupView(turn, group).raft.leader : NO_NODE;
  const reason = `this node has no partition ${group}`;
  answer(turn, execution, { type: 'TryAgain', leader, reason, overloaded: false });
}

/**
 * Whether a stale read has reached a replica of a new partition that has not applied its split yet. The empty replica would
 * wrongly answer that the keys do not exist.
 */
function isBeforeItsRange(turn: Turn, { group, operation }: Execution<Work>): boolean {
  if (modeOf(operation) !== 'stale' || !hasGroup(turn, group)) return false;
  const asksForAllItHas =
    operation.type === 'Scan' && operation.group !== undefined && operation.inRange !== true;
  return !asksForAllItHas && groupView(turn, group).partition.ownership === undefined;
}

function resign({ raftTurn, raft }: OpenGroup): void {
  becomeFollower(raftTurn, raft.term, NO_NODE);
}

/** Forgets a group whose replica is removed from this node. Reads that still wait for the group are dropped: their gateways repeat them. */
export function forgetGroup(turn: Turn, own: Consensus, opened: OpenGroup): void {
  resign(opened);
  countQuiescence(turn, own, opened);
  setKeyBytes(own, opened, 0);
  forgetReads(own, opened.raft.group, opened);
}

/** Drops the waiting reads of a group that is removed or moves to another thread. */
export function forgetReads(own: Consensus, id: GroupId, group: Pick<ConsensusGroup, 'paging'>): void {
  own.openReads -= pageWaitsOf(group);
  radixForEach(own.reads, ({ execution }, number) => {
    if (execution.group !== id) return;
    own.reads = radixDelete(own.reads, number);
    own.openReads -= 1;
  });
}

/**
 * Handles a chunk of a snapshot, or a query of how much has arrived. The chunk is ignored unless it comes from the leader and the
 * group lacks the snapshot. Copies of a state for a repair have their own rules.
 */
function chunkReceived(turn: Turn, own: Consensus, from: NodeId, chunk: SnapshotChunk): void {
  if (radixGet(own.groups, chunk.group) === undefined) return;
  const opened = openGroup(turn, own, chunk.group);
  if (chunk.term === COPY_TERM) return copyChunkReceived(turn, opened, from, chunk);
  const { raftTurn } = opened;
  if (!hearsLeader(raftTurn, from, chunk.term)) return;
  if (!lacksSnapshot(raftTurn, from, { index: chunk.index, term: chunk.snapshotTerm })) return;
  const after = afterHardState(raftTurn);
  send(turn, { to: 'background-writer', type: 'ChunkReceived', from, chunk, after });
}

function snapshotAnswered(turn: Turn, own: Consensus, from: NodeId, answered: SnapshotAnswer): void {
  const { raftTurn, raft } = openGroup(turn, own, answered.group);
  if (raft.term !== answered.term || !answersUs(raftTurn, from)) return;
  heardFrom(raftTurn, from);
  send(turn, { to: 'background-writer', type: 'SnapshotConfirmed', from, answer: answered });
}

/** Runs Raft's timers for each group whose alarm is due. The other groups are not touched. */
function timerDue(turn: Turn, own: Consensus): void {
  const now = turn.now.monotonic;
  for (let due = own.groupAlarms; due !== undefined && due.at <= now; due = own.groupAlarms) {
    own.groupAlarms = dropEarliest(due);
    const id = groupId(due.id);
    const alarmAt = (openView(own, id) ?? radixGet(own.groups, id))?.alarmAt;
    if (alarmAt !== due.at) continue;
    const opened = openGroup(turn, own, id);
    opened.alarmAt = undefined;
    if (opened.raft.role === 'leader' && opened.raftTurn.context.cannotLead === true) resign(opened);
    tick(opened.raftTurn);
    askForCopy(turn, opened);
  }
}

function writeCompleted(turn: Turn, own: Consensus, groups: readonly GroupId[], write: WriteNumber): void {
  // A group may have been purged since its write was issued, or moved to another thread.
  for (const id of groups) {
    if (hasGroup(turn, id) && !isAway(turn, id)) writesCompleted(openGroup(turn, own, id).raftTurn, write);
  }
}

function wakeFor(turn: Turn, own: Consensus, then: LeaderWork): void {
  if (wakeToLead(turn, openGroup(turn, own, then.group))) send(turn, then);
}

function spaceReported(turn: Turn, own: Consensus, space: Parameters<typeof isSpaceLow>[0]): void {
  const wasLow = own.isDiskLow === true;
  const isLow = isSpaceLow(space, turn.options.minFreeDiskBytes, wasLow);
  own.isDiskLow = isLow ? true : undefined;
  if (isLow || wasLow) send(turn, { to: 'membership', type: 'DiskReported', isFull: isLow });
}
