/** The comparison never calls a service `valid` whose state it could not follow. */

import { expect, it } from 'vitest';
import { redis } from '../../../../runtime-node/processes/index.js';
import { LimitError, type Questions } from '../../../../runtime-node/tester/comparison/questions.js';
import { comparisonOf } from '../../../../runtime-node/tester/comparison/system.js';
import { MAX_CHANGED_ROWS } from '../../../../runtime-node/tester/comparison/table-sql.js';
import { Tables } from '../../../../runtime-node/tester/comparison/tables.js';
import { gapsOfComparison } from '../../../../sim/sweep/comparison-summary.js';
import { useFolder } from '../programs/support.js';
import { ASK, compare, systemOf } from './support.js';

const folder = useFolder();
const hosts = { cache: await redis({ faults: [] }) };
const answering = (results: readonly unknown[]) =>
  ({
    ask: () => ({ [Symbol.iterator]: () => ({ next: () => ({ done: true, value: results }) }) }),
  }) as unknown as Questions;

it('follows changed rows up to their limit', () => {
  const look = (count: number) =>
    new Tables(answering([Array(count).fill(['1', '1', '()', '{}'])]), 1, '').look().next();

  expect(look(MAX_CHANGED_ROWS).done).toBe(true);
  expect(() => look(MAX_CHANGED_ROWS + 1)).toThrow(LimitError);
});

it('has no verdict once there are too many keys, and names the request', async () => {
  const code = `${ASK} serve({ 'POST /one': () => ask('INCR', 'a'), 'POST /two': () => ask('INCR', 'b') });`;
  const lines = ['/one', '/two'].map((path) => ({ method: 'POST', path }));
  const system = await systemOf(folder, { hosts, code, lines });
  Object.assign(comparisonOf(system) ?? {}, { maxKeys: 1 });

  const { report } = await compare(system);

  expect(gapsOfComparison(report.comparison)).toEqual([
    expect.stringContaining('after POST /two, cache has more than 1 keys'),
  ]);
});
