import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { createClient } from '../../../../runtime-node/client/index.js';
import { freePorts } from '../../../support/free-ports.js';
import { startService, until } from '../api/services/start.js';
import { take } from './take.js';

it('every node resumes held history after a rolling restart', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-held-'));
  const peers = new Map((await freePorts(3)).map((port, i) => [i + 1, { host: '127.0.0.1', port }]));
  const start = (node: number) =>
    startService({
      node,
      peers,
      peerAddress: peers.get(node) ?? expect.unreachable(),
      partitions: 1,
      dataFolder: join(folder, `${node}`),
      tuning: { snapshotEveryValueBytes: 100_000 },
    });
  const nodes = await Promise.all([1, 2, 3].map(start));
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    rmSync(folder, { recursive: true });
  });
  const clientOf = (at: number) => createClient({ endpoints: [String(nodes[at]?.url)], timeoutMs: 60_000 });
  const metric = async (at: number, name: string) =>
    Number(
      new RegExp(`^${name} (.*)$`, 'm').exec(await (await fetch(`${nodes[at]?.url}/metrics`)).text())?.[1],
    );
  await using client = clientOf(0);
  await client.keys.set('a/seen', 'v');
  // A follower applies the write after its answer, and a watch that opens before would deliver it.
  await until(
    () => metric(0, 'wavetank_watch_history_bytes'),
    (bytes) => bytes > 0,
  );
  const first = client.keys.watch('a/');
  await first.opened;
  const from = first.cursors;
  await first.close();
  await client.historyHolds.acquire('feed', [1], from[0]?.timestamp ?? 0, { leaseMs: 600_000 });
  await client.keys.set('a/missed', 'v');
  for (let n = 0; n < 10; n += 1) await client.keys.set('b/filler', new Uint8Array(100_000).fill(n));

  for (const at of [0, 1, 2]) {
    await nodes[at]?.stop();
    nodes[at] = await start(at + 1);
    await until(
      () => metric(at, 'wavetank_watch_history_bytes'),
      (bytes) => bytes > 1_000_000,
    );
  }

  for (const at of [0, 1, 2]) {
    await using own = clientOf(at);
    expect(await take(own.keys.watch('a/', { from }), 1)).toMatchObject([{ key: 'a/missed' }]);
  }
});
