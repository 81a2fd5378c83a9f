import { describe, expect, it } from 'vitest';
import { monotonicMs, nodeId, type HostEffect } from '../../../core/index.js';
import { runSampled } from '../../../sim/sweep/purity-sample.js';
import { failureOfSeed, SAME_TWICE } from '../../../sim/sweep/report.js';
import { defineSystem } from '../../../sim/system/define.js';
import { EXCEPTION, IMPURE, INVALID_EFFECT, NOT_CARRIED } from '../../../sim/system/guard.js';
import { withoutFaults } from '../../../sim/system/run.js';

type Effect = HostEffect<unknown, never, never>;
type Mistake = (state: { count: number }) => Effect | undefined;

/** The property that a seed of a sweep breaks, where the second step of a node makes the mistake. */
function brokenBy(mistake: Mistake, seed: number, from = 1): string | undefined {
  const timer = (nowMs: number): Effect => ({ type: 'SetTimer', at: monotonicMs(nowMs + 10) });
  const system = defineSystem<null, { count: number }, unknown, never, never, never>({
    name: 'two steps',
    nodes: [1],
    settings: () => null,
    paceMs: () => 10,
    machine: () => ({
      start: ({ now }) => ({ state: { count: 0 }, effects: [timer(now.monotonic)] }),
      step: (state, { now }) =>
        state.count === 0
          ? { state: { count: 1 }, effects: [timer(now.monotonic)] }
          : { state, effects: [mistake(state) ?? []].flat() },
    }),
    properties: ({ always }) => [always('is small', ({ up }) => up.every(({ state }) => state.count < 10))],
  });
  return failureOfSeed(runSampled(system, withoutFaults(system.storm(seed)), { recheckPercent: 0, from }))
    ?.property;
}

const NOT_SAMPLED = 9;

describe('a sweep', () => {
  it.each([
    [1, [1, 2, 3, 4, 5, 6, 7, 8, 11, 22]],
    [100, [100, 101, 102, 103, 104, 105, 106, 107, 110, 121]],
  ])('from seed %i checks purity in its first seeds and in a share of the others', (from, expected) => {
    const seeds = Array.from({ length: 24 }, (_, i) => from + i);

    expect(
      seeds.filter((seed) => brokenBy((state) => void (state.count = 2), seed, from) === IMPURE),
    ).toEqual(expected);
  });

  it('checks purity in every failure', () => {
    expect(brokenBy((state) => void (state.count = 10), NOT_SAMPLED)).toBe(IMPURE);
  });

  it('does not pass a seed that fails only in its first run', () => {
    let calls = 0;

    expect(brokenBy(() => (calls++ === 0 ? expect.unreachable() : undefined), NOT_SAMPLED)).toBe(SAME_TWICE);
  });

  it.each<[string, Mistake]>([
    [IMPURE, () => void Date.now()],
    [EXCEPTION, () => expect.unreachable()],
    [INVALID_EFFECT, () => ({ type: 'Send', to: nodeId(7), messages: [] })],
    [NOT_CARRIED, () => ({ type: 'Send', to: nodeId(1), messages: [new Map()] })],
  ])('keeps the other checks in every seed: %s', (property, mistake) => {
    expect(brokenBy(mistake, NOT_SAMPLED)).toBe(property);
  });
});
