import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { codeIn } from '../../../core/replicated/carried.js';
import { runSystem } from '../../../sim/index.js';
import { replicatedSystem } from '../../../sim/replicated/define.js';
import type { TestedCode } from '../../../sim/replicated/definition.js';
import { LIMIT_NAMES } from '../../../sim/replicated/tiny-limits.js';
import { scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { sampleOf } from '../../support/tiers.js';
import { system } from './inbox-system.js';

it('each limit is tiny in some storms, and none in others', () => {
  const own = replicatedSystem(codeIn(system) as TestedCode, true);

  const tiny = Array.from({ length: 60 }, (_, i) =>
    LIMIT_NAMES.filter((name) => name in own.storm(i + 1).settings.tuning),
  );

  expect(new Set(tiny.flat())).toEqual(new Set(LIMIT_NAMES));
  expect(tiny).toContainEqual([]);
});

sampleOf(
  Array.from({ length: 12 }, (_, i) => 19 + 20 * i),
  1,
)('seed %i has a crowd of watchers, and is valid', (seed) => {
  const scenario = scenarioOfSeed(system, seed);

  const { failure, verdict } = runSystem(system, scenario);

  expect([scenario.settings, failure ?? verdict]).toMatchObject([{ isCrowded: true }, 'valid']);
});

it('a leader goes on if a new watcher removes the kept watch of another in the same turn', () => {
  const file = join(import.meta.dirname, '../../../traces/replicated/spared-watch.json');

  const { failure, verdict } = runSystem(system, JSON.parse(readFileSync(file, 'utf8')));

  expect(failure ?? verdict).toBe('valid');
});
