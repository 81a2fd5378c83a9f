import { expect, it } from 'vitest';
import { runSystem } from '../../../../sim/index.js';
import { withoutFaults } from '../../../../sim/system/run.js';
import { system } from './workflow-system.js';

it('some storms on the cluster have full disks or a full heap', () => {
  const kinds = Array.from({ length: 60 }, (_, i) => system.storm(i + 1).settings.full?.what);

  expect(new Set(kinds)).toEqual(new Set([undefined, 'disk', 'heap']));
});

it.each([
  ['disk', 1 << 26, 'admitted work ends'],
  ['heap', 1 << 26, 'admitted work ends'],
  ['disk', 1 << 12, 'the reserve runs out'],
] as const)('a full %s with a reserve of %i bytes lasts until %s', (what, entityReserveBytes, end) => {
  const storm = withoutFaults(system.storm(1));
  const settings = {
    ...storm.settings,
    full: { what, atMs: 0 },
    node: { ...storm.settings.node, entityReserveBytes },
  };

  const report = runSystem(system, { ...storm, settings });

  expect(report.failure ?? report.verdict).toBe('valid');
  expect(report.reached).toHaveProperty([`full ${what}: ${end}`]);
});
