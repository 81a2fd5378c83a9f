/** Hashes that a live node can afford after every turn. They cover a part of the state; whole states are compared where segments meet. */

import { mixBytes, mixText, mixWord } from '../../core/data/digest.js';
import { radixFirstDifference, radixGet } from '../../core/collections/radix-array.js';
import type { Step } from '../../core/machine/machine.js';
import type { NodeEffect } from '../../core/node/host.js';
import type { GroupState, NodeState } from '../../core/node/state.js';
import type { AnyEffect } from '../trace/subject.js';

/** The node's counters and clock, each changed group with the digest of all that it has applied, and an outline of the effects. */
export function hashNodeStep(before: NodeState, { state, effects }: Step<NodeState, NodeEffect>): number {
  const { groups, lastWrite, durableWrite, requestCount, keyBytes, clock } = state;
  let change = 0;
  let id = radixFirstDifference(before.groups, groups, 0);
  for (; id !== undefined; id = radixFirstDifference(before.groups, groups, id + 1)) {
    // A difference, so that an equal copy of a group counts as no change.
    change = (change + hashGroup(radixGet(groups, id)) - hashGroup(radixGet(before.groups, id))) | 0;
  }
  const counters = [lastWrite, durableWrite, requestCount, keyBytes, clock.wall, clock.counter];
  return effects.reduce(mixEffect, counters.reduce(mixWord, change)) >>> 0;
}

function hashGroup(group: GroupState | undefined): number {
  if (group === undefined) return 0;
  const { term, vote, leader, commit, log, electionDeadline } = group.raft;
  const { applied, digest } = group.partition;
  return [term, vote, leader, commit, log.lastIndex, log.baseIndex, electionDeadline, applied].reduce(
    mixWord,
    digest,
  );
}

function mixEffect(hash: number, effect: AnyEffect): number {
  switch (effect.type) {
    case 'Send':
      return mixWord(mixWord(hash, effect.to), effect.messages.length);
    case 'Persist':
      return mixWord(hash, effect.changes.length);
    case 'Read':
      return mixWord(hash, effect.read);
    case 'SetTimer':
      return mixWord(hash, effect.at);
    case 'Reply':
      return mixWord(hash, effect.token);
    case 'Halt':
      return mixWord(hash, -1);
  }
}

const HASHED_LENGTH = 64;

/** For any machine: the top fields of the state, the sizes of the collections among them, and an outline of the effects. */
export function hashAnyStep({ state, effects }: Step<unknown, AnyEffect>): number {
  const isRecord = typeof state === 'object' && state !== null && !(Symbol.iterator in state);
  const fields: readonly unknown[] = isRecord ? Object.values(state) : [state];
  return effects.reduce(mixEffect, fields.reduce(mixField, 0)) >>> 0;
}

function mixField(hash: number, field: unknown): number {
  if (typeof field !== 'object' || field === null)
    return mixText(hash, String(field).slice(0, HASHED_LENGTH));
  if (field instanceof Uint8Array) return mixBytes(hash, field.subarray(0, HASHED_LENGTH));
  if (field instanceof Map || field instanceof Set) return mixWord(hash, field.size);
  return mixWord(hash, Array.isArray(field) ? field.length : -1);
}
