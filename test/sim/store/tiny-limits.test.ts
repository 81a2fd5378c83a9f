import { describe, expect, it } from 'vitest';
import { INTERNAL_LIMIT_NAMES } from '../../../core/settings/internal-limits.js';
import { run, scenarioOf } from '../../../sim/index.js';
import { goalOf, LIMIT_GOALS } from '../../../sim/store/limits/goals.js';
import { withDefaultLimits, withTinyLimit } from '../../../sim/store/limits/tiny-limits.js';
import { LIMIT_NAMES } from '../../../sim/store/limits/tiny-values.js';
import { profileScenario } from '../../../sim/store/profiles/services.js';
import { smallerKeyValue } from '../../../sim/store/smaller.js';
import { keyValueSystem } from '../../../sim/store/system.js';
import { beginSweep, goalsOf, MANY_SEEDS, neverReached } from '../../../sim/sweep/report.js';

const tinyLimits = Array.from({ length: 500 }, (_, i) => scenarioOf('all', i + 1).settings.tinyLimits ?? []);

describe('the default sweep', () => {
  it('makes every limit tiny in some seeds', () => {
    expect(new Set(tinyLimits.flat())).toEqual(new Set(LIMIT_NAMES));
    expect(LIMIT_NAMES).toEqual(expect.arrayContaining([...INTERNAL_LIMIT_NAMES, 'retryWindow', 'maxHolds']));
  });

  it('leaves most limits of each seed alone, and all limits of many seeds', () => {
    expect(Math.max(...tinyLimits.map(({ length }) => length))).toBeLessThan(LIMIT_NAMES.length / 3);
    expect(tinyLimits.filter(({ length }) => length === 0).length).toBeGreaterThan(200);
  });
});

describe('the goal of a limit', () => {
  const calm = profileScenario('calm', 1, 12);
  const scenario = withTinyLimit(withTinyLimit(calm, 'retryWindow', 5), 'copyRounds', 1);

  it('is reached only by a run in which the limit changes a step', () => {
    const { verdict, reached } = run(scenario);

    expect(verdict).toBe('valid');
    expect(LIMIT_GOALS.filter((goal) => goal in reached)).toEqual([goalOf('retryWindow')]);
  });

  it('is missed only by a long sweep', () => {
    const plan = { version: '', system: 'key-value', profile: 'all', from: 1, count: MANY_SEEDS };
    const sweep = beginSweep({ ...plan, ...goalsOf(keyValueSystem() as never) } as never);
    const missedBy = (valid: number) =>
      neverReached({ ...sweep, verdicts: { valid, invalid: 0, unknown: 0 } });

    expect(missedBy(MANY_SEEDS - 1)).not.toContain(goalOf('copyRounds'));
    expect(missedBy(MANY_SEEDS)).toContain(goalOf('copyRounds'));
  });

  it('is dropped with its limit by shrinking', () => {
    const without = withDefaultLimits(scenario, ['copyRounds']);

    expect(without.settings).toMatchObject({ tinyLimits: ['retryWindow'], node: { retryWindow: 5 } });
    expect(without.settings.internalLimits).toEqual({});
    expect(smallerKeyValue(scenario)).toContainEqual(without);
  });
});
