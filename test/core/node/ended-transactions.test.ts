import { expect, it } from 'vitest';
import {
  hasEnded,
  withEnded,
  type EndedTransactions,
} from '../../../core/actors/key-values/ended-transactions.js';
import type { TransactionId } from '../../../core/operations/transaction-command.js';
import { DEFAULT_LIMITS } from '../../../core/settings/internal-limits.js';

it('a leader remembers between 1,024 and 2,048 ended transactions', () => {
  const ids = Array.from({ length: 5_000 }, (_, i) => `t${i}` as TransactionId);

  const ended = ids.reduce<EndedTransactions | undefined>(
    (before, id) => withEnded(before, id, DEFAULT_LIMITS.endedTransactions),
    undefined,
  );

  expect(ids.slice(-1_024).every((id) => hasEnded(ended, id))).toBe(true);
  expect(ids.slice(0, -2_048).some((id) => hasEnded(ended, id))).toBe(false);
});
