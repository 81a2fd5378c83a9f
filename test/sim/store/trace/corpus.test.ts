import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseScenario, parseTrace, run, runSystem, type KeyValueScenario } from '../../../../sim/index.js';
import { keyValueRules } from '../../../../sim/store/schema.js';
import type { EntityScenario } from '../../../../sim/store/entities/scenario.js';
import { FALSE_ALARMS } from '../../../tools/bug-bank/bugs.js';
import { fileOfScenario, GUARDS, mutantOf, SCENARIO_FOLDER } from '../../../tools/bug-bank/guards.js';
import { runScenario } from '../../../tools/bug-bank/run-scenario.js';
import { system as workflows } from '../../../tools/bug-bank/workflow-system.js';
import { defined } from '../../../support/defined.js';
import { long, sampleOf } from '../../../support/tiers.js';

const TRACES = join(SCENARIO_FOLDER, '..');
const RELEASED_FORMATS = [2, 3, 4, 6, 7, 8, 9, 10, 11];

/** Scenarios that once showed a bug, and no longer reach it. */
const FORMER = join(import.meta.dirname, 'former-findings');

const read = (file: string) => JSON.parse(readFileSync(file, 'utf8')) as KeyValueScenario;
const SYSTEMS = { 'key-value': keyValueRules, [workflows.name]: defined(workflows.rules) };
const runSaved = (saved: KeyValueScenario) =>
  saved.system === workflows.name ? runSystem(workflows, saved as EntityScenario) : run(saved);
const filesIn = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => !name.startsWith('.'))
    .sort();

describe('the folder of traces', () => {
  it('has one trace of each released format, and the scenarios', () => {
    const traces = RELEASED_FORMATS.map((format) => `format-${format}.jsonl`).sort();

    expect(filesIn(TRACES)).toEqual(['README.md', ...traces, 'replicated', 'runtime', 'scenarios']);
  });

  it('has no scenario without a mistake', () => {
    expect(filesIn(SCENARIO_FOLDER)).toEqual(
      [...new Set(GUARDS.map(({ scenario }) => `${scenario}.json`))].sort(),
    );
    expect(() => GUARDS.map(mutantOf)).not.toThrow();
  });

  it('has a scenario for each false alarm of the bank', () => {
    const guarded = GUARDS.flatMap(({ mistakes }) => mistakes);

    expect(FALSE_ALARMS.map(({ id }) => id).filter((id) => !guarded.includes(id))).toEqual([]);
  });
});

// A node's state has changed since each release, so a replay differs from these records. `cli/replay.long.test.ts` shows their events.
it.each(RELEASED_FORMATS)('the trace of format %i opens with all its events', (format) => {
  const text = readFileSync(join(TRACES, `format-${format}.jsonl`), 'utf8');

  const { header, lines } = parseTrace(text);

  expect(header.format).toBe(format);
  expect(header.about).not.toBe('');
  expect(lines).toHaveLength(text.trimEnd().split('\n').length - 1);
});

describe('the scenario', () => {
  it.each(GUARDS)('$scenario is accepted, and needs no conversion', ({ scenario }) => {
    const saved = read(fileOfScenario(scenario));

    expect(parseScenario(saved, SYSTEMS)).toEqual({ ok: true, scenario: saved });
  });

  sampleOf(GUARDS, 2)('$scenario passes without a mistake', ({ scenario }) => {
    const report = runSaved(read(fileOfScenario(scenario)));

    expect(report.failure).toBeUndefined();
    expect(report.verdict).toBe('valid');
  });

  long.it.each(GUARDS)('$scenario fails with $mistakes', async (guard) => {
    const failure = await runScenario(mutantOf(guard), fileOfScenario(guard.scenario));

    expect(failure?.property, failure?.detail).toBe(guard.breaks);
  });
});

long.it.each(filesIn(FORMER))('the former finding %s is accepted and passes', (name) => {
  const scenario = read(join(FORMER, name));

  const report = runSaved(scenario);

  expect(parseScenario(scenario, SYSTEMS).ok).toBe(true);
  expect(report.failure).toBeUndefined();
  expect(report.verdict).toBe('valid');
});
