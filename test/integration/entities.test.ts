/** An entity on three real processes, while its owner is killed and its code is replaced. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createClient, defineEntity } from '../../runtime-node/wavetank.js';
import { transferLeader } from '../../runtime-node/client/index.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { createRealCluster } from './real-cluster.js';
import { long } from '../support/tiers.js';

const CORE = new URL('../../dist/core/index.js', import.meta.url).href;
const source = (version: number, field: string) => `
import { defineEntity } from '${CORE}';
export const counter = defineEntity({
  name: 'counter', version: ${version}, initial: { ${field}: 0 },
  migrate: (old) => ({ total: old.count }),
  receive: (state, _message, { reply }) => reply(++state.${field}),
});`;
const counter = defineEntity<object, null, number>({
  name: 'counter',
  version: 2,
  initial: {},
  receive: () => undefined,
});
const LONG_TIMEOUT = { timeout: 60_000 };

long.it('every message takes effect once through kill -9 of the owner and a partial upgrade', async () => {
  const file = join(await temporaryFolder(), 'counter.mjs');
  writeFileSync(file, source(1, 'count'));
  const cluster = await createRealCluster(3, 3, [
    '--system',
    file,
    '--partitions',
    '1',
    '--set',
    'placementIntervalMs=0',
  ]);
  onTestFinished(() => cluster.destroy());
  for (const node of [1, 2, 3]) cluster.start(node);
  const ask = { endpoints: cluster.endpoints, timeoutMs: 60_000 };
  await using client = createClient(ask);
  const entity = client.entity(counter, 'a');
  const replies: number[] = [];
  let isOver = false;
  const load = Promise.all(
    Array.from({ length: 8 }, async () => {
      while (!isOver) replies.push(await entity.ask(null));
    }),
  );
  const goesOn = () => expect.poll(() => replies.length, LONG_TIMEOUT).toBeGreaterThan(replies.length + 50);
  const groupAt = async (node: number) =>
    (await cluster.status(node))?.groups.find(({ group }) => group === 1);

  await goesOn();
  await expect.poll(async () => (await groupAt(1))?.leader ?? 0, LONG_TIMEOUT).toBeGreaterThan(0);
  const owner = (await groupAt(1))?.leader || 1;
  await cluster.kill(owner);
  await goesOn();
  writeFileSync(file, source(2, 'total'));
  cluster.start(owner);
  // The transfer is refused until the node has started.
  await expect
    .poll(async () => {
      await transferLeader(ask, { partitionId: 1, nodeId: owner });
      return (await entity.read())?.version;
    }, LONG_TIMEOUT)
    .toBe(2);
  const term = (await groupAt(owner))?.term ?? 0;
  // Only one node has the new code. An old one that gets the leadership gives it back.
  await expect
    .poll(async () => {
      await transferLeader({ ...ask, timeoutMs: 2_000 }, { partitionId: 1, nodeId: (owner % 3) + 1 });
      return (await groupAt(owner))?.term;
    }, LONG_TIMEOUT)
    .toBeGreaterThan(term);
  await goesOn();
  isOver = true;
  await load;

  expect(replies.toSorted((a, b) => a - b)).toEqual(replies.map((_, i) => i + 1));
  expect((await entity.read())?.state).toEqual({ total: replies.length });
});

it('a promise that a handler leaves behind is logged, and the node goes on', async () => {
  const file = join(await temporaryFolder(), 'counter.mjs');
  writeFileSync(
    file,
    source(1, 'count').replace(
      'reply(++state.count)',
      '{ reply(++state.count); Promise.resolve().then(() => state.count++); }',
    ),
  );
  const cluster = await createRealCluster(1, 1, ['--system', file]);
  onTestFinished(() => cluster.destroy());
  cluster.start(1);
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  const entity = client.entity(counter, 'a');

  expect([await entity.ask(null), await entity.ask(null)]).toEqual([1, 2]);
  await expect.poll(() => cluster.logs(), LONG_TIMEOUT).toContain('remove `async`');
});
