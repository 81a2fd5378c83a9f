/** Classifies why a commit failed (`CommitRefusal`), from the request that failed and its outcome. */

import type { ClientAnswer } from '../operations/command.js';
import type { CommitRefusal } from '../machine/commit-refusal.js';
import {
  TransactionCode,
  type TransactionOperation,
  type TransactionOutcome,
} from '../operations/transaction-command.js';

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
