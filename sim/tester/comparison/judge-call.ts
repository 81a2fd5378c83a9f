/** Judges a request whose outside call fails without any effect. */

import type { Trial } from '../../scenario/comparison.js';
import type { Interrupted } from './fault-differences.js';
import type { Outcome, Statement } from './outcome.js';
import { valuesIn } from './rows.js';
import { isBroken, verdictOf, type Verdict } from './verdict.js';

/** A shorter value may be in a call and in a row by chance. */
const MIN_VALUE_LENGTH = 4;

export function failedCallOf({ fault, at }: Trial, { statements }: Outcome): Statement | undefined {
  return fault === 'lost statement' || fault === 'error'
    ? statements.find(({ kind, shape }) => kind === 'call' && shape === at?.shape)
    : undefined;
}

/** @param usual the verdict by the rules for other faults. A correct service may record the failure, so that only warns. */
export function judgeFailedCall(
  call: Statement,
  request: Interrupted,
  usual: Verdict | undefined,
): Verdict | undefined {
  const { shape, tables } = call;
  if (isForgotten(call, request)) {
    const text = `${shape} fails, but the request succeeds and erases the value that it has sent, so nothing can repeat that call`;
    return { property: 'forgotten call', tables, text };
  }
  return isBroken(usual)
    ? verdictOf(
        'failed call',
        `if ${shape} fails, ${usual.tables.join(', ')} does not fit the rest of its work`,
        usual.tables,
      )
    : usual;
}

function isForgotten(call: Statement, { outcome, once, first }: Interrupted): boolean {
  const { changes, statements } = outcome;
  const calls = once.changes[call.shape]?.added ?? [];
  if (!first.isSuccess || (changes[call.shape]?.added.length ?? 0) >= calls.length) return false;
  const sent = valuesIn([calls, call.shape]).flatMap((value) => [value, ...value.split('/')]);
  const kept = JSON.stringify(Object.values(changes).map(({ added }) => added));
  // A call after the write only tells others of it.
  return statements
    .slice(statements.indexOf(call) + 1)
    .flatMap(({ targets = [] }) => targets)
    .flatMap((table) => valuesIn(changes[table]?.removed))
    .some((value) => value.length >= MIN_VALUE_LENGTH && sent.includes(value) && !kept.includes(value));
}
