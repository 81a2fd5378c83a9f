import { expect, it } from 'vitest';
import { explore } from '../../../../sim/index.js';
import { long } from '../../../support/tiers.js';
import { oneRoundModel } from './support/one-round.js';

it('a one-round commit over two partitions keeps its invariants in every state', () => {
  const { verdict, breach } = explore(oneRoundModel({ members: [{ groups: [1, 2] }], faults: 1 }), {
    order: 'breadth',
    maxStates: 100_000,
  });

  expect([verdict, breach?.property]).toEqual(['holds', undefined]);
});

long.it('one over three partitions keeps them as far as this looks', () => {
  const { verdict, breach } = explore(oneRoundModel({ members: [{ groups: [1, 2, 3] }], faults: 3 }), {
    order: 'depth',
    maxStates: 10_000,
  });

  expect([verdict, breach?.property]).toEqual(['unknown', undefined]);
});
