import { describe, expect, it } from 'vitest';
import { monotonicMs } from '../../../core/machine/units.js';
import { defineSystem, runSystem, type Definition, type Fault, type Report } from '../../../sim/index.js';

interface State {
  readonly isReady: boolean;
}
type Slow = Definition<null, State, never, never, never, never>;

const RECOVERY_MS = 2_000;

/** A node needs 20 paces after each start. */
const slow: Slow = {
  name: 'slow to recover',
  nodes: [3],
  settings: () => null,
  paceMs: () => 100,
  assumes: { maxDown: 'minority' },
  machine: () => ({
    start: ({ now }) => ({
      state: { isReady: false },
      effects: [{ type: 'SetTimer', at: monotonicMs(now.monotonic + RECOVERY_MS) }],
    }),
    step: () => ({ state: { isReady: true }, effects: [] }),
  }),
  properties: () => [],
};
const recovering: Slow = { ...slow, recovered: ({ isReady }) => isReady };

/** Crashes node 1 at the first time, node 2 at the second. At 10 seconds only a majority is healed. */
function crashAt(definition: Slow, ...timesMs: readonly number[]): Report {
  const system = defineSystem(definition);
  const faults = timesMs.map((atMs, i): Fault => ({
    type: 'Crash',
    atMs,
    untilMs: atMs + 1,
    target: { node: i + 1 },
  }));
  const calm = { atMs: 10_000, limitMs: 10_000, heal: 'quorum' } as const;
  return runSystem(system, { ...system.storm(1), faults, calm, minimumMs: 11_000 });
}

const leavesOneFaulty = ({ felt }: Report): boolean =>
  Object.keys(felt).some((name) => name.startsWith('calm without one'));

describe('`recovered`', () => {
  it('holds back the crash of a second node until the first has recovered', () => {
    expect(crashAt(recovering, 3_000, 4_000).felt['Crash held back']).toBe(1);
    expect(crashAt(recovering, 3_000, 6_000).felt['Crash held back']).toBeUndefined();
    expect(crashAt(slow, 3_000, 4_000).felt['Crash held back']).toBeUndefined();
  });

  it('leaves no node faulty for good while one recovers', () => {
    expect(leavesOneFaulty(crashAt(recovering, 9_000))).toBe(false);
    expect(leavesOneFaulty(crashAt(recovering, 3_000))).toBe(true);
  });

  it('must give true or false', () => {
    const misspelt = { ...slow, recovered: () => undefined as unknown as boolean };

    expect(crashAt(misspelt, 3_000, 4_000).failure?.detail).toContain('must give true or false');
  });

  it('is refused without `maxDown`, and if it is no function', () => {
    expect(() => defineSystem({ ...recovering, assumes: {} })).toThrow('maxDown');
    expect(() => defineSystem({ ...slow, recovered: true as never })).toThrow('must be a function');
  });
});
