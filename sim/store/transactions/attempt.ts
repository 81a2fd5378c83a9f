/** The record of one transaction of a simulated client, with its operations and answers. The checks judge these records. */

import { compareTimestamps, type Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { MicroOperation } from '../../check/isolation/history.js';
import { PropertyBroken } from '../../world/state.js';
import type { TransactionKind } from '../settings.js';

export type TransactionMode = 'pessimistic' | 'optimistic' | 'snapshot' | 'script' | 'plain';

/** The outcome of a transaction as its client knows it. `unknown` means that the answer was lost for good. */
export type Ending = 'committed' | 'aborted' | 'unknown';

/** One attempt of a transaction. A plain operation is an attempt with a single step. */
export interface Attempt {
  /** The attempt's index in the history. */
  readonly id: number;
  readonly client: string;
  readonly kind: TransactionKind;
  readonly mode: TransactionMode;
  readonly invokedAt: number;
  answeredAt: number | undefined;
  ending: Ending;
  /** The reads and writes that the isolation checker can judge. */
  readonly did: MicroOperation[];
  /** Observations that must satisfy an invariant of the workload, unless the attempt saw part of another transaction. */
  readonly sights: Sight[];
  /** Describes two reads of the attempt that contradict each other, if it had such reads. Then it must not commit. */
  contradiction: string | undefined;
  /** For a read-only snapshot transaction: the timestamp at which it reads. */
  readonly at?: Timestamp;
  /** Whether the client asked to commit. Otherwise no node may report a commit. */
  askedToCommit: boolean;
}

export type Sight =
  /** The sum of all accounts of a bank, as the attempt has read them. */
  | { readonly type: 'Bank'; readonly bank: number; readonly sum: number }
  /** The number of taken places in a room of the booking workload (`programs.ts`), including one that the attempt has taken. */
  | { readonly type: 'Room'; readonly room: string; readonly taken: number }
  /**
   * For the workload that moves one token between keys: the token's count of moves at each key where it was found, and whether
   * the attempt moved it.
   */
  | { readonly type: 'Token'; readonly hops: readonly number[]; readonly moved: boolean };

/** Records the outcome of a transaction that a node has reported. No later report may contradict it. */
export function reportEnding(attempt: Attempt, told: 'committed' | 'aborted', nowUs: number): void {
  const { id, client, ending, mode } = attempt;
  const say = (what: string): never => {
    throw new PropertyBroken(
      'answers are not contradicted',
      `the ${mode} transaction ${id} of client ${client} is said to be ${told}, ${what}`,
    );
  };
  if (told === 'committed' && !attempt.askedToCommit) say('but nobody asked to commit it');
  if (ending !== 'unknown') {
    if (ending !== told) say(`but it was said to be ${ending} before`);
    return;
  }
  if (told === 'committed' && attempt.contradiction !== undefined) {
    throw new PropertyBroken(
      'what was read is validated',
      `the ${mode} transaction ${id} of client ${client} is committed, but ${attempt.contradiction}`,
    );
  }
  attempt.ending = told;
  attempt.answeredAt ??= nowUs;
}

/** The later of two times; either may be unknown. */
export function latestOf(a: Timestamp | undefined, b: Timestamp | undefined): Timestamp | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return compareTimestamps(a, b) < 0 ? b : a;
}
