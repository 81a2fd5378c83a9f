/** What the model of a partition knows of transactions. */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import type { CommitRefusal } from '../../../../core/machine/commit-refusal.js';
import type {
  CommitMember,
  Decision,
  Observation,
  Participant,
  StagedWrite,
  TransactionOutcome,
} from '../../../../core/operations/transaction-command.js';
import type { Floors } from './floors.js';
import type { Keys, LeaseStart, Moment } from './keys.js';
import type { Owner } from './ownership.js';
import { stateAt, type Timeline } from './timeline.js';
import type { Window } from './window.js';

/** A part of a transaction that is prepared here. */
export interface PreparedFact {
  readonly at: Timestamp;
  readonly anchor: number;
  readonly writes: readonly StagedWrite[];
  readonly origin?: string | undefined;
  /** If the vote has promised revisions: the floors at the prepare, from which new keys get them. */
  readonly floors?: Floors;
  /** Absent if the times to live of the writes count from the settling. */
  readonly leasesFrom?: LeaseStart;
}

export interface RecordFact {
  readonly state: 'voted' | 'undecided' | 'committed' | 'aborted' | 'settled';
  /** The commit timestamp if the transaction is committed, or the time of its preparation if it is undecided. */
  readonly at: Timestamp | undefined;
  readonly participants: readonly Participant[];
  /** Whether the transaction is finished. `closedAt` is the index of the entry that finished it, or 0 before that. */
  readonly closed: boolean;
  readonly closedAt: number;
  /** The revisions that the vote of a lone transaction has promised. */
  readonly revisions?: readonly number[] | undefined;
  readonly shared?: SharedFact;
}

/** A partition's vote on a shared commit, and the decisions that it has applied since. */
export interface SharedFact {
  readonly at: Timestamp;
  readonly members: readonly MemberFact[];
}

export interface MemberFact extends Omit<CommitMember, 'writes' | 'reads'> {
  readonly writes: readonly StagedWrite[];
  readonly reads: readonly Observation[];
  /** One for each write. */
  readonly revisions: readonly number[];
  /** Absent while the member has its write intents. */
  readonly decision?: Decision;
  readonly refusal?: CommitRefusal;
}

/** A transaction as watches show it. */
export interface Writer {
  readonly id: Timestamp;
  readonly origin: string | undefined;
}

/** In these timelines, null marks an item that was removed again. */
export interface TransactionFacts {
  readonly prepared: Timeline<PreparedFact | null>;
  /** By key: the transaction that has a write intent on it. */
  readonly intents: Timeline<string | null>;
  readonly records: Timeline<RecordFact>;
  /** By key: the transactions that have written it. */
  readonly writers: Timeline<Writer>;
}

export function createTransactionFacts(): TransactionFacts {
  return { prepared: new Map(), intents: new Map(), records: new Map(), writers: new Map() };
}

export interface HasFacts extends Owner {
  readonly keys: Keys;
  readonly floors: Timeline<Floors>;
  readonly transactions: TransactionFacts;
  readonly window: Window;
}

/** The effect of a command of a transaction. */
export interface Done {
  readonly outcome: TransactionOutcome;
  /** The keys that the command wrote. */
  readonly wrote: readonly string[];
  /** The prepared part that it settled, if any. */
  readonly settled?: PreparedFact;
  /** The members of a shared commit that it has voted on, or has settled. */
  readonly members?: readonly MemberFact[];
  /** The ids of the sessions among them. */
  readonly sessions?: readonly string[];
}

/**
 * The context in which the model executes a command of a transaction or a move. `window` is the retry window: a transaction that
 * began more log entries ago is refused.
 */
export interface Course extends Moment {
  readonly window: number;
  readonly startsLeases?: true | undefined;
  /** Advances the partition's clock to this timestamp. */
  readonly comeTo: (at: Timestamp) => void;
}

export function intentOf({ transactions }: HasFacts, key: string, index: number): string | undefined {
  return stateAt(transactions.intents, key, index) ?? undefined;
}
