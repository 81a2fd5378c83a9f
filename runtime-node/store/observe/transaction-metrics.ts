/** Counts the outcomes of the transactions that clients began on this node, and measures their durations. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import {
  SessionCode,
  type TransactionAnswer,
  type TransactionCall,
} from '../../../core/transactions/calls.js';
import type { MetricFamily } from '../../adapter/support/exposition.js';
import { createHistogram } from '../../adapter/support/histogram.js';

export interface TransactionMetrics {
  /** Records the answer to a call. */
  heard(call: TransactionCall, answer: TransactionAnswer): void;
  families(): readonly MetricFamily[];
}

type Outcome = (typeof OUTCOMES)[number];

const OUTCOMES = ['committed', 'aborted', 'rolledBack', 'abandoned'] as const;

/**
 * A transaction counts as abandoned after this time, which is longer than any session lives. Its client is gone, or has ended the
 * session through another node.
 */
const FORGOTTEN_AFTER_MS = 330_000;

export function createTransactionMetrics(now: () => number): TransactionMetrics {
  /** The start times of the open transactions, oldest first. */
  const begun = new Map<string, number>();
  const counts = new Map<Outcome, number>(OUTCOMES.map((outcome) => [outcome, 0]));
  const durations = createHistogram();

  function count(outcome: Outcome): void {
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  }

  function forgetOld(): void {
    for (const [id, since] of begun) {
      if (now() - since < FORGOTTEN_AFTER_MS) return;
      begun.delete(id);
      count('abandoned');
    }
  }

  return {
    heard(call, answer) {
      if (answer.family !== 'session') return;
      if (call.type === 'StartTransaction') {
        forgetOld();
        if (answer.id !== undefined) begun.set(nameOf(answer.id), now());
        return;
      }
      if (call.type !== 'CommitTransaction' && call.type !== 'RollbackTransaction') return;
      const id = nameOf(call.handle.id);
      const since = begun.get(id);
      const outcome = outcomeOf(answer.code);
      // A retried commit or rollback finds no entry, so each transaction is counted once.
      if (since === undefined || outcome === undefined) return;
      begun.delete(id);
      count(outcome);
      durations.add(now() - since);
    },
    families() {
      forgetOld();
      return [
        {
          name: 'wavetank_transactions_total',
          help: 'Sessions that clients of this node began, by how they ended. Scripts are not counted.',
          type: 'counter',
          samples: [...counts].map(([outcome, value]) => ({ labels: { outcome }, value })),
        },
        {
          name: 'wavetank_transaction_duration_seconds',
          help: 'Time from the begin of a session to its commit, abort or rollback.',
          type: 'histogram',
          samples: durations.samples({}),
        },
      ];
    },
  };
}

function nameOf({ node, wall, counter }: Timestamp): string {
  return `${node}.${wall}.${counter}`;
}

function outcomeOf(code: SessionCode): Outcome | undefined {
  switch (code) {
    case SessionCode.committed:
      return 'committed';
    case SessionCode.aborted:
      return 'aborted';
    case SessionCode.rolledBack:
      return 'rolledBack';
    default:
      return undefined;
  }
}
