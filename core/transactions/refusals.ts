/** Classifies why a commit failed (`CommitRefusal`), from the request that failed and its outcome. */

import type { ClientAnswer } from '../operations/command.js';
import type { CommitRefusal } from '../machine/commit-refusal.js';
import {
  TransactionCode,
  type TransactionOperation,
  type TransactionOutcome,
} from '../operations/transaction-command.js';
import { withoutOutcome } from '../operations/unknown-outcome.js';
import type { Aborted, Verdict } from './commit-state.js';

/** The verdict on a transaction whose request has failed. It is aborted, even if the outcome of that request is not known. */
export function failureOf(
  request: TransactionOperation,
  outcome: TransactionOutcome | undefined,
  reason: string,
): Aborted {
  return { type: 'Aborted', refusal: classOf(request, outcome), reason: withoutOutcome(reason) };
}

export const TOO_LATE: Aborted = {
  type: 'Aborted',
  refusal: 'decisionDeadline',
  reason: 'it was aborted by another request while it was still undecided',
};

export function unknownVerdict(reason: string): Extract<Verdict, { readonly type: 'Unknown' }> {
  return {
    type: 'Unknown',
    reason: `whether the transaction was committed could not be found out: ${reason}`,
  };
}

/**
 * The reason to report for a failed request of a commit.
 *
 * @param outcome undefined if the partition did not answer.
 */
export function classOf(
  request: TransactionOperation,
  outcome: TransactionOutcome | undefined,
): CommitRefusal {
  if (outcome?.code === TransactionCode.invalidInput) return 'invalidWorkingSet';
  if (outcome?.code !== TransactionCode.aborted) return 'faulted';
  if (outcome.refusal !== undefined) return outcome.refusal;
  if (request.type !== 'Prepare' && request.type !== 'CommitAtOnce') return 'conflict';
  if (outcome.blocker !== undefined) return 'prepareExhausted';
  const { reads, writes } = request;
  // With no read and no blocker there was no conflict: recovery has aborted the transaction before the request came.
  if (reads.length === 0) return 'decisionDeadline';
  const written = new Set(writes.map(({ key }) => key));
  return reads.every((read) => read.type === 'Key' && written.has(read.key)) ? 'stagedBaseMoved' : 'conflict';
}

/** Whether the partition itself has refused the request, and no node on the way. It refuses a `Decide` so only for its age. */
export function isRefusedByPartition({ family, code, servedAt }: ClientAnswer): boolean {
  return family === 'transaction' && code === TransactionCode.mustRetry && servedAt !== undefined;
}
