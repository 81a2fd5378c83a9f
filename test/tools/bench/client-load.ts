/** The load process of the cluster bench for our own client: the same keys and values as `load.ts`, through `createClient`. */

import { createClient } from '../../../runtime-node/client/index.js';
import type { LoadResult, LoadTask } from './load.js';
import { percentile } from './table.js';

const KEYS = 10_000;
const VALUE = new Uint8Array(256).fill(0x76);

process.once('message', (task) => {
  void measure(task as LoadTask).then((result) => {
    process.send?.(result, () => process.exit(0));
  });
});

async function measure({
  operation,
  outstanding,
  ports,
  warmUpMs,
  measuredMs,
}: LoadTask): Promise<LoadResult> {
  const { keys } = createClient({ endpoints: ports.map((port) => `http://127.0.0.1:${port}`) });
  const from = performance.now() + warmUpMs;
  const until = from + measuredMs;
  const latencies: number[] = [];
  let total = 0;
  let failed = 0;

  async function keepAsking(): Promise<void> {
    for (let sentAt = performance.now(); sentAt < until; sentAt = performance.now()) {
      total += 1;
      const key = `bench-${String((total * 7_919) % KEYS).padStart(10, '0')}`;
      try {
        await (operation === 'client put' ? keys.set(key, VALUE) : keys.get(key));
        const answeredAt = performance.now();
        if (sentAt >= from && answeredAt < until) latencies.push(answeredAt - sentAt);
      } catch {
        failed += 1;
      }
    }
  }

  await Promise.all(Array.from({ length: outstanding }, keepAsking));
  const sorted = Float64Array.from(latencies).sort();
  return {
    count: sorted.length,
    total,
    failed,
    p50Ms: percentile(sorted, 50),
    p99Ms: percentile(sorted, 99),
  };
}
