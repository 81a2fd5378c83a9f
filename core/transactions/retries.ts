/** How often a coordinator repeats the requests of a commit, and how long it pauses between them. */

import { compareTimestamps } from '../clock/hybrid-clock.js';
import { TransactionCode, type TransactionOutcome } from '../operations/transaction-command.js';
import type { CommitInput } from './commit-state.js';
import { timestampOf } from './names.js';

/**
 * How often a request is repeated because of another transaction's write intent. The older transaction tries more
 * often, so that of two that block each other one continues.
 */
const MAX_TRIES_OF_THE_OLDER = 8;
const MAX_TRIES_OF_THE_YOUNGER = 4;

/** How often a request to apply the decision is repeated. After that, the leader of the partition with the decision record takes over. */
const MAX_SETTLE_TRIES = 20;
const SETTLE_PAUSE_MS = 250;

/** How often the request to record the decision is repeated. Meanwhile callers are answered that the result is not known yet. */
const MAX_DECIDE_TRIES = 60;
const MAX_DECIDE_PAUSE_MS = 1_000;

/**
 * Whether to try again after a conflict with another transaction's write intent or lock.
 *
 * @param givesWay true to try only once more against an older transaction.
 */
export function mayWaitFor(
  { transaction, waitsFor }: Pick<CommitInput, 'transaction' | 'waitsFor'>,
  outcome: TransactionOutcome | undefined,
  attempt: number,
  givesWay: boolean = false,
): boolean {
  if (outcome?.code !== TransactionCode.aborted || outcome.blocker === undefined) return false;
  if (waitsFor === 'nothing' || (waitsFor === 'intents' && outcome.blockerAnchor === undefined)) return false;
  const [own, other] = [timestampOf(transaction), timestampOf(outcome.blocker)];
  const isOlder = other === undefined || (own !== undefined && compareTimestamps(own, other) < 0);
  if (givesWay && !isOlder) return attempt === 0;
  return attempt < (isOlder ? MAX_TRIES_OF_THE_OLDER : MAX_TRIES_OF_THE_YOUNGER);
}

/** 2, 4, 8, 16 and then 20 milliseconds. */
export function conflictPauseMs(attempt: number): number {
  return Math.min(2 << attempt, 20);
}

/** Undefined after the last try. */
export function settlePauseMs(attempt: number): number | undefined {
  return attempt < MAX_SETTLE_TRIES ? SETTLE_PAUSE_MS : undefined;
}

/** Undefined after the last try. */
export function decidePauseMs(attempt: number): number | undefined {
  return attempt < MAX_DECIDE_TRIES ? Math.min(20 << Math.min(attempt, 6), MAX_DECIDE_PAUSE_MS) : undefined;
}
