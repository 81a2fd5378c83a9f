/**
 * Checks the order of reads and writes of lists, as two histories of transactions.
 *
 * Timestamps come from several clocks, so their order may differ from the order in real time. A snapshot is therefore compared with
 * the writes alone, and only its single keys with real time.
 */

import { checkIsolation } from '../../check/isolation/check.js';
import type { MicroOperation, Transaction } from '../../check/isolation/history.js';
import { explainAnomalies } from '../../check/isolation/report.js';
import {
  describeOperation,
  isCurrent,
  type ClientOperation,
  type KeyRead,
  type Violation,
} from './history.js';

/** Reads and writes of an operation that take effect at one moment. */
interface Part {
  readonly of: ClientOperation;
  readonly operations: readonly MicroOperation[];
}

export function* orderViolations(history: readonly ClientOperation[]): Iterable<Violation> {
  const inRealTime = history.flatMap((one) => (one.guarantee === 'atomic' ? whole(one) : byKey(one)));
  yield* anomalies('clients see what was acknowledged', inRealTime, 'strict-serializable');
  const withTimestamp = history.filter(
    ({ guarantee, writes }) => guarantee === 'listing' || guarantee === 'past' || writes.length > 0,
  );
  yield* anomalies('snapshots are of one time', withTimestamp.flatMap(whole), 'serializable');
  yield* unwrittenKeys(history);
}

function whole(of: ClientOperation): readonly Part[] {
  const appends = of.writes.map(({ key, element }) => ({ type: 'append', key, value: element }) as const);
  const operations = [...readsOf(of).flatMap(listRead), ...appends];
  return operations.length === 0 ? [] : [{ of, operations }];
}

function byKey(of: ClientOperation): readonly Part[] {
  return readsOf(of)
    .flatMap(listRead)
    .map((read) => ({ of, operations: [read] }));
}

function readsOf({ outcome, reads }: ClientOperation): readonly KeyRead[] {
  return outcome === 'committed' ? reads : [];
}

function listRead({ key, found }: KeyRead): readonly MicroOperation[] {
  return found === 'exists' ? [] : [{ type: 'list', key, values: found }];
}

function* anomalies(
  property: string,
  parts: readonly Part[],
  level: 'serializable' | 'strict-serializable',
): Iterable<Violation> {
  const transactions = parts.map(({ of, operations }, id): Transaction => ({
    id,
    // Only real time orders the parts.
    client: `${id}`,
    outcome: of.outcome,
    // A read that may be old counts as begun before everything else. It still cannot show a later write.
    invokedAt: isCurrent(of) ? of.invokedAt : -1,
    answeredAt: of.answeredAt,
    operations,
  }));
  const result = checkIsolation(transactions, { model: 'list-append', level });
  if (result.verdict !== 'invalid') return;
  const named = new Set(result.anomalies.flatMap((anomaly) => anomaly.transactions));
  const legend = [...named].map((id) => `T${id} is ${describeOperation((parts[id] as Part).of)}.`);
  yield { property, detail: [explainAnomalies(result), '', ...legend].join('\n') };
}

/** A key that is reported to exist needs a write that may have taken effect by then. */
function* unwrittenKeys(history: readonly ClientOperation[]): Iterable<Violation> {
  const firstWrites = new Map<string, number>();
  for (const { outcome, writes, invokedAt } of history)
    for (const { key } of outcome === 'aborted' ? [] : writes)
      firstWrites.set(key, Math.min(invokedAt, firstWrites.get(key) ?? Infinity));
  for (const reader of history) {
    for (const { key, found } of readsOf(reader)) {
      if (found !== 'exists' || (firstWrites.get(key) ?? Infinity) <= (reader.answeredAt ?? 0)) continue;
      const detail = `${describeOperation(reader)} finds ${key}, which nobody had written`;
      yield { property: 'clients see only what was written', detail };
    }
  }
}
