import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { explainFailure, MAX_RECORDED_EVENTS } from '../../../../runtime-node/service/sweep/explain.js';
import { keyValueSystem, run, scenarioOf } from '../../../../sim/index.js';
import type { AnySystem } from '../../../../sim/system/system.js';

it('a failing run that is too long to record leaves its scenario, and the command that shrinks it', () => {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-explain-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const name = join(folder, 'failure');
  const calm = scenarioOf('calm', 1);
  const workload = { ...calm.workload, clients: 1, operationsPerClient: 1 };
  const scenario = { ...calm, nodes: 1, workload, calm: { ...calm.calm, atMs: 100 }, minimumMs: 0 };
  const failure = { seed: 1, verdict: 'invalid', property: 'liveness', detail: 'it waits', atMs: 1 } as const;
  const report = { ...run(scenario), events: MAX_RECORDED_EVENTS + 1 };

  const explained = explainFailure(
    { failure, scenario, report },
    keyValueSystem() as unknown as AnySystem,
    { profile: 'all' },
    name,
  );

  expect(explained.report.size).toContain(`at most ${MAX_RECORDED_EVENTS} are recorded`);
  expect(explained.report.commands.map(({ label }) => label)).toEqual(['again', 'shrink']);
  expect([existsSync(`${name}.json`), existsSync(`${name}.jsonl`)]).toEqual([true, false]);
});
