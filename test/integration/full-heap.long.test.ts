/** Real processes, of which one has a small heap. Keys with long names fill it quickly, because their cache is as large as the limit of the heap. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { expect, it, onTestFinished, vi } from 'vitest';

import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster, MAIN, UNHURRIED_FLAGS } from './real-cluster.js';

const PATIENT = { timeout: 180_000, interval: 500 };
/** A deleted key keeps its name in the cache. With longer names, the deletions might not free the tenth that ends a full heap. */
const keyOf = (n: number) => `k/${String(n).padStart(6, '0')}/${'x'.repeat(300)}`;
const together = (work: () => Promise<void>) => Promise.all(Array.from({ length: 64 }, work));

it.each([
  ['one thread', ['--threads', '1']],
  ['worker threads', ['--threads', '3', '--thread-balancing', 'workers']],
])(
  'a node with %s warns, refuses new data, can be freed, and is ready again when it has replayed its log',
  { timeout: 600_000 },
  async (_, flags) => {
    const cluster = await createRealCluster(
      1,
      1,
      [
        '--partitions',
        '2',
        ...UNHURRIED_FLAGS,
        '--set',
        'maxKeyBytesInMemory=1000000000,maxHeapPercent=40',
        ...flags,
      ],
      {
        nodeFlags: { 1: ['--max-old-space-size=128'] },
      },
    );
    onTestFinished(() => cluster.destroy());
    const wavetank = async (...args: string[]) =>
      (await promisify(execFile)(process.execPath, [MAIN, ...args, '--endpoints', cluster.endpoints.join()]))
        .stdout;
    cluster.start(1);
    await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
    let [written, deleted, refusal] = [0, 0, ''];

    await together(async () => {
      while (refusal === '')
        await client.keys
          .set(keyOf(written++), 'v', { expiresMs: 3_600_000 })
          .catch((error: Error) => (refusal ||= error.message));
    });

    expect(refusal).toContain('the heap of node 1 is full');
    expect(await wavetank('status')).toMatch(/warning: node 1: the heap is .*wavetank retention set/);
    expect(cluster.logs()).toMatch(/heap-filling.*heap-full/s);

    await wavetank('retention', 'set', 'k/', '--keep-revisions', '1', '--remove-after', '2h');
    await wavetank('compact');
    await together(async () => {
      while (deleted < written) await client.keys.delete(keyOf(deleted++));
    });
    await wavetank('compact');

    await vi.waitFor(() => client.keys.set('again', 'v'), PATIENT);

    await client.keys.setMany(Array.from({ length: 3_000 }, (_, i) => ({ key: keyOf(i), value: 'last' })));
    const before = await cluster.status(1);
    await cluster.kill(1);
    cluster.start(1);
    await vi.waitFor(async () => expect((await fetch(`${cluster.endpoints[0]}/readyz`)).ok).toBe(true), {
      ...PATIENT,
      interval: 10,
    });

    const lacking = (await cluster.status(1))?.groups.filter(
      ({ applied }, i) => applied < (before?.groups[i]?.commit ?? Infinity),
    );
    expect(lacking).toEqual([]);
    expect(await client.keys.getText(keyOf(0))).toBe('last');
  },
);
