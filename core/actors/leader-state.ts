/**
 * Leader state: leases and ephemeral objects, which the leader of a partition keeps in memory alone. The key-values actor and the locks
 * actor each own one.
 *
 * It belongs to one node in one term, and is dropped with the leadership. Nothing of it is carried over to another term, so it cannot
 * contradict what another leader did meanwhile.
 */

import { NO_LEASES, type Leases, type Space } from '../leases/leases.js';
import { present } from '../machine/assert.js';
import { logIndex, monotonicMs, type LogIndex, type MonotonicMs, type Term } from '../machine/units.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import type { GroupView, LeaderView, Turn } from './turn.js';

/** An actor of one partition that has a state only while this node leads it. */
export interface LeaderActor<State extends { readonly term: Term } = LeaderState> {
  readonly group: GroupView;
  state: State | undefined;
}

export interface LeaderState {
  readonly term: Term;
  /** When the leadership began, by this node's clock. */
  readonly since: MonotonicMs;
  /** What this node had applied by then: what was armed at or before it began under an earlier leader. */
  readonly inherited: LogIndex;
  /**
   * When the leases end. A lease that was armed under an earlier leader begins anew with this leadership: this node
   * cannot know how much of it has passed, so it lasts longer, never shorter.
   */
  readonly leases: Leases;
  /** Where to continue to look for leases of earlier leaders; undefined once they are all among `leases`. */
  readonly unseen: Unseen | undefined;
  /** When to look for what has expired, or for what is unseen; undefined while there is neither. */
  readonly sweepAt: MonotonicMs | undefined;
  /** Not before this time. */
  readonly sweepFrom: MonotonicMs;
  /** The newest command that only ends what has expired, 0 for none: there is no other one before it is applied. */
  readonly sweep: LogIndex;
  readonly ephemeral: Ephemeral;
}

/** A place among all keys, locks and holds. */
export interface Unseen {
  readonly space: Space;
  readonly from: string;
}

/** A partition that is not replicated; its indexes count the writes to it. */
export interface Ephemeral {
  readonly state: PartitionState;
  readonly leases: Leases;
}

const NOTHING_EPHEMERAL: Ephemeral = { state: EMPTY_PARTITION, leases: NO_LEASES };

/** A leadership that begins now, in a group of which this node has applied so much. */
export function newLeaderState(
  space: 'key' | 'lock',
  term: Term,
  since: MonotonicMs,
  inherited: LogIndex,
): LeaderState {
  return {
    term,
    since,
    inherited,
    leases: NO_LEASES,
    unseen: { space, from: '' },
    sweepAt: undefined,
    sweepFrom: since,
    sweep: logIndex(0),
    ephemeral: NOTHING_EPHEMERAL,
  };
}

/** The state, if this node still leads the group. */
export function leadingState<State extends { readonly term: Term }>({
  group,
  state,
}: LeaderActor<State>): State | undefined {
  const { role, term } = group.raft;
  return state !== undefined && role === 'leader' && term === state.term ? state : undefined;
}

/** The same where it is known that this node leads. */
export function presentState<State extends LeaderState>(own: LeaderActor<State>): State {
  return present(leadingState(own), () => `this node does not lead group ${own.group.raft.group}`);
}

/** Whether it is time to look for what has expired (`sweep.ts`). */
export function isSweepDue({ unseen, sweepFrom, sweepAt }: LeaderView, now: MonotonicMs): boolean {
  return unseen === undefined ? sweepAt !== undefined && now >= sweepAt : now >= sweepFrom;
}

/** When the first lease has ended, but not too soon after the last sweep. */
export function nextSweep({ leases, ephemeral, unseen, sweepFrom }: LeaderState): MonotonicMs | undefined {
  if (unseen !== undefined) return sweepFrom;
  const first = Math.min(leases.nextEnd ?? NEVER, ephemeral.leases.nextEnd ?? NEVER);
  return first === NEVER ? undefined : monotonicMs(Math.max(first + 1, sweepFrom));
}

const NEVER = Number.POSITIVE_INFINITY;

/** A state whose leases have changed, with the time of its next sweep. The first sweep of a leadership sets that time itself. */
export function withSweepTime<State extends LeaderState>({ options }: Turn, state: State): State {
  if (options.expirySweepMs === 0 || state.unseen !== undefined) return state;
  const sweepAt = nextSweep(state);
  return sweepAt === state.sweepAt ? state : { ...state, sweepAt };
}
