/** The folder of a user's own machine, which a release has used until it was killed. Such a machine has all its records in LevelDB. */

import { expect, test } from 'vitest';

import { machineCluster, type MachineCluster } from '../machine-cluster.js';
import { ALL_RELEASES } from '../release.js';
import { hasTables } from './traces-of-use.js';

const NAMES = 30;
const QUEUE_LENGTH = 20;

const changeOf = (number: number) => ({
  name: `name ${number % NAMES}`,
  removed: `name ${(7 * number + 3) % NAMES}`,
  text: `text ${number}`.padEnd(20_000, '.'),
});

/** What `shelf.mjs` has after this many changes. */
function stateAfter(changes: number): unknown {
  const all = Array.from({ length: changes }, (_, number) => changeOf(number));
  const texts = new Map<string, string>();
  for (const { name, text, removed } of all) texts.set(name, text).delete(removed);
  return [changes, Object.fromEntries(texts), all.slice(-QUEUE_LENGTH).map(({ text }) => text)];
}

/** Kills the node under load, after `least` changes and when `isUsed`. Returns the number of acknowledged changes. */
async function changeAndKill(
  cluster: MachineCluster,
  { from, least, isUsed }: { from: number; least: number; isUsed: () => boolean },
): Promise<number> {
  let changes = from;
  const change = () => cluster.call(1, '/v1/ask', changeOf(changes));
  for (; changes < from + least || !isUsed(); changes += 1)
    expect(await change()).toEqual({ status: 200, text: `${changes + 1}` });
  const load = (async () => {
    while ((await change()).status === 200) changes += 1;
  })();
  await expect.poll(() => changes).toBeGreaterThan(changes);
  await cluster.kill(1);
  await load;
  return changes;
}

/** Returns the number of changes, which may include one that got no answer. */
async function expectToOpen(cluster: MachineCluster, acknowledged: number): Promise<number> {
  await cluster.restart([1], 'current');
  const state = JSON.parse((await cluster.ask(1, 'all')) as string) as [changes: number];
  const [changes] = state;
  expect([acknowledged, acknowledged + 1]).toContain(changes);
  expect(state).toEqual(stateAfter(changes));
  return changes;
}

// The first release runs no own machines.
test.each(ALL_RELEASES.slice(1))(
  'a used own machine of version %i opens with its whole state',
  async (release) => {
    const program = release === 2 ? 'whole-shelf.mjs' : 'shelf.mjs';
    const cluster = await machineCluster(program, { founders: 1, args: ['--set', 'requestTimeoutMs=60000'] });
    const isUsed = (): boolean => hasTables(cluster.folderOf(1));
    await cluster.restart([1], release);
    expect(isUsed()).toBe(false);
    const acknowledged = await changeAndKill(cluster, { from: 0, least: 2 * NAMES, isUsed });

    const opened = await expectToOpen(cluster, acknowledged);

    expect(await cluster.upgrade('finalize', 1)).toMatchObject({ code: 0 });
    await expectToOpen(cluster, await changeAndKill(cluster, { from: opened, least: 3, isUsed }));
  },
);
