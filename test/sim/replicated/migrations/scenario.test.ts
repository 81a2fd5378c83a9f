import { expect, it } from 'vitest';
import { migrateScenario } from '../../../../sim/scenario/migrations/migrate.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { runSystem } from '../../../../sim/system/run.js';
import type { Settings } from '../../../../sim/replicated/storms.js';
import { system as count } from '../count-system.js';

const system = count as AnySystem;

it('a scenario of release 0.7.0 loses the times of its cluster versions, and runs', () => {
  const today = system.storm(2);
  const { tuning, ...others } = today.settings as Settings;
  const settings = {
    ...others,
    resultsAtMs: 3_000,
    finalizedAtMs: 11_000,
    tuning: { ...tuning, hasMarks: true },
  };
  const old = { ...today, settings };

  expect(migrateScenario(old, system.rules)).toEqual(today);
  expect(runSystem(system, old).verdict).toBe('valid');
});
