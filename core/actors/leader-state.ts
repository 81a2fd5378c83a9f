/**
 * Leader state: leases and ephemeral objects, which the leader of a partition keeps in memory alone. The key-values actor and the locks
 * actor each own one.
 *
 * It belongs to one node in one term, and is dropped with the leadership. Nothing of it is carried over to another term, so it cannot
 * contradict what another leader did meanwhile.
 */

import { NO_LEASES, type Leases, type Space } from '../leases/leases.js';
import { present } from '../machine/assert.js';
import { monotonicMs, type LogIndex, type MonotonicMs, type Term } from '../machine/units.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import { isCrowded, nextSpanAt } from './lease-room.js';
import type { LockTables } from './lock-table.js';
import type { LeaseStarts } from './prepared-leases.js';
import type { GroupView, LeaderView, Turn } from './turn.js';

/** An actor of one partition that has a state only while this node leads it. */
export interface LeaderActor<State extends { readonly term: Term } = LeaderState> {
  readonly group: GroupView;
  state: State | undefined;
}

export interface LeaderState {
  readonly term: Term;
  /** The end time of each lease. The leases that earlier leaders granted are added as the scan (`unseen`) finds them. */
  readonly leases: Leases;
  /** The position of the scan for leases that earlier leaders granted; undefined once all of them are in `leases`. */
  readonly unseen: Unseen | undefined;
  /** The time of the next sweep, for expired or undiscovered leases; undefined while there are none. */
  readonly sweepAt: MonotonicMs | undefined;
  /** The earliest time of the next sweep of expired leases. An operation may force a sweep sooner. */
  readonly sweepFrom: MonotonicMs;
  /** The time of the last sweep that could not expire everything that was due. No further sweep runs at the same clock reading. */
  readonly behindAt: MonotonicMs | undefined;
  /** No span of paged leases is read before this time (`lease-spans.ts`). @internal */
  readonly spansFrom?: MonotonicMs;
  /** @internal */
  readonly starts?: LeaseStarts | undefined;
  /** The least offset of the wall time by which the dates of keys were entered into `leases`. Absent for locks. @internal */
  readonly wallOffsetMs?: number;
  readonly ephemeral: Ephemeral;
  /** The locks of transactions, or the waiters for distributed locks; undefined until there is one. */
  readonly locks: LockTables | undefined;
  /** When a waiter may have to be served or removed (`waiters.ts`); undefined while none waits. */
  readonly waitersAt: MonotonicMs | undefined;
  /** @internal */
  readonly proposed?: ProposedParameters;
}

/** The parameters that the leader last proposed for ephemeral locks (`ephemeral-parameters.ts`). @internal */
export interface ProposedParameters {
  readonly longestLeaseMs: number;
  readonly reservedTokens: number;
  /** They are not proposed again before this time. */
  readonly until: MonotonicMs;
}

/** A position in the search through all keys, locks and holds. */
export interface Unseen {
  readonly space: Space;
  readonly from: string;
  /** When the search continues. */
  readonly at: MonotonicMs;
}

/** The ephemeral keys and locks, kept as a partition that is not replicated. Its log indexes simply count the writes to it. */
export interface Ephemeral {
  readonly state: PartitionState;
  readonly leases: Leases;
  /** @internal */
  readonly starts?: LeaseStarts;
  /** The writes with marks, oldest first (`ephemeral-marks.ts`). @internal */
  readonly marked?: readonly MarkedRun[];
  /** The estimated memory of its entries, when they were last measured. */
  readonly bytes?: number;
  /** When the ephemeral state is next measured and its dead entries are removed (`dead-ephemeral.ts`); undefined while nothing changes. */
  readonly checkAt?: MonotonicMs | undefined;
}

/** Ephemeral writes with marks that follow each other. @internal */
export interface MarkedRun {
  /** The number of the first one among the ephemeral changes. */
  readonly first: LogIndex;
  /** The log index that the partition had applied at the last one. */
  readonly applied: LogIndex;
}

/** The delay from a change of the ephemeral state to the next measurement of its memory and its dead entries. */
export const EPHEMERAL_CHECK_MS = 250;

const NOTHING_EPHEMERAL: Ephemeral = { state: EMPTY_PARTITION, leases: NO_LEASES };

/** The state for a leadership that begins now. */
export function newLeaderState(space: 'key' | 'lock', term: Term, since: MonotonicMs): LeaderState {
  return {
    term,
    leases: NO_LEASES,
    unseen: { space, from: '', at: since },
    sweepAt: undefined,
    sweepFrom: since,
    behindAt: undefined,
    ephemeral: NOTHING_EPHEMERAL,
    locks: undefined,
    waitersAt: undefined,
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

/** Like `leadingState`, for callers that know that this node leads. */
export function presentState<State extends LeaderState>(own: LeaderActor<State>): State {
  return present(leadingState(own), () => `this node does not lead group ${own.group.raft.group}`);
}

/** Whether a sweep is due (`sweep.ts`). */
export function isSweepDue({ unseen, sweepAt }: LeaderView, now: MonotonicMs): boolean {
  return (sweepAt !== undefined && now >= sweepAt) || (unseen !== undefined && now >= unseen.at);
}

/**
 * The time of the next sweep: when the first lease ends, but not before `sweepFrom`; or when the scan for leases of earlier
 * leaders continues, or a span of paged leases is due, if that is sooner.
 */
export function nextSweep(turn: Turn, state: LeaderState): MonotonicMs | undefined {
  const { leases, ephemeral, unseen, behindAt = 0, spansFrom = 0 } = state;
  const sweepFrom = isCrowded(turn, leases) ? behindAt + 1 : state.sweepFrom;
  const first = Math.min(leases.nextEnd ?? NEVER, ephemeral.leases.nextEnd ?? NEVER);
  const searchAt = unseen?.at ?? Math.max(nextSpanAt(turn, leases) ?? NEVER, spansFrom);
  const at = Math.min(Math.max(first + 1, sweepFrom), searchAt);
  return at === NEVER ? undefined : monotonicMs(at);
}

const NEVER = Number.POSITIVE_INFINITY;

/** Recomputes `sweepAt` after the leases have changed. At the start of a leadership it is left unset, and the first sweep sets it. */
export function withSweepTime<State extends LeaderState>(turn: Turn, state: State): State {
  if (state.unseen !== undefined && state.sweepAt === undefined) return state;
  const sweepAt = nextSweep(turn, state);
  return sweepAt === state.sweepAt ? state : { ...state, sweepAt };
}
