/**
 * Tells the partitions of a script without a session how its transaction has ended. The script has its answer by then.
 *
 * Each is asked once. What a failure leaves, the intent resolver settles and finishes.
 */

import { radixDelete, radixGet, radixSet } from '../../collections/radix-array.js';
import { NOBODY, type Asker, type AskerAnswer } from '../../messages/asking.js';
import { TransactionCode, type Decision } from '../../operations/transaction-command.js';
import { toSettle, type FixedCommit } from '../../transactions/fixed-commit.js';
import type { FixedPart } from '../../transactions/fixed-parts.js';
import { finishLater } from '../finishing.js';
import { send, type Turn } from '../turn.js';
import type { Scripts } from './state.js';

export function settle(turn: Turn, run: number, commit: FixedCommit, decision: Decision): void {
  const { transaction } = commit;
  const groups = toSettle(commit);
  const { group: anchor } = commit.parts[0] as FixedPart;
  // The record of an abort is closed already.
  const asker: Asker =
    decision.type === 'Abort' ? NOBODY : { type: 'Settling', run, anchor, count: groups.length };
  for (const group of groups)
    send(turn, {
      to: 'gateway',
      type: 'Ask',
      operation: { type: 'Settle', group, transaction, decision },
      asker,
    });
}

/** The record is finished when every partition has settled. */
export function settleAnswered(turn: Turn, own: Scripts, { asker, operation, answer }: AskerAnswer): void {
  if (asker.type !== 'Settling' || operation.type !== 'Settle') return;
  const { run, anchor, count } = asker;
  const before = radixGet(own.settling, run);
  const answered = (before?.answered ?? 0) + 1;
  const hasFailed = before?.hasFailed === true || answer.code !== TransactionCode.done;
  if (answered < count) {
    own.settling = radixSet(own.settling, run, { answered, hasFailed });
    return;
  }
  if (before !== undefined) own.settling = radixDelete(own.settling, run);
  if (!hasFailed)
    finishLater(turn, own, { type: 'Finish', group: anchor, transaction: operation.transaction });
}
