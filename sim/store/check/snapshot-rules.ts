/**
 * The rules for snapshots in transfer: a node stays within its limit of concurrent snapshots and within the window, and keeps no
 * transfer of a leadership that has ended.
 */

import { radixGet } from '../../../core/collections/radix-array.js';
import type { SnapshotChunk } from '../../../core/messages/node-message.js';
import { COPY_TERM } from '../../../core/messages/repair.js';
import type { NodeEffect, NodeEvent } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import { PropertyBroken } from '../../world/state.js';
import { inherited, type ThreadTurn } from './thread-turn.js';

/** A node's limits on snapshot transfers. `NodeOptions` documents the fields. */
export interface SnapshotLimits {
  readonly maxInflightChunks: number;
  readonly maxSnapshotsSending: number;
  readonly maxSnapshotsReceiving: number;
  readonly maxSnapshotsWriting: number;
}

type Work = Pick<NodeState, 'groups' | 'writing' | 'sending' | 'receiving'>;

/** Checks one node after a step. */
export function checkSnapshotWork(
  node: number,
  state: Work,
  limits: SnapshotLimits,
  thread?: ThreadTurn,
): void {
  if (
    state.sending.length + state.receiving.length === 0 &&
    state.writing.length <= limits.maxSnapshotsWriting
  )
    return;
  const broken = (property: string, detail: string): never => {
    throw new PropertyBroken(property, `node ${node}: ${detail}`);
  };
  const atMost = (what: string, work: 'sending' | 'receiving' | 'writing', limit: number): void => {
    const countOf = (holder: Pick<Work, typeof work>): number => holder[work].length;
    const count = countOf(state);
    if (count <= limit || (thread !== undefined && count <= inherited(thread, countOf, countOf))) return;
    broken('snapshots are bounded', `it ${what} ${count} at a time, more than ${limit}`);
  };
  atMost('sends', 'sending', limits.maxSnapshotsSending);
  atMost('receives', 'receiving', limits.maxSnapshotsReceiving);
  atMost('writes', 'writing', limits.maxSnapshotsWriting);
  for (const { group, peer, term, acked, sent, lastCut } of state.sending) {
    if (sent - acked > limits.maxInflightChunks || acked > sent || sent > lastCut) {
      broken(
        'windows',
        `group ${group}: of ${lastCut} chunks ${sent} were sent to node ${peer}, ${acked} arrived`,
      );
    }
    const raft = radixGet(state.groups, group)?.raft;
    if (term !== COPY_TERM && (raft?.role !== 'leader' || raft.term !== term)) {
      broken(
        'transfers end with the term',
        `group ${group}: it sends node ${peer} a snapshot as leader of term ${term}`,
      );
    }
  }
  for (const { group, from, term, index } of state.receiving) {
    if (term === COPY_TERM) continue;
    const raft = radixGet(state.groups, group)?.raft;
    if (raft?.term !== term || (raft.leader !== 0 && raft.leader !== from)) {
      broken('transfers end with the term', `group ${group}: it keeps a part of a snapshot of term ${term}`);
    }
    if (raft !== undefined && raft.commit >= index) {
      broken(
        'snapshots are lacked',
        `group ${group}: it receives one at ${index}, committed is ${raft.commit}`,
      );
    }
  }
}

type Receiving = NodeState['receiving'][number];

/** A received snapshot is assembled only from its own chunks, in order. */
export function checkChunksTaken(
  node: number,
  before: Work,
  after: Work,
  events: readonly NodeEvent[],
): void {
  if (before.receiving.length === 0) return;
  for (const now of after.receiving) {
    const known = before.receiving.find(({ group, number }) => group === now.group && number === now.number);
    if (known === undefined) continue;
    for (let number = known.chunks; number < now.chunks; number += 1) {
      const isIt = (chunk: SnapshotChunk): boolean => chunk.number === number && isOf(known, chunk);
      const heard = events.some(
        (event) =>
          event.type === 'MessageReceived' &&
          event.from === known.from &&
          event.message.type === 'SnapshotChunk' &&
          isIt(event.message),
      );
      if (heard || known.early.some(isIt)) continue;
      throw new PropertyBroken(
        'snapshots are put together rightly',
        `node ${node}, group ${now.group}: of the snapshot at ${known.index} it takes chunk ${number}, which was not sent to it`,
      );
    }
  }
}

function isOf(receiving: Receiving, { group, term, index, snapshotTerm }: SnapshotChunk): boolean {
  return (
    receiving.group === group &&
    receiving.term === term &&
    receiving.index === index &&
    receiving.snapshotTerm === snapshotTerm
  );
}

/** The received chunks of a snapshot stay on the disk while more are to come. */
export function checkPartsKept(
  node: number,
  before: Work,
  after: Work,
  effects: readonly NodeEffect[],
): void {
  for (const { group, number, chunks } of after.receiving) {
    const known = before.receiving.find((other) => other.group === group && other.number === number);
    if (known === undefined || chunks === 0) continue;
    const first = `group/${hexadecimal(group, 8)}/snapshot/${hexadecimal(number, 16)}/00000000`;
    for (const effect of effects) {
      if (effect.type !== 'Persist') continue;
      for (const change of effect.changes) {
        if (change.type !== 'DropRange' || first < change.from || first >= change.before) continue;
        throw new PropertyBroken(
          'snapshots are put together rightly',
          `node ${node}, group ${group}: it drops what has arrived of snapshot ${number}, and goes on receiving it`,
        );
      }
    }
  }
}

function hexadecimal(number: number, digits: number): string {
  return number.toString(16).padStart(digits, '0');
}
