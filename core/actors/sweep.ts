/**
 * Sweeping: a leader ends what has expired although nobody asks for it, so that memory does not fill with it.
 *
 * It does so from time to time, in batches, by commands that do nothing else. The alarm of a group is set to the first end that there will
 * be: an idle group is quiescent until then, and one without leases for ever. A new leader first looks for what earlier leaders armed, some
 * entries at a time.
 */

import { mapForEach } from '../collections/ordered-map.js';
import { endedLeases, lastMomentOf, leaseIn, withLease, type Leases } from '../leases/leases.js';
import { monotonicMs, type LogIndex } from '../machine/units.js';
import type { LeaseOwner } from '../messages/to-consensus.js';
import { OWN_REQUEST_ID_PREFIX, type Lapse, type Operation, type RequestId } from '../operations/command.js';
import { liveHolds } from '../partition/mvcc/holds.js';
import { send, type Turn } from './turn.js';
import { changeEphemeral } from './ephemeral.js';
import {
  isSweepDue,
  leadingState,
  nextSweep,
  presentState,
  type LeaderActor,
  type LeaderState,
  type Unseen,
} from './leader-state.js';
import { forEachLoaded } from '../collections/paged-map.js';
import type { Page } from '../collections/tree-node.js';

/** Entries that a leader looks at in one turn for leases of earlier leaders. */
const LOOKED_AT_ONCE = 1_024;

/** At most so many ends are in one command. */
const SWEPT_AT_ONCE = 100;

/** Ends what has expired, when it is time, and sets the time for the next sweep. */
export function sweepIfDue(turn: Turn, own: LeaderActor, actor: LeaseOwner): void {
  const { expirySweepMs } = turn.options;
  const { raft, partition } = own.group;
  // A new leader has not applied all that its predecessors armed.
  if (expirySweepMs === 0 || partition.applied < raft.termStart) return;
  const now = turn.now.monotonic;
  const known = leadingState(own);
  if (known === undefined) return;
  if (isSweepDue(known, now)) {
    const { group } = raft;
    if (raft.rest.asleep) {
      const then = { to: actor, type: 'Sweep', group } as const;
      return send(turn, { to: 'consensus', type: 'Wake', then });
    }
    own.state = { ...known, sweepFrom: monotonicMs(now + expirySweepMs) };
    lookForUnseen(turn, own);
    sweepEphemeral(turn, own);
    sweepPersistent(turn, own, actor);
  }
  const state = presentState(own);
  const sweepAt = nextSweep(state);
  if (sweepAt !== state.sweepAt) own.state = { ...state, sweepAt };
}

/** The command of a sweep is in the log at this index; undefined when it was refused. */
export function sweepProposed(own: LeaderActor, index: LogIndex | undefined): void {
  const state = leadingState(own);
  if (state !== undefined && index !== undefined) own.state = { ...state, sweep: index };
}

function sweepPersistent(turn: Turn, own: LeaderActor, actor: LeaseOwner): void {
  const { raft, partition } = own.group;
  const { sweep, leases } = presentState(own);
  // What the last command ends is still armed here until it is applied.
  if (sweep > partition.applied) return;
  const lapsed = endedLeases(leases, turn.now.monotonic, SWEPT_AT_ONCE);
  const [first] = lapsed;
  if (first === undefined) return;
  send(turn, {
    to: 'consensus',
    type: 'ProposeOwn',
    from: actor,
    group: raft.group,
    purpose: 'sweep',
    operation: harmlessRead(first),
    addition: { lapsed },
  });
}

/** Only this leader knows the ephemeral part, so nobody has to agree. */
function sweepEphemeral(turn: Turn, own: LeaderActor): void {
  const { state, leases } = presentState(own).ephemeral;
  const lapsed = endedLeases(leases, turn.now.monotonic, SWEPT_AT_ONCE);
  const [first] = lapsed;
  if (first === undefined) return;
  const requestId = `${OWN_REQUEST_ID_PREFIX}sweep-${state.applied}` as RequestId;
  changeEphemeral(turn, own, requestId, harmlessRead(first), lapsed);
}

/** Every command has an operation; the result of this one goes to nobody. */
function harmlessRead({ space, name }: Lapse): Operation {
  switch (space) {
    case 'key':
      return { type: 'Exists', key: name };
    case 'lock':
      return { type: 'GetLock', resource: name };
    case 'hold':
      return { type: 'GetFloor' };
  }
}

/** Continues the search for leases of earlier leaders, because the keys that were missing are in memory now. */
export function findLeases(turn: Turn, own: LeaderActor): void {
  if (leadingState(own) !== undefined && own.group.partition.applied >= own.group.raft.termStart)
    lookForUnseen(turn, own);
}

/** Continues, some entries at a time, through all that there was when this leadership began. */
function lookForUnseen(turn: Turn, own: LeaderActor): void {
  let room = LOOKED_AT_ONCE;
  for (let state = presentState(own); state.unseen !== undefined && room > 0;) {
    const { leases, lookedAt, next } = lookFrom(turn, own, state, state.unseen, room);
    room -= lookedAt;
    state = { ...state, leases, unseen: next };
    own.state = state;
  }
}

function lookFrom(
  turn: Turn,
  {
    group: {
      partition,
      raft: { group },
    },
  }: LeaderActor,
  state: LeaderState,
  { space, from }: Unseen,
  room: number,
): { readonly leases: Leases; readonly lookedAt: number; readonly next: Unseen | undefined } {
  const { maxClockDriftPercent } = turn.options;
  let { leases } = state;
  let lookedAt = 0;
  let stoppedAt: string | undefined;
  const holds = liveHolds(partition);
  const visit = (name: string): boolean => {
    if (lookedAt === room) {
      stoppedAt = name;
      return false;
    }
    lookedAt += 1;
    const lease = leaseIn(partition, space, name);
    // What was armed since this leadership began is known.
    if (lease === undefined || lease.armedAt > state.inherited) return true;
    const endsAt = lastMomentOf(state.since, lease.expiresMs, maxClockDriftPercent);
    leases = withLease(leases, { space, name, armedAt: lease.armedAt, endsAt });
    return true;
  };
  const visitPage = ({ first, timed }: Page): boolean => {
    if (!timed && lookedAt < room) {
      lookedAt += 1;
      return true;
    }
    stoppedAt = first > from ? first : from;
    if (lookedAt < room) {
      const search = { type: 'TimedKeys', from: stoppedAt } as const;
      const then = { to: 'key-values', type: 'FindLeases', group } as const;
      send(turn, { to: 'consensus', type: 'AwaitPages', group, work: { type: 'Search', search, then } });
    }
    lookedAt = room;
    return false;
  };
  if (space === 'key') forEachLoaded(partition.keys, from, visit, visitPage);
  else if (space === 'lock') mapForEach(partition.locks, visit, from);
  else mapForEach(holds, visit, from);
  if (stoppedAt !== undefined) return { leases, lookedAt, next: { space, from: stoppedAt } };
  return { leases, lookedAt, next: spaceAfter(space, holds.size > 0) };
}

function spaceAfter(space: Lapse['space'], hasHolds: boolean): Unseen | undefined {
  return space === 'key' && hasHolds ? { space: 'hold', from: '' } : undefined;
}
