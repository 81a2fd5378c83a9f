import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { judgeHistory } from '../../../../sim/check/history-files/judge.js';
import { checkLinearizable } from '../../../../sim/check/linearizability/check.js';
import { casRegisterModel } from '../../../../sim/check/linearizability/register-model.js';
import type {
  CasRegisterInput,
  CasRegisterOutput,
} from '../../../../sim/check/linearizability/register-operations.js';
import type { sortRegister } from '../../../../sim/check/linearizability/register-sort.js';
import { explainCounterexample } from '../../../../sim/check/linearizability/report.js';
import { drawCounterexample } from '../../../../sim/check/linearizability/svg.js';
import { runs } from '../../../support/tiers.js';
import { isLinearizable, provesLinearizable } from './brute-force.js';
import { history, type CasOperation, type Line } from './histories.js';

/** The declarations leave out `decide`. */
type Register = typeof casRegisterModel & {
  readonly decide?: (operations: readonly CasOperation[]) => ReturnType<typeof sortRegister>;
};
type Value = string | null;
type RegisterLine = Line<CasRegisterInput, CasRegisterOutput>;

const write = (from: number, to: number | undefined, value: Value): RegisterLine =>
  to === undefined
    ? [from, to, { type: 'write', value }]
    : [from, to, { type: 'write', value }, { type: 'written' }];
const read = (from: number, to: number | undefined, value: Value): RegisterLine =>
  to === undefined ? [from, to, { type: 'read' }] : [from, to, { type: 'read' }, { type: 'read', value }];

const beginningWith = (value: Value): Register => ({ ...casRegisterModel, initial: { value } });

function onlySearching({ decide: _, ...model }: Register): Register {
  return model;
}

/** One operation. It takes effect at its position in the list, unless it never runs. */
const plans = fc.record({
  kind: fc.constantFrom('write', 'read'),
  fate: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'lost answer', 'never ran', 'failed'),
  before: fc.nat(3),
  after: fc.nat(3),
});

/** Mostly distinct writes, in coarse times. A few reads get another value, and a few writes repeat one or compare first. */
const cases = fc
  .record({
    initial: fc.constantFrom(null, '0', 'other'),
    perTick: fc.integer({ min: 1, max: 3 }),
    planned: fc.array(plans, { minLength: 2, maxLength: 14, size: 'max' }),
    wrongReads: fc.array(fc.tuple(fc.nat(13), fc.nat(13)), { maxLength: 6 }),
    odd: fc.tuple(fc.nat(30), fc.constantFrom('repeats', 'compares')),
  })
  .map(({ initial, perTick, planned, wrongReads, odd: [oddPlace, oddity] }) => {
    const values = [
      initial,
      ...planned.flatMap(({ kind }, place) => (kind === 'write' ? [String(place)] : [])),
    ];
    const wrong = new Map(wrongReads.map(([place, other]) => [place, values[other % values.length] ?? null]));
    let held: Value = initial;
    const lines = planned.map(({ kind, fate, before, after }, place): RegisterLine => {
      const moment = Math.floor(place / perTick);
      const [from, to] = [moment - before, fate === 'ok' || fate === 'failed' ? moment + after : undefined];
      if (kind === 'read') return read(from, to, wrong.has(place) ? (wrong.get(place) ?? null) : held);
      const value = place === oddPlace && oddity === 'repeats' ? (values[before] ?? null) : String(place);
      const input = { type: 'compareAndSet', from: held, to: value } as const;
      if (fate === 'ok' || fate === 'lost answer') held = value;
      if (place !== oddPlace || oddity !== 'compares') return write(from, to, value);
      return to === undefined ? [from, to, input] : [from, to, input, { type: 'swapped' }];
    });
    const all = history(lines);
    return { initial, all, operations: all.filter(({ id }) => planned[id]?.fate !== 'failed') };
  });

/** The same as a file, with the failed operations. */
function asJson(all: readonly CasOperation[], executed: readonly CasOperation[]): string {
  const entries = all.map((operation) => {
    const { client, input, output, invokedAt, answeredAt } = operation;
    return {
      client,
      op: input.type === 'compareAndSet' ? 'cas' : input.type,
      input: input.type === 'read' ? null : input.type === 'write' ? input.value : [input.from, input.to],
      output: output?.type === 'read' ? output.value : null,
      start: invokedAt,
      end: answeredAt,
      outcome: executed.includes(operation) ? undefined : 'fail',
    };
  });
  return JSON.stringify(entries);
}

describe('sorting a register', () => {
  it('gives the verdict of the search, with a proof', () => {
    const seen = new Set<string>();

    fc.assert(
      fc.property(cases, ({ initial, operations }) => {
        const model = beginningWith(initial);
        const searched = checkLinearizable(onlySearching(model), operations).verdict;

        const { order, contradiction } = model.decide?.(operations) ?? {};

        const sorted = order !== undefined ? 'valid' : contradiction !== undefined ? 'invalid' : 'left';
        seen.add(`${sorted} ${searched}`);
        if (sorted !== 'left') expect(sorted).toBe(searched);
        if (order !== undefined) expect(provesLinearizable(model, operations, order)).toBe(true);
        if (contradiction !== undefined) expect(isLinearizable(model, contradiction.operations)).toBe(false);
        expect(checkLinearizable(model, operations).verdict).toBe(searched);
      }),
      { numRuns: Math.max(1_000, runs(20_000)) },
    );

    expect([...seen].sort()).toEqual(['invalid invalid', 'left invalid', 'left valid', 'valid valid']);
  });

  it('finds a violation in a file exactly when the search does', () => {
    fc.assert(
      fc.property(cases, ({ initial, all, operations }) => {
        const searched = checkLinearizable(onlySearching(beginningWith(initial)), operations).verdict;

        const { verdict } = judgeHistory(asJson(all, operations), {
          model: 'cas-register',
          format: 'json',
          initial: initial === null ? 'nil' : `"${initial}"`,
        });

        expect(verdict === 'invalid').toBe(searched === 'invalid');
      }),
      { numRuns: runs(2_000) },
    );
  });

  /** Thirty writes at once. A search tries their subsets before it finds that the first must come last. */
  const crowd = Array.from({ length: 30 }, (_, place) => write(0, 10, `v${place}`));

  it('decides a history at which the search gives up', () => {
    const operations = history([...crowd, read(11, 12, 'v0')]);
    const limits = { maxSteps: 1_000 };

    expect(checkLinearizable(onlySearching(casRegisterModel), operations, limits).verdict).toBe('unknown');
    expect(checkLinearizable(casRegisterModel, operations, limits).verdict).toBe('valid');
  });

  it.each<readonly [string, readonly RegisterLine[], readonly number[]]>([
    ['a read returns "x", and no write of "x" took effect', [read(11, 12, 'x')], [30]],
    [
      'the only write of "x" begins after that read has ended',
      [read(11, 12, 'x'), write(13, 14, 'x')],
      [30, 31],
    ],
    ['holds its initial value null after it has held "v0"', [read(11, 12, null)], [0, 30]],
    [
      'holds "v3" both before and after "x"',
      [write(11, undefined, 'x'), read(12, 13, 'x'), read(14, 15, 'v3')],
      [3, 30, 31, 32],
    ],
  ])('explains a violation that the search does not reach: %s', (reason, lines, ids) => {
    const result = checkLinearizable(casRegisterModel, history([...crowd, ...lines]), { maxSteps: 1_000 });

    expect(explainCounterexample(result)).toContain(reason);
    expect(result.counterexample?.contradiction?.operations.map(({ operation }) => operation.id)).toEqual(
      ids,
    );
    expect(drawCounterexample(result)).toContain('<svg');
  });

  it('leaves a long key to one more search, with a budget for its length', () => {
    const lines = Array.from({ length: 41_000 }, (_, place) => write(place, place, 'a'));

    const { verdict, keys } = checkLinearizable(onlySearching(casRegisterModel), history(lines));

    expect([verdict, keys[0]?.steps]).toEqual(['valid', 10_001 + lines.length]);
  });

  it('leaves a copy of the model with another step to the search', () => {
    const lenient: Register = { ...casRegisterModel, step: (state) => state };

    expect(checkLinearizable(lenient, history([read(0, 1, 'x')])).verdict).toBe('valid');
  });

  it.each<readonly [string, readonly number[]]>([
    ['the model refuses operation 2', [0, 1, 2]],
    ['was answered before that began', [0, 2, 1]],
    ['each of the 3 answered operations', [0, 1]],
  ])('cannot pass with a wrong order: %s', (message, ids) => {
    const operations = history([write(0, 1, 'a'), write(2, 3, 'b'), read(4, 5, 'a')]);
    const order = ids.map((id) => operations[id] as CasOperation);
    const wrong: Register = { ...casRegisterModel, decide: () => ({ order }) };

    expect(() => checkLinearizable(wrong, operations)).toThrow(message);
  });
});
