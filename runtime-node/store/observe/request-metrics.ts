/** Counts requests by kind and outcome, and measures their durations. */

import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import type { TransactionAnswer, TransactionCall } from '../../../core/transactions/calls.js';
import type { MetricFamily } from '../../adapter/support/exposition.js';
import { createDurations, type Durations } from '../../adapter/support/histogram.js';
import { codeName, failureOf, isRepeatedAtOnce, type CodeInFamily } from './request-outcomes.js';
import { createTransactionMetrics } from './transaction-metrics.js';

export interface RequestMetrics {
  /** Measures a request from its start to its end, however it ends, and passes the answer through. */
  measure(call: ClientCall, answer: Promise<ClientAnswer>): Promise<ClientAnswer>;
  measureTransaction(call: TransactionCall, answer: Promise<TransactionAnswer>): Promise<TransactionAnswer>;
  /**
   * Counts the start of a request that has no promise. Each `begin` must be followed by `end`, or by `cancel` if `measure` takes
   * the request over.
   */
  begin(kind: string): void;
  /** @param outcome undefined if the node has stopped without an answer. */
  end(kind: string, outcome: CodeInFamily | undefined, tookMs: number): void;
  cancel(kind: string): void;
  families(): readonly MetricFamily[];
}

interface KindMetrics {
  readonly codes: Map<string, number>;
  readonly durations: Durations;
  underWay: number;
}

export function createRequestMetrics(now: () => number = () => performance.now()): RequestMetrics {
  const kinds = new Map<string, KindMetrics>();
  const transactions = createTransactionMetrics(now);

  function metricsOf(kind: string): KindMetrics {
    const known = kinds.get(kind);
    if (known !== undefined) return known;
    const fresh = { codes: new Map(), durations: createDurations(), underWay: 0 };
    kinds.set(kind, fresh);
    return fresh;
  }

  /** Returns the same promise. This callback is registered first, so the request is counted before any caller sees the answer. */
  function watch<Answer extends ClientAnswer | TransactionAnswer>(
    kind: string,
    answer: Promise<Answer>,
    call?: TransactionCall,
  ): Promise<Answer> {
    const metrics = metricsOf(kind);
    const startedAt = now();
    metrics.underWay += 1;
    answer.then(
      (given) => {
        if (isRepeatedAtOnce(given)) metrics.underWay -= 1;
        else ended(metrics, given, now() - startedAt);
        if (call !== undefined) transactions.heard(call, given as TransactionAnswer);
      },
      () => ended(metrics, undefined, now() - startedAt),
    );
    return answer;
  }

  return {
    begin: (kind) => void (metricsOf(kind).underWay += 1),
    end: (kind, outcome, tookMs) => ended(metricsOf(kind), outcome, tookMs),
    cancel: (kind) => void (metricsOf(kind).underWay -= 1),
    measure: ({ operation }, answer) => watch(operation.type, answer),
    measureTransaction: (call, answer) => watch(call.type, answer, call),
    families: () => {
      const all = [...kinds];
      return [
        {
          name: 'wavetank_requests_total',
          help: 'Requests that this node has answered to its own clients, by kind and outcome.',
          type: 'counter',
          samples: all.flatMap(([kind, { codes }]) =>
            [...codes].map(([code, value]) => ({ labels: { kind, code }, value })),
          ),
        },
        {
          name: 'wavetank_request_duration_seconds',
          help: 'Time from the arrival of a request at this node to its answer. The result is `served` or `failed`.',
          type: 'histogram',
          samples: all.flatMap(([kind, { durations }]) => durations.samples({ kind })),
        },
        {
          name: 'wavetank_requests_under_way',
          help: 'Requests of its own clients that this node has not answered yet.',
          type: 'gauge',
          samples: all.map(([kind, { underWay }]) => ({ labels: { kind }, value: underWay })),
        },
        ...transactions.families(),
      ];
    },
  };
}

function ended(metrics: KindMetrics, outcome: CodeInFamily | undefined, tookMs: number): void {
  const code = codeName(outcome);
  metrics.underWay -= 1;
  metrics.codes.set(code, (metrics.codes.get(code) ?? 0) + 1);
  metrics.durations.add(tookMs, failureOf(outcome) === undefined);
}
