/** The short run of the overload; the long one is `npm run nemesis -- --overload --minutes 30`. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import type { OverloadResult } from '../tools/nemesis/overload/overload.js';
import { MAIN } from './real-cluster.js';

// The nodes load the built entities, so the built program runs.
const NEMESIS = join(MAIN, '../../../test/tools/nemesis/main.js');

it(
  'three nodes with small heaps survive a flood of each operation, and lose nothing',
  { timeout: 1_200_000 },
  async () => {
    const printed = await new Promise<string>((resolve) =>
      execFile(process.execPath, [NEMESIS, '--overload', '--json'], (_, stdout) => resolve(stdout)),
    );

    const { problems, faults, acknowledged, refused } = JSON.parse(printed) as OverloadResult;
    expect(problems).toEqual([]);
    expect(faults.join()).toMatch(/kill -9.*restart.*emptied/);
    expect(acknowledged).toBeGreaterThan(100);
    expect(Object.keys(refused)).not.toEqual([]);
  },
);
