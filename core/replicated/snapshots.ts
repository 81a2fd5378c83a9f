/** Writes a node's own snapshots. Commands go on meanwhile, because the replica of a moment never changes. */

import { assert } from '../machine/assert.js';
import { compact, snapshotAt } from '../raft/snapshot.js';
import { logChangedFrom } from '../raft/turn.js';
import { bytesOf } from './contents.js';
import { bytesOfParts, cutPart, FIRST_CURSOR } from './parts.js';
import { dropGenerations, dropLogBefore, put, type Stored } from './records.js';
import type { Replica } from './replica.js';
import type { Work, Writing } from './state.js';

/** While the heap is full, a snapshot begins as soon as it frees this part of the state's size. */
const PART_IN_FULL_HEAP = 1 / 32;

/** Writes one part for each sync, and more if the log grows faster than that. */
export function advanceSnapshot(work: Work): void {
  const { state } = work;
  if (state.replica !== undefined && isDue(work, state.replica)) beginSnapshot(work, state.replica);
  while (
    state.writing !== undefined &&
    (state.writing.write <= state.durableWrite ||
      state.writing.cursor.parts * state.tuning.partBytes < 2 * state.logBytes)
  )
    writePart(work, state.writing);
}

function isDue({ state, group }: Work, replica: Replica): boolean {
  if (state.writing !== undefined || state.receiving !== undefined) return false;
  const last = group.raft.snapshot?.state;
  // After an upgrade, a restart must not need the other version's code for long.
  if (last?.version !== replica.version || last.failedUpgrade?.version !== replica.failedUpgrade?.version)
    return true;
  // Nor must it run the commands of release 0.5.0 again, because the code may now change without a version.
  if (last.service === undefined && replica.service !== undefined) return true;
  const { snapshotAfterBytes } = state.tuning;
  const bytes = bytesOfParts(replica);
  if (state.host.heap.fullAtBytes === undefined)
    return state.logBytes >= Math.max(snapshotAfterBytes, bytes / 2);
  // Refused commands fill the log too, and removed data stays in the heap as a part of the last snapshot.
  const removedBytes = Math.max(0, bytesOf(last.contents) - bytesOf(replica.contents));
  return state.logBytes + removedBytes >= Math.max(snapshotAfterBytes, bytes * PART_IN_FULL_HEAP);
}

export function beginSnapshot({ state, group }: Work, replica: Replica): void {
  // This one would remove the parts of the other when it is complete, and the other might still become the node's snapshot.
  assert(
    state.writing === undefined && state.receiving === undefined,
    () => `a snapshot begins at ${state.applied} while another is under way`,
  );
  state.writing = {
    index: state.applied,
    replica,
    generation: state.nextGeneration++,
    firstRecord: state.nextRecord,
    cursor: FIRST_CURSOR,
    write: 0,
  };
  state.logBytes = 0;
  // The entries after the snapshot are written again, so that all earlier records can go.
  if (group.raft.log.lastIndex > state.applied) logChangedFrom(group, state.applied + 1);
}

export function writePart(work: Work, writing: Writing): void {
  const { state, group } = work;
  const { index, replica, generation, firstRecord, cursor } = writing;
  const { part, next } = cutPart(replica, cursor, state.tuning.partBytes);
  work.changes.push(put({ type: 'Part', generation, number: cursor.parts, part }));
  state.writing = next === null ? undefined : { ...writing, cursor: next, write: group.context.write };
  if (next !== null) return;
  const { state: _, ...place } = snapshotAt(group.raft, index, replica);
  compact(
    group,
    index,
    replica,
    Math.max(state.tuning.keepEntries, ...state.sending.map(({ snapshot }) => index - snapshot.index)),
  );
  completeSnapshot(work, { type: 'Snapshot', place, generation, parts: cursor.parts + 1, firstRecord });
}

export function completeSnapshot({ changes }: Work, record: Extract<Stored, { type: 'Snapshot' }>): void {
  changes.push(put(record), dropGenerations(0, record.generation), dropLogBefore(record.firstRecord));
}

/** Gives up the snapshot that the node writes or receives. */
export function abandonSnapshot({ state, changes }: Work): void {
  const { generation } = state.writing ?? state.receiving ?? {};
  if (generation !== undefined) changes.push(dropGenerations(generation, generation + 1));
  state.writing = state.receiving = undefined;
}
