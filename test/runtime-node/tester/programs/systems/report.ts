/**
 * Prints facts about runs of the test systems as JSON, from a process of its own.
 *
 * - `hashes`: the hashes of ten seeds of each.
 * - `hashes without-tick-callback`: the same in a Node that lacks the deprecated function.
 * - `heap`: the bytes in use after 200 seeds and after 1,000 more. Needs --expose-gc.
 */

import { inOwnTask } from '../../../../../runtime-node/adapter/support/own-task.js';
import { runSystem } from '../../../../../sim/system/run.js';
import { system as journal } from './journal.js';
import { system as payments } from './payments.js';

async function hashes(from: number, count: number): Promise<string[]> {
  const all: string[] = [];
  for (let seed = from; seed < from + count; seed += 1) {
    const system = seed % 20 < 10 ? journal : payments;
    all.push((await inOwnTask(() => runSystem(system, system.storm(seed)))).hash);
  }
  return all;
}

async function bytesAfter(from: number, count: number): Promise<number> {
  await hashes(from, count);
  // Native objects are freed in a later collection than their owners.
  for (let i = 0; i < 3; i += 1) await inOwnTask(() => globalThis.gc?.());
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

const [what, how] = process.argv.slice(2);
if (how === 'without-tick-callback') Reflect.deleteProperty(process, '_tickCallback');
console.log(
  JSON.stringify(
    what === 'heap' ? [await bytesAfter(0, 200), await bytesAfter(200, 1_000)] : await hashes(0, 20),
  ),
);
