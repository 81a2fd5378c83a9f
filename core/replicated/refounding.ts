/**
 * The records of a new cluster that begins with the state of an old one, after a restore or a recovery. The cluster and its members
 * get new ids, so that nothing which an old node says counts in it.
 */

import { logIndex, NO_NODE, term, type NodeId } from '../machine/units.js';
import { simpleConfiguration } from '../raft/configuration.js';
import { allParts } from './parts.js';
import { put, putSelf, type Change } from './records.js';
import type { Replica } from './replica.js';
import { newMemberId, NO_ADDRESS } from './roster.js';

export interface ReplicaAt {
  readonly replica: Replica;
  /** The last entry that it has applied. The new log continues there, because sessions refer to indexes. */
  readonly index: number;
  /** The highest term that the old folders know. A backup has none. */
  readonly term?: number;
}

export interface Refounding {
  /** All ids derive from it, so that each computer can write its own folder. */
  readonly seed: string;
  readonly voters: readonly number[];
  /** By node. The first leader takes the missing ones from its `--peers`. */
  readonly addresses?: ReadonlyMap<number, string> | undefined;
}

const PART_BYTES = 256 << 10;
const GENERATION = 1;

/** The records that all nodes share. */
export function* sharedRecords({ replica, index }: ReplicaAt, plan: Refounding): Generator<Change> {
  const roster = plan.voters
    .toSorted((a, b) => a - b)
    .map((node) => ({ node, address: plan.addresses?.get(node) ?? NO_ADDRESS, role: 'voter' as const }));
  let parts = 0;
  for (const part of allParts({ ...replica, roster, rosterVersion: 1, differsSince: 0 }, PART_BYTES)) {
    yield put({ type: 'Part', generation: GENERATION, number: parts, part });
    parts += 1;
  }
  const members = plan.voters.map((node) => memberOf(plan, node)).sort((a, b) => a - b);
  const place = { index: logIndex(index), term: term(0), config: simpleConfiguration(members) };
  yield put({ type: 'Snapshot', place, generation: GENERATION, parts, firstRecord: 0 });
}

export function ownRecord(plan: Refounding, node: number): Change {
  return putSelf(memberOf(plan, node), clusterIdOf(plan));
}

/**
 * The term from which a node continues: the time in milliseconds. Users take terms as fencing tokens, and no cluster from the same
 * data has had an election in every millisecond. Nodes may begin with different terms, because Raft continues from the highest.
 */
export function firstTermRecord(wallMs: number, { replica, term: known = 0 }: ReplicaAt): Change {
  // This computer's clock may be behind the data.
  return put({ type: 'Vote', term: term(Math.max(wallMs, replica.now, known)), vote: NO_NODE });
}

export function clusterIdOf(plan: Refounding): number {
  return memberOf(plan, Math.min(...plan.voters));
}

function memberOf({ seed }: Refounding, node: number): NodeId {
  return newMemberId(node, seed, node);
}
