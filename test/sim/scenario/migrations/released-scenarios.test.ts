/** `released/` has a scenario of the store from each release, as that release saved it. Never edit them. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ALL_PROFILES } from '../../../../sim/store/profiles/profiles.js';
import { profileNames } from '../../../../sim/store/profiles/services.js';
import { parseScenario, parseTrace, run, scenarioOf, type KeyValueScenario } from '../../../../sim/index.js';
import { migrateScenario } from '../../../../sim/scenario/migrations/migrate.js';
import { keyValueRules } from '../../../../sim/store/schema.js';
import type { KeyValueSettings } from '../../../../sim/store/settings.js';
import { SCENARIO_FOLDER } from '../../../tools/bug-bank/guards.js';

const RELEASED = join(import.meta.dirname, 'released');
const TRACES = join(SCENARIO_FOLDER, '..');

const read = (name: string): unknown => JSON.parse(readFileSync(join(RELEASED, name), 'utf8'));

function opened(json: unknown): KeyValueScenario {
  const parsed = parseScenario<KeyValueSettings>(json);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.scenario;
}

describe('a scenario of a release', () => {
  it.each(readdirSync(RELEASED))('opens and runs: %s', (name) => {
    const report = run(opened(read(name)));

    expect(report.failure).toBeUndefined();
    expect(report.verdict).toBe('valid');
    expect(report.answered).toBeGreaterThan(0);
  });

  it.each(readdirSync(TRACES).filter((name) => name.endsWith('.jsonl')))(
    'opens from the trace %s',
    (name) => {
      const text = readFileSync(join(TRACES, name), 'utf8');
      const { scenario } = JSON.parse(text.slice(0, text.indexOf('\n'))) as { scenario: unknown };

      expect(opened(scenario)).toEqual(parseTrace(text).header.scenario);
    },
  );
});

it('a scenario with removed settings, or with a safeguard turned off, opens with the defaults', () => {
  const today = scenarioOf('storm', 1);
  const { healthyAfterMs: _, ...node } = today.settings.node;
  const off = {
    shortCommits: 0,
    detectLostLocks: 0,
    checksReplicas: false,
    healthyAfterMs: 0,
    expirySweepMs: 0,
  };

  const scenario = opened({ ...today, settings: { ...today.settings, node: { ...node, ...off } } });

  expect(scenario.settings.node).toEqual({ ...node, expirySweepMs: 1_000 });
});

it.each([ALL_PROFILES, ...profileNames])('a scenario of the profile %s needs no conversion', (profile) => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const scenario = scenarioOf(profile, seed);

    expect(migrateScenario(scenario, keyValueRules)).toBe(scenario);
  }
});

it('a scenario that had turned one-round commits off still has none', () => {
  const today = scenarioOf('storm', 1);
  const node = { ...today.settings.node, oneRoundCommits: 0 };

  const scenario = opened({ ...today, settings: { ...today.settings, savesTurns: true, node } });

  expect(scenario.settings).toEqual({ ...today.settings, internalLimits: { oneRoundParts: 1 } });
});
