/** The work for one operation must not grow. Lower a bound when a change saves work. */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';

import { rowNamed } from '../../tools/bench/counted-rows.js';
import {
  countSimulated,
  pass,
  startSimulatedCluster,
  type NodeWorld,
} from '../../tools/bench/simulated-counts.js';

/** For each row: the operations, and the maximum numbers of turns, syncs, frames and log entries for one of them. */
const BOUNDS = [
  ['put (1)', 100, 4.5, 3.1, 4.5, 1.1],
  ['put (64)', 640, 0.26, 0.11, 0.31, 0.19],
  ['put (256)', 1_280, 0.065, 0.026, 0.078, 0.048],
  ['put, any node (64)', 640, 0.63, 0.24, 0.73, 0.46],
  ['get (1)', 400, 3.4, 0.021, 2.3, 0],
  ['one partition (1)', 50, 4.4, 3.1, 4.3, 1.1],
  ['one partition (64)', 320, 0.32, 0.12, 0.31, 0.19],
  ['two partitions (1)', 50, 17, 9.3, 18, 3.1],
  ['two partitions (64)', 320, 1.2, 0.48, 1.5, 1.05],
] as const;

/** About one and a half times what Node 20 allocates, the simulator included. */
const MOST_KILOBYTES = {
  'put (1)': 126,
  'put (64)': 36,
  'get (1)': 50,
  'one partition (64)': 92,
  'two partitions (64)': 210,
};

describe('the work of three simulated nodes for one operation', () => {
  let world: NodeWorld;
  beforeAll(() => {
    world = startSimulatedCluster();
  });

  it.each(BOUNDS)('of %s stays within its bounds', (name, operations, turns, syncs, frames, entries) => {
    pass(world, 100);

    const counts = countSimulated(world, rowNamed(name), operations);

    expect(counts.turns).toBeLessThanOrEqual(turns);
    expect(counts.syncs).toBeLessThanOrEqual(syncs);
    expect(counts.frames).toBeLessThanOrEqual(frames);
    expect(counts.entries).toBeLessThanOrEqual(entries);
  });

  it('allocates no more than its bound', () => {
    const program = join(import.meta.dirname, '../../../dist/test/tools/bench/simulated-allocation.js');

    const printed = execFileSync(process.execPath, [program, ...Object.keys(MOST_KILOBYTES)], {
      encoding: 'utf8',
    });

    const kilobytes = JSON.parse(printed) as Readonly<Record<string, number>>;
    for (const [name, most] of Object.entries(MOST_KILOBYTES))
      expect(kilobytes[name], name).toBeLessThanOrEqual(most);
  });
});
