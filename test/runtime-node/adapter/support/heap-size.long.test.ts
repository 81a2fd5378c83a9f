/** Real processes find the limit of their heap. `.ci/node-versions` runs this on each tested Node. */

import { execFile } from 'node:child_process';
import { totalmem } from 'node:os';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const MODULE = new URL('../../../../dist/runtime-node/adapter/support/memory-limit.js', import.meta.url).href;
const TELL = `import(${JSON.stringify(MODULE)}).then(({ heapLimit }) => console.log(heapLimit() / 2 ** 20))`;
const inWorker = (options: object): string =>
  `new (require('node:worker_threads').Worker)(${JSON.stringify(TELL)}, { eval: true, ...${JSON.stringify(options)} })`;

async function limitMb(flags: string, nodeOptions = '', code = TELL): Promise<number> {
  const args = [...flags.split(' ').filter(Boolean), '-e', code];
  const env = { ...process.env, NODE_OPTIONS: nodeOptions, FORCE_COLOR: '0' };
  return Number((await promisify(execFile)(process.execPath, args, { env })).stdout);
}

it.each([
  ['a flag', '--max-old-space-size=100', '', TELL],
  ['NODE_OPTIONS', '', '--max_old_space_size=100', TELL],
  [
    'the last of several flags',
    '--max-old-space-size=300 --max_old-space-size=100',
    '--max-old-space-size=50',
    TELL,
  ],
  ['a flag beside a large semi-space', '--max-old-space-size=100 --max-semi-space-size=100', '', TELL],
  ['a flag beside a total', '--max-heap-size=200 --max-old-space-size=100', '', TELL],
  ['a total and a semi-space', '--max-heap-size=124 --max_semi_space_size=8', '', TELL],
  [
    'NODE_OPTIONS that were removed since',
    '',
    '--max-old-space-size=100',
    `delete process.env.NODE_OPTIONS; ${TELL}`,
  ],
  [
    'NODE_OPTIONS that were changed since',
    '',
    '--max-old-space-size=100',
    `process.env.NODE_OPTIONS = '--max-old-space-size=90'; ${TELL}`,
  ],
  ["a worker's limit", '', '', inWorker({ resourceLimits: { maxOldGenerationSizeMb: 100 } })],
  [
    "a worker's two limits",
    '',
    '',
    inWorker({ resourceLimits: { maxOldGenerationSizeMb: 100, maxYoungGenerationSizeMb: 20 } }),
  ],
  [
    'a flag that a worker does not see',
    '--max-old-space-size=100',
    '',
    inWorker({ execArgv: [], resourceLimits: { maxOldGenerationSizeMb: 500 } }),
  ],
  [
    'the share of a container',
    '--max-old-space-size=1000',
    '',
    `process.constrainedMemory = () => (400 / 3) * 2 ** 20; ${TELL}`,
  ],
])('the limit is found from %s', async (_, flags, nodeOptions, code) => {
  expect(await limitMb(flags, nodeOptions, code)).toBeCloseTo(100);
});

it('a percentage counts on a Node that knows it', async () => {
  const flag = '--max-old-space-size-percentage';
  const isKnown = process.allowedNodeEnvironmentFlags.has(flag);
  const memoryMb = Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2 ** 20;

  const limit = await limitMb(`--max-old-space-size=100 ${isKnown ? `${flag}=5` : ''}`);

  expect(limit).toBe(isKnown ? Math.floor(memoryMb * 0.05) : 100);
});

it('a process with only a total can fill nearly all of the limit', async () => {
  const fill = `const kept = []; import(${JSON.stringify(MODULE)}).then(({ heapLimit }) => {
    while (kept.length * 16_000 < 0.9 * heapLimit()) kept.push(new Array(2_000).fill(0.5));
    console.log(heapLimit() / 2 ** 20);
  })`;

  expect(await limitMb('--max-heap-size=300', '', fill)).toBeGreaterThan(225);
});
