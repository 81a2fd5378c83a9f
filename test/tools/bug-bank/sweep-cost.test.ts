import { describe, expect, it } from 'vitest';
import { secondsUntil } from './sweep-cost.js';

describe('the CPU time to a failure', () => {
  const costs = [
    { seed: 1, fromSeconds: 0.5, seconds: 2, events: 300 },
    { seed: 2, fromSeconds: 2, seconds: 3, events: 1_000 },
  ];

  it('has the start of the process, the seeds before, and the failing run until it fails', () => {
    expect(secondsUntil(costs, { seed: 1, events: 100 })).toBe(1);
    expect(secondsUntil(costs, { seed: 2, events: 250 })).toBe(2.25);
  });

  it('has all of a run that is longer with the mistake, or whose length is not known', () => {
    expect(secondsUntil(costs, { seed: 2, events: 4_000 })).toBe(6);
    expect(secondsUntil(costs, { seed: 2 })).toBe(3);
  });
});
