/**
 * Linearizability of registers whose written values are unique.
 *
 * A register holds each value during one period. If an operation that saw `a` was answered before one that saw `b` began, the
 * period of `a` is the earlier one. Reads and writes are linearizable exactly when no two values are each earlier than the other
 * and every read has its write. That needs no search and names at most four operations beside the two writes.
 * Only compare-and-set needs the general search.
 */

import { checkLinearizable, type CheckResult } from '../../check/linearizability/check.js';
import type { Operation } from '../../check/linearizability/history.js';
import { casRegisterModel } from '../../check/linearizability/register-model.js';
import type { CasRegisterInput, CasRegisterOutput } from '../../check/linearizability/register-operations.js';
import { firstOf, name, succeeded, unwritten, type Violation } from './judgement.js';
import type { Call, Update } from './mapping.js';

export type RegisterCall = Call<RegisterOperation, number | boolean | null>;
type Found = Violation<RegisterCall> | undefined;

const PROPERTY = 'linearizability';

/** The earliest violation; `unknown` if the search ran out of steps. */
export function checkRegisters(calls: readonly RegisterCall[]): Found | 'unknown' {
  const found = [...new Set(calls.map(({ input }) => input.key))].map((key) => {
    const own = calls.filter(({ input }) => input.key === key);
    return (
      comparePeriods(own) ??
      (own.some(({ input }) => input.type === 'compareAndSet') ? search(own) : undefined)
    );
  });
  const [earliest] = found
    .filter((one) => typeof one === 'object')
    .sort((a, b) => a.wrong.answeredAt - b.wrong.answeredAt);
  return earliest ?? (found.includes('unknown') ? 'unknown' : undefined);
}

/**
 * The period in which the register held one value. `first` is the earliest answered, and `last` the latest begun, of the
 * operations that wrote or saw that value.
 */
interface Period {
  readonly value: number | null;
  /** Undefined for the initial value null, which precedes all operations. */
  readonly first: RegisterCall | undefined;
  last: RegisterCall;
  /** Undefined for the initial value null. */
  readonly write: RegisterCall | undefined;
}

function comparePeriods(calls: readonly RegisterCall[]): Found {
  const writers = new Map(
    calls.flatMap((call) => (call.input.type === 'read' ? [] : [[call.input.value, call]])),
  );
  const periods = new Map<number | null, Period>();
  const see = (call: RegisterCall, value: number | null): Found => {
    const writer = value === null ? call : writers.get(value);
    const refused = writer?.result === false ? { ...writer, outcome: 'failed' as const } : writer;
    const impossible = unwritten(PROPERTY, call, value, refused);
    if (impossible !== undefined || writer === undefined)
      return impossible && { ...impossible, others: writer === undefined ? [] : [writer] };
    const [first, write] = value === null ? [] : [call, writer];
    const period = periods.get(value) ?? { value, first, last: writer, write };
    periods.set(value, period);
    if (call.invokedAt > period.last.invokedAt) period.last = call;
    return firstOf(periods.values(), (other) =>
      other !== period && isBefore(period, other) && isBefore(other, period)
        ? cameBack(call, period, other)
        : undefined,
    );
  };
  return firstOf(succeeded(calls), (call) => firstOf(valuesOf(call), (value) => see(call, value)));
}

/** The values that the register held during a successful operation. */
function valuesOf({ input, result }: RegisterCall): readonly (number | null)[] {
  if (input.type === 'read') return [result as number | null];
  if (input.type === 'write') return [input.value];
  return result === true ? [input.from, input.value] : [];
}

function isBefore(a: Period, b: Period): boolean {
  return a.first === undefined || a.first.answeredAt < b.last.invokedAt;
}

function cameBack(wrong: RegisterCall, old: Period, newer: Period): Violation<RegisterCall> {
  const order = (a: Period, b: Period): string =>
    a.first === undefined
      ? `The register was empty before it held ${b.value}.`
      : `It held ${a.value} before ${b.value}: ${name(a.first)} was answered before ${name(b.last)} began.`;
  return {
    property: PROPERTY,
    wrong,
    others: [old.first, newer.last, newer.first, old.last, old.write, newer.write].filter(
      (call) => call !== undefined,
    ),
    reason: [
      `The ${name(wrong)} found ${old.value} in the register, which ${newer.value} had replaced.`,
      order(old, newer),
      order(newer, old),
      'Both cannot be true, because no value is written twice.',
    ].join('\n'),
  };
}

/**
 * Checks one register's history with the general linearizability search. An illegal history stays illegal when it is extended, so
 * bisection finds the first answer that makes it illegal.
 */
function search(calls: readonly RegisterCall[]): Found | 'unknown' {
  let checked = checkUntil(calls, Infinity);
  if (checked.verdict !== 'invalid') return checked.verdict === 'unknown' ? 'unknown' : undefined;
  const answers = succeeded(calls);
  let [legal, illegal] = [-1, answers.length - 1];
  while (illegal - legal > 1) {
    const middle = (legal + illegal) >> 1;
    const part = checkUntil(calls, (answers[middle] as RegisterCall).answeredAt);
    if (part.verdict === 'invalid') [illegal, checked] = [middle, part];
    else legal = middle;
  }
  const wrong = answers[illegal] as RegisterCall;
  const { lastPlaced = [], blocked = [], contradiction } = checked.counterexample ?? {};
  const deadEnd = [
    ...lastPlaced.slice(-4),
    ...blocked.filter(({ operation }) => operation.answeredAt !== undefined),
  ];
  const shown = new Set((contradiction?.operations ?? deadEnd).map(({ operation }) => operation.id));
  return {
    property: PROPERTY,
    wrong,
    others: calls.filter(({ operation }) => shown.has(operation.id)),
    reason:
      `No order of the operations explains the answer to ${name(wrong)} together with the earlier answers.\n` +
      'A compareAndSet must succeed exactly when the register holds the value that it expects.',
  };
}

type Searched = Operation<CasRegisterInput, CasRegisterOutput>;

function checkUntil(
  calls: readonly RegisterCall[],
  until: number,
): CheckResult<CasRegisterInput, CasRegisterOutput> {
  const text = (value: number | null): string | null => (value === null ? null : String(value));
  const history = calls
    .filter(({ outcome, invokedAt }) => outcome !== 'failed' && invokedAt <= until)
    .map(({ operation, input, outcome, invokedAt, answeredAt, result }): Searched => {
      const [asked, told]: readonly [CasRegisterInput, CasRegisterOutput] =
        input.type === 'read'
          ? [{ type: 'read' }, { type: 'read', value: text(result as number | null) }]
          : input.type === 'write'
            ? [{ type: 'write', value: text(input.value) }, { type: 'written' }]
            : [
                { type: 'compareAndSet', from: text(input.from), to: text(input.value) },
                { type: result === true ? 'swapped' : 'failed' },
              ];
      const isAnswered = outcome === 'ok' && answeredAt <= until;
      return {
        ...operation,
        input: asked,
        invokedAt,
        answeredAt: isAnswered ? answeredAt : undefined,
        output: isAnswered ? told : undefined,
      };
    });
  return checkLinearizable(casRegisterModel, history);
}

/** A read of a register. */
export interface Read {
  readonly type: 'read';
  readonly key: string;
}
/** A write of a register. */
export interface Write extends Update {
  readonly type: 'write';
  readonly key: string;
  readonly value: number;
}
/** A write of a register that happens only if it has the value `from`. */
export interface CompareAndSet extends Update {
  readonly type: 'compareAndSet';
  readonly key: string;
  /** The value that the client last read or wrote; null for a register that was never written. */
  readonly from: number | null;
  readonly value: number;
}
/** An operation of `workloads.register`. */
export type RegisterOperation = Read | Write | CompareAndSet;
