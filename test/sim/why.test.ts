import { expect, it } from 'vitest';
import { createMachine, type Actor } from '../../core/index.js';
import { defineSystem, failureProbability, runSystem } from '../../sim/index.js';

/** One request in 200 starts a timer, and the property breaks 20 seconds later. */
const fuse: Actor<{ isBroken: boolean }, { to: 'fuse' }, boolean, null> = {
  initial: { isBroken: false },
  request(_own, isRare, token, { after, reply }) {
    if (isRare) after(20_000, { to: 'fuse' });
    reply(token, null);
  },
  receive: (own) => void (own.isBroken = true),
};
const system = defineSystem({
  name: 'fuse',
  nodes: [1],
  settings: () => ({}),
  paceMs: () => 100,
  machine: () => createMachine({ actors: { fuse } }),
  clients: { ask: (_client, _number, below) => below(200, 0) === 0 },
  properties: ({ always }) => [
    always('whole', ({ up }) => up.every(({ state }) => !state.actors.fuse.isBroken)),
  ],
});
const scenarios = Array.from({ length: 30 }, (_, seed) => ({
  ...system.storm(seed),
  faults: [],
  clocks: { maxDriftPpm: 0, maxWallOffsetMs: 0 },
}));
const withVerdict = (verdict: string) =>
  scenarios.find((one) => runSystem(system, one).verdict === verdict) ?? expect.unreachable();

it('the probability jumps at the cause, long before the failure shows', () => {
  const { failure, jump, runs } =
    failureProbability(system, withVerdict('invalid'), { runs: 10 }) ?? expect.unreachable();

  const [from, to] = jump ?? expect.unreachable();
  const causeUs = failure.atUs - 20_000_000;
  expect(from.atUs).toBeLessThanOrEqual(causeUs);
  expect(Math.abs(to.atUs - causeUs)).toBeLessThan(25_000);
  expect(to.failed - from.failed).toBeGreaterThan(runs / 2);
});

it('a scenario that holds has no explanation', () => {
  expect(failureProbability(system, withVerdict('valid'))).toBeUndefined();
});
