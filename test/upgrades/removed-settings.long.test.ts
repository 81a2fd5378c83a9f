/** Earlier releases could run with settings that are refused now. The log entries and records that they wrote then must still apply. */

import { expect, test } from 'vitest';

import { runSystem } from '../../sim/index.js';
import type { Release } from '../tools/upgrades/release.js';
import { upgradeSystem } from '../tools/upgrades/system.js';
import { loadRelease } from './release.js';

const OFF = { shortCommits: 0, detectLostLocks: 0, oneRoundCommits: 0, expirySweepMs: 0, healthyAfterMs: 0 };
const SEEDS = 3;

test(
  'a cluster of release 0.7.0 that has its safeguards off upgrades under faults',
  { timeout: 900_000 },
  async () => {
    const release = await loadRelease(8);
    const withoutSafeguards: Release = {
      ...release,
      createNode: (options) => release.createNode({ ...options, ...OFF }),
    };
    const system = upgradeSystem(withoutSafeguards);
    const scenarios = Array.from({ length: 60 }, (_, i) => system.storm(i + 1));
    const withTransactions = scenarios
      .filter(({ settings }) => settings.transactions !== undefined)
      .slice(0, SEEDS);
    const withLeases = scenarios.filter(({ settings }) => (settings.services ?? 0) > 0).slice(0, SEEDS);

    const verdicts = [...withTransactions, ...withLeases].map((scenario) => {
      const { verdict, failure } = runSystem(system, scenario);
      return failure ?? verdict;
    });

    expect(verdicts).toEqual(Array<string>(2 * SEEDS).fill('valid'));
  },
);
