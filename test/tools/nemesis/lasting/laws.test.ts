import { expect, it } from 'vitest';
import { brokenLaws, type Calls, type Measured } from './laws.js';

const fine: Calls = { all: 200, succeeded: 200, medianMs: 5, p90Ms: 20 };
const dead: Measured = {
  name: 'dead',
  node: 2,
  seconds: 30,
  newTerms: 0,
  ready: [1, 3],
  calls: { put: fine, get: fine, script: fine, transaction: fine },
};
const withGets = (get: Partial<Calls>) => ({ calls: { ...dead.calls, get: { ...fine, ...get } } });
const judge = (sick: Partial<Measured>, twin: Partial<Measured> = {}) =>
  brokenLaws({ ...dead, name: 'flapping', ...sick }, { ...dead, ...twin }, 3);

it('a case at the bound of each law passes', () => {
  expect(judge({ newTerms: 1, ...withGets({ succeeded: 198, medianMs: 60, p90Ms: 90 }) })).toEqual([]);
});

it.each<[Partial<Measured>, string]>([
  [{ newTerms: 2 }, 'leaders do not settle: 2 new terms in 30 s'],
  [{ ready: [3] }, 'only 1 of 3 nodes are ready'],
  [withGets({ succeeded: 197 }), '197 of 200 succeed'],
  [withGets({ medianMs: 61 }), 'its median is 61 ms'],
  [withGets({ p90Ms: 91 }), 'its p90 is 91 ms'],
])('%j breaks a law', (sick, says) => {
  expect(judge(sick)).toEqual([expect.stringContaining(says)]);
});

it('a twin without successes excuses nothing', () => {
  const none = withGets({ succeeded: 0 });

  expect(judge(none, none)).toEqual([expect.stringContaining('no get has succeeded')]);
});
