/** How ready workloads report: the wrong answer, and the operations that contradict it. */

import { drawTimeline } from '../../check/linearizability/picture.js';
import { withRetelling, type HistoryWords } from '../../check/retelling.js';
import type { Judgement } from '../workload.js';
import type { Call } from './mapping.js';

export interface Violation<C> {
  readonly property: string;
  /** The operation whose answer showed the violation. */
  readonly wrong: C;
  readonly others: readonly C[];
  /** The explanation of the violation, in whole sentences. */
  readonly reason: string;
  /** The explanation for a report, if `reason` has times. */
  readonly reasonInMs?: () => string;
}

type Typed = Call<{ readonly type: string }>;

const VALUES_SHOWN = 8;

/**
 * Turns a violation, or its absence, into the judge's verdict.
 *
 * @param tell describes an operation and, if it succeeded, its result.
 * @param unchecked why no answer could have been wrong, if that is so.
 */
export function judgementOf<C extends Typed>(
  violation: Violation<C> | undefined,
  tell: (call: C) => string,
  unchecked: string | undefined,
): Judgement {
  if (violation === undefined)
    return { verdict: 'valid', failure: undefined, ...(unchecked === undefined ? {} : { unchecked }) };
  const { property, wrong, others, reason, reasonInMs } = violation;
  const rows = [...new Set([...others, wrong])]
    .sort((a, b) => a.invokedAt - b.invokedAt)
    .map((call) => ({
      id: call.operation.id,
      isBlocked: call === wrong,
      label: `client ${call.operation.client} #${call.operation.id}`,
      text: `${tell(call)}${{ ok: '', failed: ' -> failed', unknown: ' -> unknown' }[call.outcome]}`,
      invokedAt: call.invokedAt,
      answeredAt: call.outcome === 'unknown' ? undefined : call.answeredAt,
    }));
  const explain = (why: string, labelOf?: HistoryWords['label']): string => {
    const marked = rows.map((row) => ({
      ...row,
      label: `${row.isBlocked ? 'x' : ' '} ${labelOf?.(row.id) ?? row.label}`,
    }));
    return [why, '', ...drawTimeline(marked).map((line) => `  ${line}`)].join('\n');
  };
  const operations = rows.map(({ label, text, invokedAt, answeredAt, isBlocked }) => ({
    text: `${label}: ${text}`,
    invokedAt,
    answeredAt: answeredAt ?? null,
    isBlocked,
  }));
  const failure = withRetelling(
    { property, detail: explain(reason), atUs: wrong.answeredAt, operations },
    rows.map(({ id }) => id),
    ({ label }) => explain(reasonInMs?.() ?? reason, label),
  );
  return { verdict: 'invalid', wrongId: wrong.operation.id, failure };
}

/** Names an operation for a message, such as `read #4` or `final read #9 at node 2`. */
export function name(call: Typed): string {
  const { client, id } = call.operation;
  return isFinal(call)
    ? `final ${call.input.type} #${id} at node ${client.slice('final '.length)}`
    : `${call.input.type} #${id}`;
}

export function isFinal({ operation }: Call<unknown>): boolean {
  return operation.client.startsWith('final ');
}

/** The operations that succeeded, in the order of their answers. Checkers walk through these, so they find the earliest violation. */
export function succeeded<C extends Call<unknown>>(calls: readonly C[]): readonly C[] {
  return calls.filter(({ outcome }) => outcome === 'ok').sort((a, b) => a.answeredAt - b.answeredAt);
}

/** The first violation that `check` finds. */
export function firstOf<Item, C>(
  items: Iterable<Item>,
  check: (item: Item) => Violation<C> | undefined,
): Violation<C> | undefined {
  for (const item of items) {
    const violation = check(item);
    if (violation !== undefined) return violation;
  }
  return undefined;
}

/** A violation if `reader` returned a value whose `writer` does not exist, failed, or began after the answer. */
export function unwritten<C extends Typed>(
  property: string,
  reader: C,
  value: number | null,
  writer: C | undefined,
): Violation<C> | undefined {
  const violation = (why: string): Violation<C> => ({
    property,
    wrong: reader,
    others: writer === undefined ? [] : [writer],
    reason: `The ${name(reader)} found ${value}, but ${why}.`,
  });
  if (writer === undefined) return violation('no client sent that value');
  if (writer.outcome === 'failed') return violation(`${name(writer)} of that value failed`);
  if (writer.invokedAt > reader.answeredAt)
    return violation(`${name(writer)} of that value began only later`);
  return undefined;
}

/** Formats a list, showing only its end if it is long. */
export function listInWords(values: readonly unknown[]): string {
  const hidden = values.length - VALUES_SHOWN;
  return `[${hidden > 0 ? `… ${hidden} more, ` : ''}${values.slice(-VALUES_SHOWN).join(', ')}]`;
}
