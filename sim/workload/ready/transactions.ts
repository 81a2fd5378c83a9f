/** Transactions that append unique values to lists and read whole lists. `checkIsolation` judges them. */

import type { IsolationLevel } from '../../check/isolation/anomaly.js';
import { checkIsolation } from '../../check/isolation/check.js';
import type { MicroOperation, Transaction } from '../../check/isolation/history.js';
import type { Operation } from '../../check/linearizability/history.js';
import { inMs, TIMES_IN_MS } from '../../check/retelling.js';
import type { Workload } from '../workload.js';
import { finalViolation, haveConverged, type FinalRules } from './final-reads.js';
import { firstOf, judgementOf, listInWords, name, succeeded, type Violation } from './judgement.js';
import {
  choiceOf,
  keysOf,
  mappingOf,
  NUMBERS,
  uniqueValueOf,
  updateOf,
  wrongResult,
  type Call,
  type Mapping,
  type Update,
} from './mapping.js';

type Step =
  | { readonly type: 'append'; readonly key: string; readonly value: number }
  | { readonly type: 'read'; readonly key: string };

/** An operation of `workloads.transactions`. The transaction of a final read has no `id` and no `nodes`. */
export interface TransactionOperation extends Partial<Update> {
  readonly type: 'transaction';
  /** One to four steps, to be done in this order. A final read has one for each key. */
  readonly steps: readonly Step[];
}

type Lists = readonly (readonly number[])[];

/** The options of `workloads.transactions`. */
export interface TransactionsOptions<Request, Answer> extends Mapping<Request, Answer> {
  readonly isolation: IsolationLevel;
  /** How many lists there are; 3 by default. */
  readonly keys?: number;
  readonly requests: { readonly transaction: (operation: TransactionOperation) => Request };
  readonly results: {
    /** One list for each `read` step, in their order. `outcome` must return `failed` for an aborted transaction. */
    readonly transaction: (answer: Answer) => Lists;
  };
}

type TransactionCall = Call<TransactionOperation, Lists>;

const LEVELS: readonly IsolationLevel[] = [
  'read-uncommitted',
  'read-committed',
  'snapshot-isolation',
  'repeatable-read',
  'serializable',
  'strong-session-serializable',
  'strict-serializable',
];
const LISTS = {
  words: 'an array with one array of numbers for each read step',
  accepts: (result: unknown) => Array.isArray(result) && result.every(NUMBERS.accepts),
};

/** Transactions over lists. They must keep the isolation level, and no committed append is lost. */
export function transactions<Request, Answer>(
  options: TransactionsOptions<Request, Answer>,
): Workload<unknown, Request, Answer, TransactionOperation> {
  const { client, read } = mappingOf<Request, Answer, TransactionOperation>(
    'transactions',
    options,
    { transaction: { result: LISTS } },
    ['isolation', 'keys'],
  );
  const level = choiceOf('isolation of workloads.transactions', options.isolation, LEVELS);
  const keys = keysOf('transactions', options.keys ?? 3);
  const callsOf = (history: readonly Operation<TransactionOperation, Answer>[]): readonly TransactionCall[] =>
    read<Lists>(history).map(checkLength);
  return {
    ...client,
    checks: `${level} transactions`,
    isProgress: (answer, input) =>
      input.steps.some(({ type }) => type === 'append') && client.isProgress?.(answer, input) === true,
    next(context) {
      const steps = Array.from({ length: 1 + context.below(4, 0) }, (_, i): Step => {
        const key = keys[context.below(keys.length, 1 + 2 * i)] as string;
        return context.below(2, 2 + 2 * i) === 0
          ? { type: 'read', key }
          : { type: 'append', key, value: 10 * uniqueValueOf(context) + i };
      });
      return { type: 'transaction', ...updateOf(context), steps };
    },
    finalReads: () => [{ type: 'transaction', steps: keys.map((key) => ({ type: 'read', key })) }],
    converged(history) {
      const calls = callsOf(history);
      return haveConverged(calls, finalRules(calls));
    },
    judge(history) {
      const calls = callsOf(history);
      const checked = checkIsolation(calls.map(transactionOf), { model: 'list-append', level });
      const anomaly = checked.anomalies.find(({ allowed }) => !allowed);
      if (anomaly === undefined) {
        const unchecked =
          checked.verdict === 'unknown' ? 'no transaction saw what another one wrote' : undefined;
        return judgementOf(finalViolation(calls, finalRules(calls)), describe, unchecked);
      }
      const others = calls.filter(({ operation }) => anomaly.transactions.includes(operation.id));
      const wrong = (succeeded(others).at(-1) ?? succeeded(calls).at(-1)) as TransactionCall;
      const headline = `${anomaly.title} (${anomaly.name}). Tn is the transaction #n.`;
      const reason = [headline, ...anomaly.explanation].join('\n');
      const reasonInMs = (): string => {
        const { anomalies } = checkIsolation(calls.map(transactionOf).map(inMs), {
          model: 'list-append',
          level,
        });
        const { explanation } = anomalies.find(({ allowed }) => !allowed) ?? anomaly;
        return [`${headline} ${TIMES_IN_MS}`, ...explanation].join('\n');
      };
      return judgementOf({ property: level, wrong, others, reason, reasonInMs }, describe, undefined);
    },
  };
}

function checkLength(call: TransactionCall): TransactionCall {
  const reads = call.input.steps.filter(({ type }) => type === 'read').length;
  if (call.result === undefined || call.result.length === reads) return call;
  const what = 'results.transaction of workloads.transactions';
  throw wrongResult(what, call.result, call.operation.output, `${LISTS.words}, here ${reads}`);
}

function stepsOf({ input, result }: TransactionCall): readonly MicroOperation[] {
  let reads = 0;
  return input.steps.map((step) =>
    step.type === 'append' ? step : { type: 'list', key: step.key, values: result?.[reads++] },
  );
}

function transactionOf(call: TransactionCall): Transaction {
  const { operation, outcome, invokedAt, answeredAt } = call;
  return {
    id: operation.id,
    client: operation.client,
    outcome: ({ ok: 'committed', failed: 'aborted', unknown: 'unknown' } as const)[outcome],
    invokedAt,
    answeredAt: outcome === 'unknown' ? undefined : answeredAt,
    operations: stepsOf(call),
  };
}

/**
 * The checks of the final reads. Most isolation levels allow a read of any age, so only the final reads can show that an append
 * is lost.
 */
function finalRules(calls: readonly TransactionCall[]): FinalRules<TransactionCall> {
  return {
    lost(read) {
      const has = new Set(read.result?.flat());
      return firstOf(succeeded(calls), (writer): Violation<TransactionCall> | undefined => {
        const step = writer.input.steps.find((one) => one.type === 'append' && !has.has(one.value));
        if (step?.type !== 'append' || writer.answeredAt >= read.invokedAt) return undefined;
        const reason = `The ${name(read)} lacks ${step.value} in ${step.key}, but ${name(writer)} had committed it.`;
        return { property: 'no acknowledged value is lost', wrong: read, others: [writer], reason };
      });
    },
    difference(read, other) {
      const step = read.input.steps.find((_, i) => read.result?.[i]?.join() !== other.result?.[i]?.join());
      return step === undefined ? undefined : `they have different lists in ${step.key}`;
    },
  };
}

function describe(call: TransactionCall): string {
  let reads = 0;
  return call.input.steps
    .map((step) => {
      if (step.type === 'append') return `append ${step.value} to ${step.key}`;
      const values = call.result?.[reads++];
      return values === undefined ? `read ${step.key}` : `read ${step.key} -> ${listInWords(values)}`;
    })
    .join('; ');
}
