/**
 * The durable state of one group on one node's disk, updated with each write.
 *
 * It is built only from changes that the disk has made durable, never from the node's memory. So it can show that a node sent a
 * message before the state behind it was durable.
 */

import { IDENTITY_RECORD } from '../../../../core/actors/identity/state.js';
import { COLD_PREFIX, type StorageChange } from '../../../../core/machine/machine.js';
import type { LogIndex, NodeId, Term } from '../../../../core/machine/units.js';
import type { Stored, StoredSnapshot } from '../../../../core/messages/disk.js';
import { PropertyBroken } from '../../../world/state.js';
import type { Raft } from './group-history.js';

export interface DurableView {
  term: number;
  vote: number;
  baseIndex: number;
  baseTerm: number;
  /** The terms of the log entries after `baseIndex`, in order. */
  readonly terms: number[];
  /** For each entry in `terms`, the number of the log segment in which it was written. */
  readonly segments: number[];
  /** By snapshot number: how many of the snapshot's chunks are on the disk. */
  readonly chunks: Map<number, number>;
  /** Every entry that the disk ever held, by index and term. */
  readonly ever: Set<number>;
  /** The last log index that the node had when it deleted its replica of the group; 0 if it never did. */
  purgedIndex: number;
  /** The end of the log of a deleted replica, as the node stored it at the deletion. */
  purgedEnd: Pick<Raft['log'], 'lastIndex' | 'lastTerm'> | undefined;
}

export function createDurableView(): DurableView {
  return {
    term: 0,
    vote: 0,
    baseIndex: 0,
    baseTerm: 0,
    terms: [],
    segments: [],
    chunks: new Map(),
    ever: new Set(),
    purgedIndex: 0,
    purgedEnd: undefined,
  };
}

export function lastDurableIndex(view: DurableView): number {
  return view.baseIndex + view.terms.length;
}

/** The term of the durable entry at `index`; undefined if the disk has no such entry, or has compacted it into a snapshot. */
export function durableTermAt(view: DurableView, index: number): number | undefined {
  if (index === view.baseIndex) return view.baseTerm;
  return view.terms[index - view.baseIndex - 1];
}

/** Whether the disk holds this entry, or a snapshot that covers it. */
export function holdsDurably(view: DurableView, index: number, term: number): boolean {
  return index < view.baseIndex || durableTermAt(view, index) === term;
}

/** Whether the disk held this entry when the node deleted its replica. The acknowledgement may reach the leader after that. */
export function heldUntilPurged(view: DurableView, index: number, term: number): boolean {
  return index <= view.purgedIndex && view.ever.has(placeOf(index, term));
}

/** Whether the disk ever held an entry at this index with this term or an older one, or a snapshot that covers it. */
export function everHeld(view: DurableView, index: number, upToTerm: number): boolean {
  if (index <= Math.max(lastDurableIndex(view), view.purgedIndex)) return true;
  for (let term = upToTerm; term > 0; term -= 1) if (view.ever.has(placeOf(index, term))) return true;
  return false;
}

function placeOf(index: number, term: number): number {
  return index * 0x10_0000 + term;
}

/** Applies one durable change to the view of its group. */
export function noteChange(viewOf: (group: number) => DurableView, change: StorageChange<Stored>): void {
  const key = change.type === 'DropRange' ? change.from : change.key;
  // Separated values are not part of Raft's durable state. `value-rules.ts` checks them.
  if (key.startsWith(COLD_PREFIX) || key === IDENTITY_RECORD) return;
  const view = viewOf(Number.parseInt(key.slice('group/'.length, 'group/'.length + 8), 16));
  if (change.type === 'Drop') return;
  if (change.type === 'DropRange') return noteDropped(view, change.from, change.before);
  const { value } = change;
  switch (value.type) {
    case 'HardState':
      view.term = value.term;
      view.vote = value.vote;
      return;
    case 'Segment': {
      const keep = Math.max(0, value.firstIndex - view.baseIndex - 1);
      view.terms.length = Math.min(view.terms.length, keep);
      view.segments.length = view.terms.length;
      const segment = Number.parseInt(change.key.slice(change.key.lastIndexOf('/') + 1), 16);
      const known = Math.max(0, view.baseIndex + 1 - value.firstIndex);
      for (const entry of value.entries.slice(known)) {
        view.terms.push(entry.term);
        view.segments.push(segment);
        view.ever.add(placeOf(lastDurableIndex(view), entry.term));
      }
      return;
    }
    case 'Snapshot':
      checkWhole(view, change.key, value);
      return noteSnapshot(view, value.index, value.term, value.firstSegment);
    case 'SnapshotChunk': {
      const number = snapshotNumber(change.key);
      view.chunks.set(number, (view.chunks.get(number) ?? 0) + 1);
      return;
    }
    case 'Replica':
      if (!value.isPurged) return;
      view.purgedEnd = value;
      view.purgedIndex = Math.max(view.purgedIndex, lastDurableIndex(view));
      view.terms.length = view.segments.length = view.baseIndex = view.baseTerm = 0;
      return;
    case 'Value':
    case 'Identity':
    case 'ClusterVersion':
      // These records have their own keys, which were skipped above.
      return;
    case 'Commit':
      // No message depends on a stored commit index.
      return;
  }
}

function snapshotNumber(key: string): number {
  const from = key.indexOf(SNAPSHOT) + SNAPSHOT.length;
  return Number.parseInt(key.slice(from, from + 16), 16);
}

const SNAPSHOT = '/snapshot/';

function noteDropped(view: DurableView, from: string, before: string): void {
  if (!from.includes(SNAPSHOT)) return;
  for (const number of view.chunks.keys()) {
    if (number >= snapshotNumber(from) && number < snapshotNumber(before)) view.chunks.delete(number);
  }
}

/** All chunks of a snapshot must be durable before the record that switches to it. */
function checkWhole(view: DurableView, key: string, { number, chunks, index }: StoredSnapshot): void {
  const found = view.chunks.get(number) ?? 0;
  if (found !== chunks) {
    throw new PropertyBroken(
      'snapshots are whole',
      `${key}: the snapshot at index ${index} has ${chunks} chunks, but ${found} of them are on the disk`,
    );
  }
}

/**
 * Drops the entries that the snapshot covers, and those in segments before `firstSegment`. Entries in other segments stay, even
 * if they contradict the snapshot, because nothing on the disk marks them as stale.
 */
function noteSnapshot(view: DurableView, index: LogIndex, term: Term, firstSegment: number): void {
  const behind = index - view.baseIndex;
  view.terms.splice(0, behind);
  view.segments.splice(0, behind);
  const stale = view.segments.findIndex((segment) => segment < firstSegment);
  if (stale >= 0) {
    view.terms.length = stale;
    view.segments.length = stale;
  }
  view.baseIndex = index;
  view.baseTerm = term;
}

/** Whether the disk has this node's vote for itself in this term, so that the vote survives a crash. */
export function ownVoteDurable(view: DurableView, self: NodeId, term: Term): boolean {
  return view.term > term || (view.term === term && view.vote === self);
}
