/** The state of the key-values actor for one partition. Only the leader has it, and only in memory. */

import type { LogIndex, MonotonicMs, Term } from '../../machine/units.js';
import { newLeaderState, type LeaderActor, type LeaderState } from '../leader-state.js';
import type { EndedTransactions } from './ended-transactions.js';
import type { Waiting } from './blocked-operations.js';
import type { DeadSearch } from '../../partition/dead/search.js';

export type KeyValues = LeaderActor<KeyValuesState>;

/** The state of the key-values actor. Its inherited `leases` cover keys with a time to live, and holds. */
export interface KeyValuesState extends LeaderState {
  /** The recently ended transactions, whose late lock requests are refused. Absent until the first is recorded. */
  readonly ended?: EndedTransactions;
  /** The transactions that had locks in a key range when it moved to another partition; absent for none. */
  readonly displaced?: EndedTransactions;
  /** Operations that wait for prepared transactions; undefined for none. */
  readonly waiting: Waiting | undefined;
  /** The progress of the leader's search for revisions that are no longer retained; absent while nothing is archived. */
  readonly trimming?: Trimming;
  /** Absent unless the settings reclaim dead entries. */
  readonly reclaiming?: Reclaiming;
  /** Absent while the partition keeps no replies for idempotency keys. */
  readonly replies?: ReplySearch | undefined;
}

/** The progress of a leader in removing expired replies (`expired-replies.ts`). */
export interface ReplySearch {
  /** When the next pass begins, or this one continues. */
  readonly dueAt: MonotonicMs;
  readonly pass?: ReplyPass;
}

/** A pass over all replies. `from` is the next key; the times are wall-clock milliseconds. */
export interface ReplyPass {
  readonly from: string;
  /** The earliest expiry among the replies that the pass has seen, or that were written meanwhile. */
  readonly firstExpiry: number;
  readonly lastExpiry: number;
}

/** The progress of a leader in reclaiming dead entries. */
export type Reclaiming =
  /** There were no dead entries at this index. */
  | { readonly type: 'Idle'; readonly applied: LogIndex }
  /** The `search` continues at the time `at`. If `search` is undefined, a new pass begins then. */
  | { readonly type: 'Paused'; readonly at: MonotonicMs; readonly search: DeadSearch | undefined }
  /** The pass continues when this entry is applied. */
  | { readonly type: 'Proposed'; readonly index: LogIndex; readonly search: DeadSearch };

/** When the leader must look at the dead entries; undefined if it needs no alarm for them. */
export function reclaimAt({ reclaiming }: KeyValuesState): MonotonicMs | undefined {
  return reclaiming?.type === 'Paused' ? reclaiming.at : undefined;
}

/** The progress of a leader in trimming archived revisions. */
export interface Trimming {
  /** An operator waits for the end of this pass. */
  readonly isUrgent?: true;
  /** The name of the history page at which the pass continues. */
  readonly from: string;
  readonly at: MonotonicMs;
  /** The log index of the last proposed `Trim`; 0 for none. No further `Trim` is proposed before it is applied. */
  readonly proposed: LogIndex;
}

/** The state for a leadership that begins now. */
export function newKeyValues(term: Term, since: MonotonicMs): KeyValuesState {
  return { ...newLeaderState('key', term, since), waiting: undefined };
}
