/** The keys that a transaction writes in a partition. */

import type { Contents } from '../partition/contents.js';
import { preparedIn } from '../partition/transactions/write-intents.js';
import type {
  CommitAtOnceOperation,
  SettleOperation,
  StagedWrite,
} from '../operations/transaction-command.js';

/** What a transaction wrote here by this operation, given the state before it. */
export function writtenBy(
  before: Contents,
  operation: CommitAtOnceOperation | SettleOperation,
): readonly StagedWrite[] {
  if (operation.type === 'CommitAtOnce') return operation.writes;
  return preparedIn(before, operation.transaction)?.writes ?? [];
}
