import { join } from 'node:path';
import { expect, it } from 'vitest';
import { check, cluster, defineProcesses } from '../../../../runtime-node/processes/index.js';
import type { Fault } from '../../../../sim/scenario/fault.js';
import { long } from '../../../support/tiers.js';
import { ROOT, runWith, useFolder } from './support.js';

const folder = useFolder();
const CLIENT = `import { createClient } from ${JSON.stringify(join(ROOT, 'dist/runtime-node/client/index.js'))};
  const client = createClient({ endpoints: ['http://node1:2070', 'http://node2:2070', 'http://node3:2070'] });`;

long.it(
  'keeps what a client has written through a power cut, a kill and a stop of the nodes, under the rules of Raft',
  async () => {
    const user = await folder.program(`${CLIENT}
    await client.keys.set('small', 'kept');
    await client.keys.set('large', 'x'.repeat(2_000));
    await sleep(8_000);
    note({ value: [await client.keys.getText('small'), (await client.keys.getText('large')).length] });`);
    const crash = { type: 'Crash', atMs: 5_000, untilMs: 5_500 } as const;
    const faults: Fault[] = [
      { ...crash, target: { node: 1 } },
      { ...crash, target: { node: 2 }, type: 'Signal', signal: 'SIGKILL' },
      { ...crash, target: { node: 3 }, type: 'Signal', signal: 'SIGTERM' },
    ];

    const { failure, values, reached } = await runWith({ ...(await cluster(3)), user }, faults);

    expect(failure).toBeUndefined();
    expect(values).toEqual([['kept', 2_000]]);
    expect(reached['node restarted from its files']).toBe(3);
  },
);

long.it(
  'tells what programs exchange with the nodes, and not what the nodes send to each other',
  async () => {
    const user = await folder.program(
      `${CLIENT} await client.keys.set('key', 'value'); note({ type: 'set' });`,
    );
    const system = defineProcesses({
      name: 'story',
      processes: { ...(await cluster(3)), user },
      watch: () => ({ note: () => 'nothing is set' }),
    });

    const story = await check(system, { seeds: 1, profile: 'calm', shrinkRuns: 1 }).catch(String);

    expect(story).toMatch(/user +(gets|sends .* =>) set, revision 0/);
    expect(story).not.toMatch(/\\x00|begins to sync/);
  },
);

it.each([0, 1.5, 10])('refuses a cluster of %s nodes', async (size) => {
  await expect(cluster(size)).rejects.toThrow('must be a whole number from 1 to 9');
});

it('gives its options to every node', async () => {
  const nodes = await cluster(2, { faults: ['pause'] });

  expect(Object.entries(nodes).map(([host, { options }]) => [host, options.faults])).toEqual([
    ['node1', ['pause']],
    ['node2', ['pause']],
  ]);
});
