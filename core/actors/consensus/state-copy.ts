/**
 * Replaces the damaged or differing state of a replica by a copy of another replica's state.
 *
 * The log stays, so the replica forgets no vote and no entry. An applied state holds only committed entries, so any replica may send it.
 * That matters when the only replica with a state has the shortest log, and cannot be elected. The copy may be older than the damaged
 * state. The replica then applies its log again, as after a restart.
 */

import { mixNumber } from '../../data/digest.js';
import { NO_NODE, type NodeId } from '../../machine/units.js';
import type { SnapshotChunk } from '../../messages/node-message.js';
import { COPY_TERM, repairMessage, type CopyAsk } from '../../messages/repair.js';
import type { PartitionState } from '../../partition/partition.js';
import { membersOf } from '../../raft/configuration.js';
import { termAt } from '../../raft/log.js';
import type { Snapshot } from '../../raft/messages.js';
import { becomeFollower } from '../../raft/role.js';
import { compact, type SnapshotPlace } from '../../raft/snapshot.js';
import { AT_ONCE } from '../../raft/turn.js';
import { isStateUnusable, needsCopy, sourceOfCopy } from '../damage.js';
import { sendAtOnce } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import type { OpenGroup } from './state.js';

/**
 * If this replica is damaged, asks a peer for a copy of its state: the peer whose copy is already arriving, or else a peer that
 * may have a state. A replica that differs asks a member of the majority.
 */
export function askForCopy(turn: Turn, opened: OpenGroup): void {
  const { group, config, self } = opened.raft;
  const arriving = turn.published.writer.receiving.find((one) => one.group === group);
  if (!needsCopy(turn, opened) || (arriving !== undefined && arriving.term !== COPY_TERM)) return;
  const others = membersOf(config).filter((peer) => peer !== self);
  const witnesses = others.filter((peer) => opened.comparison?.outvotedBy?.includes(peer));
  const peers = witnesses.length > 0 ? witnesses : others;
  const drawn = peers[(mixNumber(turn.entropy, group) >>> 0) % peers.length];
  const source = arriving?.from ?? sourceOfCopy(turn, group) ?? drawn;
  if (source !== undefined) sendCopyAsk(turn, opened, source);
}

export function sendCopyAsk(turn: Turn, { raft }: OpenGroup, to: NodeId): void {
  const { index, term } = raft.snapshot ?? { index: raft.log.baseIndex, term: COPY_TERM };
  sendAtOnce(turn, to, repairMessage({ type: 'CopyAsk', group: raft.group, index, term }));
}

export function copyAsked(turn: Turn, opened: OpenGroup, from: NodeId, ask: CopyAsk): void {
  const { raft, partition } = opened;
  // The asking replica is damaged and will not campaign. Cancel a leadership transfer to it, because writes wait during a
  // transfer.
  if (raft.transfer?.target === from) raft.transfer = undefined;
  // The request names the last entry of the peer's snapshot, which is committed. Without a leader, this replica has no other way
  // to learn that.
  if (raft.role !== 'leader') noteCommitted(opened, ask);
  if (isStateUnusable(opened) || partition.applied < Math.max(ask.index, raft.log.baseIndex, 1)) return;
  send(turn, { to: 'background-writer', type: 'SendCopy', group: raft.group, peer: from });
}

/**
 * Handles a chunk of a copy of the state. The last chunk is accepted only when this replica's log has the copy's last entry.
 * Until then the sender repeats the chunk.
 */
export function copyChunkReceived(turn: Turn, opened: OpenGroup, from: NodeId, chunk: SnapshotChunk): void {
  if (chunk.last && !fitsLog(opened, { index: chunk.index, term: chunk.snapshotTerm })) return;
  send(turn, { to: 'background-writer', type: 'ChunkReceived', from, chunk, after: AT_ONCE });
}

/** Makes a complete copy Raft's snapshot. The partition's state is replaced later in the turn (`applying.ts`). */
export function copyReceived(opened: OpenGroup, copy: Snapshot<PartitionState>): void {
  const { raft, raftTurn } = opened;
  if (!fitsLog(opened, copy) || raftTurn.newSnapshot !== undefined) return;
  if (raft.role !== 'follower') becomeFollower(raftTurn, raft.term, NO_NODE);
  noteCommitted(opened, copy);
  compact(raftTurn, copy.index, copy.state, 0);
  opened.isReplaced = raft.snapshot?.state === copy.state;
}

function fitsLog({ raft }: OpenGroup, { index, term }: SnapshotPlace): boolean {
  return index >= (raft.snapshot?.index ?? 0) && termAt(raft.log, index) === term;
}

function noteCommitted({ raft }: OpenGroup, { index, term }: SnapshotPlace): void {
  if (index > raft.commit && termAt(raft.log, index) === term) raft.commit = index;
}
