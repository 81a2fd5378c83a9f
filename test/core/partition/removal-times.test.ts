import fc from 'fast-check';
import { expect, it } from 'vitest';

import {
  MAX_POLICY_ROWS,
  MAX_SEGMENT_ROWS,
  mergeTables,
  tableOfDeaths,
  timeOfKey,
  timeOfRange,
} from '../../../core/partition/dead/removal-times.js';
import { runs } from '../../support/tiers.js';
import { stamp } from './support.js';

const removal = (key: string, ms: number, ...policies: string[]) =>
  tableOfDeaths(policies, new Map([[key, stamp(ms)]]));

it('a removal counts for its policy and its first segment only', () => {
  const table = [
    removal('jobs/1/state', 10, '', 'jobs/keep/'),
    removal('app/tmp/1', 20, 'app/tmp/'),
    removal('😀 flat', 30, ''),
  ].reduce(mergeTables);

  expect(
    ['jobs/2', 'jobs/keep/1', 'app/tmp/2', 'app/users/1', '😀', 'other'].map(
      (key) => timeOfKey(table, key).wall,
    ),
  ).toEqual([10, 0, 20, 0, 30, 0]);
  expect(
    ['', 'j', 'jobs/keep/', 'app/', 'app/users'].map((prefix) => timeOfRange(table, { prefix }).wall),
  ).toEqual([30, 10, 0, 20, 0]);
  expect(timeOfRange(table, { prefix: 'app/', to: { key: 'app/tmp/', inclusive: false } }).wall).toBe(0);
  expect(table.filter(({ prefix }) => !prefix.isWellFormed())).toEqual([]);
});

it('a full table forgets no removal, and spares the prefix of a policy', () => {
  const keys = Array.from({ length: 2 * MAX_POLICY_ROWS + 20 }, (_, i) => `${i}/key`);

  const table = keys
    .map((key, i) => (i % 2 === 0 ? removal(key, i + 1, '', 'audit/') : removal(key, i + 1, `${i}/`)))
    .reduce(mergeTables);

  expect(table).toHaveLength(1 + MAX_SEGMENT_ROWS + MAX_POLICY_ROWS);
  expect(keys.filter((key, i) => timeOfKey(table, key).wall <= i)).toEqual([]);
  expect(timeOfRange(table, { prefix: 'audit/' }).wall).toBe(0);
});

it('no range that has a removed key has an earlier time than its death', () => {
  const name = fc.string({ unit: fc.constantFrom('a', 'b', '/'), maxLength: 4 });
  const removals = fc.array(
    fc.tuple(name, fc.integer({ min: 1, max: 99 }), fc.array(name, { maxLength: 3 })),
    { minLength: 1 },
  );
  fc.assert(
    fc.property(removals, name, name, fc.nat(4), (all, from, to, length) => {
      const table = all
        .map(([key, ms, policies]) => removal(key, ms, ...policies.toSorted()))
        .reduce(mergeTables);

      for (const [key, ms] of all) {
        const bounds = {
          ...(from <= key && { from: { key: from, inclusive: true } }),
          ...(to >= key && { to: { key: to, inclusive: true } }),
        };
        expect(timeOfKey(table, key).wall).toBeGreaterThanOrEqual(ms);
        expect(timeOfRange(table, { prefix: key.slice(0, length), ...bounds }).wall).toBeGreaterThanOrEqual(
          ms,
        );
      }
    }),
    { numRuns: runs(2_000) },
  );
});
