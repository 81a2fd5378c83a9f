import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { scenarioText, type Finding } from '../../../../runtime-node/service/sweep/failure-files.js';
import { claimName, MAX_NAMES } from '../../../../runtime-node/service/sweep/failure-names.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

/** Saves a failure as a sweep does, and returns its name. Its scenario has no faults, so the system is never run. */
function save(folder: string, nodes: number, property: string, taken?: ReadonlySet<string>): string {
  const finding = { failure: { property }, scenario: { nodes, faults: [] } } as unknown as Finding;
  const name = claimName({} as AnySystem, finding, join(folder, 'f'), taken);
  writeFileSync(`${name}.json`, scenarioText(finding.scenario));
  writeFileSync(`${name}.jsonl`, `${JSON.stringify({ failure: finding.failure })}\n`);
  return name.slice(folder.length + 1);
}

it('another scenario or another property gets a new name, and the same failure its old one', async () => {
  const folder = await temporaryFolder();

  const names = [save(folder, 1, 'a'), save(folder, 2, 'a'), save(folder, 1, 'b'), save(folder, 2, 'a')];

  expect(names).toEqual(['f', 'f-2', 'f-3', 'f-2']);
});

it('a seed keeps a limited number of failures, but a sweep never replaces its own', async () => {
  const folder = await temporaryFolder();

  for (let nodes = 1; nodes <= 2 * MAX_NAMES; nodes += 1) save(folder, nodes, 'a');

  expect(readdirSync(folder)).toHaveLength(2 * MAX_NAMES);
  expect(save(folder, 0, 'a', new Set([join(folder, `f-${MAX_NAMES}`)]))).toBe(`f-${MAX_NAMES + 1}`);
});
