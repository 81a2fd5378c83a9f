import { describe, expect, it } from 'vitest';
import { explore } from '../../../../sim/index.js';
import type { Mistake } from '../../../../sim/store/models/transactions/mistakes.js';
import { transactionModel } from '../../../../sim/store/models/transactions/model.js';

const BOUND = { crashes: 1, losses: 0, impatience: 0, retries: 0 };

const look = (maxStates: number, mistake?: Mistake): ReturnType<typeof explore> =>
  explore(transactionModel(BOUND, mistake), { order: 'breadth', maxStates });

describe('two transactions on two partitions with a crash', () => {
  // `npx wavetank explore --model transactions` visits all states.
  it('keep every promise as far as this looks', () => {
    const { verdict, reached } = look(8_000);

    expect(verdict).toBe('unknown');
    expect(reached).toContain('a commit is two-phase');
    expect(reached).toContain('one commits and its coordinator is gone');
  });

  it('keep every promise if their commits are short', () => {
    const model = transactionModel({ ...BOUND, protocol: 'short' });

    expect(explore(model, { order: 'breadth', maxStates: 30_000 }).verdict).toBe('holds');
  });

  it.each([
    [0, 'both commit'],
    [1, 'one commits and its coordinator is gone'],
  ])('keep every promise if they commit in one round (%i crashes)', (crashes, goal) => {
    const model = transactionModel({ ...BOUND, crashes, protocol: 'one-round' });

    const { breach, reached } = explore(model, { order: 'breadth', maxStates: 30_000 });

    expect(breach?.property).toBeUndefined();
    expect(reached).toEqual(expect.arrayContaining([goal, 'a commit is one-round']));
  });

  it.each([
    ['observations ignored', 'serializable'],
    ['settled unasked', 'assertions hold'],
  ] as const)('show that somebody errs: %s', (mistake, property) => {
    const { verdict, breach } = look(60_000, mistake);

    expect(verdict).toBe('broken');
    expect(breach?.property).toBe(property);
  });
});
