/** Callers and idempotency keys from release 0.2.0 on, and beside nodes of the newest release. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';

import { defineEntity } from '../../core/index.js';
import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster } from '../integration/real-cluster.js';
import { accessJson, tokenOf } from '../runtime-node/service/security/secure-node.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { untilLevel } from './level.js';
import { CURRENT } from './program.js';
import { NEWEST_RELEASE, releaseProgram } from './release.js';

const NODES = [1, 2, 3];
const IDS = ['a', 'b', 'c', 'd', 'e', 'f'];
const SOURCE = `const { defineEntity } = await import(process.argv[1].replace(/runtime-node.(?!.*runtime-node).*/, 'core/index.js'));
export const counter = defineEntity({ name: 'counter', initial: { n: 0 }, receive: (state, _, { reply }) => reply((state.n += 1)) });`;
const counter = defineEntity<{ n: number }, null, number>({
  name: 'counter',
  initial: { n: 0 },
  receive() {},
});

test('the messages of a user take effect once at every node, through an upgrade and back', async () => {
  const folder = await temporaryFolder();
  writeFileSync(join(folder, 'counter.mjs'), SOURCE);
  writeFileSync(
    join(folder, 'access.json'),
    accessJson({ ada: ['entities:*'], anonymous: ['monitoring:read'] }),
  );
  const files = ['--system', join(folder, 'counter.mjs'), '--access-file', join(folder, 'access.json')];
  const cluster = await createRealCluster(3, 3, [
    '--partitions',
    '3',
    '--set',
    'entityTimeLimitMs=2000',
    ...files,
  ]);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs()));
  let count = 0;

  async function run(program: string, nodes: readonly number[]): Promise<void> {
    await Promise.all(nodes.map((node) => cluster.stop(node)));
    for (const node of nodes) {
      cluster.setProgram(node, program);
      cluster.start(node);
    }
    await untilLevel(cluster, NODES);
    for (const first of NODES.keys()) {
      count += 1;
      for (const endpoint of [...cluster.endpoints.slice(first), ...cluster.endpoints.slice(0, first)]) {
        await using client = createClient({
          endpoints: [endpoint],
          token: tokenOf('ada'),
          timeoutMs: 120_000,
        });
        for (const entity of IDS.map((id) => client.entity(counter, id))) {
          expect(await entity.ask(null, { idempotencyKey: `${count}` })).toBe(count);
          expect((await entity.read())?.state).toEqual({ n: count });
        }
      }
    }
  }

  await run(releaseProgram(3), NODES);
  await run(CURRENT, NODES);
  await run(releaseProgram(NEWEST_RELEASE), [1, 2]);
  await run(CURRENT, [1]);
});
