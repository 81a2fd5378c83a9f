import { expect, it } from 'vitest';

import { describeDamage } from '../../../../runtime-node/store/observe/damage-text.js';

const NONE = { damagedRecords: 0, damagedFiles: [], damagedPartitions: [] };

it('says nothing without damage', () => {
  expect(describeDamage(NONE)).toBe('');
});

it.each(['MANIFEST-000002', '000005.ldb'])('asks for a backup before a restart with a damaged %s', (name) => {
  const text = describeDamage({ ...NONE, damagedFiles: [name] });

  expect(text).toContain('take a backup first');
  expect(text).not.toContain('other replicas');
});

it('announces no failing requests for a file that the node restores from memory', () => {
  expect(describeDamage({ ...NONE, damagedFiles: ['CURRENT'] })).toBe(
    'damaged in the data folder: CURRENT. Check the disk',
  );
});

it.each([{ damagedRecords: 1 }, { damagedPartitions: [3] }])('says when peers repair %j', (damage) => {
  expect(describeDamage({ ...NONE, ...damage })).toContain('other replicas have. Until then');
});
