import { expect, it } from 'vitest';
import { describeSample, drawSample } from './sample.js';

const bank = Array.from({ length: 50 }, (_, i) => ({ id: `mistake-${i}` }));

it('draws every mistake about equally often', () => {
  const drawn = Array.from({ length: 300 }, (_, draw) => drawSample(bank, 10, String(draw))).flat();

  const counts = bank.map((mistake) => drawn.filter((each) => each === mistake).length);

  expect(drawn).toHaveLength(3_000);
  expect(counts.filter((count) => count < 35 || count > 85)).toEqual([]);
});

it('keeps the sample of a draw when the bank grows', () => {
  const before = drawSample(bank, 10, 'a');

  const after = drawSample([{ id: 'new' }, ...bank], 10, 'a');

  expect(after.filter((mistake) => mistake.id !== 'new' && !before.includes(mistake))).toEqual([]);
});

it('states the commit, the budget, the size and the uncertainty', () => {
  const mistakes = bank.slice(0, 10).map(({ id }, i) => ({ id, ...(i < 8 && { seed: 1, property: 'p' }) }));

  const text = describeSample({ commit: 'abc', draw: 'abc', bank: 50, seeds: 63, mistakes });

  expect(text).toContain('At commit abc, a default sweep of 63 seeds finds 8 of 10 mistakes (80 %)');
  expect(text).toContain('49 to 94 %');
});
