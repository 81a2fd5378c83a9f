/** One of three real nodes finds its data damaged: it starts anew, and has everything again from the others. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { expect, onTestFinished, test } from 'vitest';

import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster } from './real-cluster.js';

test('a member with damaged data gets them back from the others', async () => {
  const cluster = await createRealCluster();
  onTestFinished(() => cluster.destroy());
  for (const node of [1, 2, 3]) cluster.start(node);
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  for (let i = 0; i < 20; i += 1) await client.keys.set(`key-${i}`, `value of key-${i}.`);

  await cluster.kill(3);
  const folder = cluster.folderOf(3);
  const segment = join(folder, 'wal/0000000001.wal');
  const bytes = readFileSync(segment);
  const at = bytes.indexOf('value of key-');
  expect(at).toBeGreaterThan(0);
  bytes[at] = (bytes[at] as number) ^ 1;
  writeFileSync(segment, bytes);
  cluster.start(3);

  // With one of the others gone, a majority needs what node 3 has got back.
  for (;;) {
    const report = await cluster.status(3);
    const [mine, other] = [report, await cluster.status(2)].map((each) => each?.groups ?? []);
    const isLevel =
      mine?.length === 9 &&
      mine.every(({ digest, group, applied }) =>
        other?.some(
          (known) =>
            known.group === group && known.digest === digest && known.applied === applied && applied > 0,
        ),
      );
    if (isLevel) break;
    await delay(100);
  }
  expect(readdirSync(folder).filter((name) => name.startsWith('damaged-'))).toHaveLength(1);
  expect(cluster.logs()).toContain('is damaged');
  for (let i = 0; i < 20; i += 1) expect(await client.keys.getText(`key-${i}`)).toBe(`value of key-${i}.`);
});
