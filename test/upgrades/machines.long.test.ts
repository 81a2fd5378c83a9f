/** Own machines and replicated services on real processes: the upgrade from the previous release node by node, and recordings. */

import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { releaseOf } from '../../core/versions/cluster-version.js';
import { long } from '../support/tiers.js';
import { machineCluster, type MachineCluster } from './machine-cluster.js';
import { run } from './program.js';

/** A request of an own machine that a restart has cut off is given up soon. */
const OWN = { founders: 2, args: ['--set', 'requestTimeoutMs=2000'] };
const PREVIOUS = 9;
const PREVIOUS_FORMAT = 16;
const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

function formatOf(cluster: MachineCluster, node: number): number {
  return Number(
    /"format":(\d+)/.exec(readFileSync(join(cluster.folderOf(node), 'wal/identity'), 'latin1'))?.[1],
  );
}

async function expectFinalized(cluster: MachineCluster, nodes: readonly number[]): Promise<void> {
  for (const node of nodes) {
    await expect
      .poll(async () => (await cluster.call(node, '/metrics')).text)
      .toContain('wavetank_upgrade_pending 0');
    expect(formatOf(cluster, node)).toBe(17);
  }
}

test('an own machine is upgraded node by node, goes back, and is finalized', async () => {
  const cluster = await machineCluster('own.mjs', OWN);
  let count = 0;
  const expectWorking = async (more: number = 2): Promise<void> => {
    for (const end = count + more; count < end; count += 1) await cluster.ask(1 + (count % 2), count);
    for (const node of [1, 2]) expect(await cluster.ask(node, 'list')).toEqual(numbers(count));
  };
  await cluster.restart([1, 2], PREVIOUS);
  await expectWorking(20);

  await cluster.restart([1], 'current');
  await expectWorking();
  await expect
    .poll(() => cluster.upgrade('finalize', 2, 1))
    .toEqual({
      code: 1,
      text: expect.stringContaining(`${releaseOf(PREVIOUS)} still runs on node 2`),
    });
  await cluster.restart([2], 'current');
  await expectWorking();
  await expect
    .poll(async () => (await cluster.upgrade('status', 1)).text)
    .toContain('pending: every node is ready');
  await cluster.restart([1], PREVIOUS);
  await expectWorking();
  expect([formatOf(cluster, 1), formatOf(cluster, 2)]).toEqual([PREVIOUS_FORMAT, PREVIOUS_FORMAT]);

  await cluster.stop(1);
  expect((await cluster.upgrade('finalize', 2)).text).toContain('no answer from node 1');
  await cluster.restart([1], 'current');
  await expect
    .poll(async () => (await cluster.upgrade('finalize', 2)).text)
    .toContain('done: the cluster has version 10');
  await expectFinalized(cluster, [1, 2]);
  await expectWorking();
  await cluster.kill(1);
  await cluster.restart([1], 'current');
  await expectWorking();
  expect((await cluster.upgrade('finalize', 1)).text).toContain('has version 10 already');
});

test('a replicated service is upgraded under load, goes back, takes a new node, and is finalized', async () => {
  const cluster = await machineCluster('replicated.mjs');
  await cluster.restart([1, 2, 3], PREVIOUS);
  let count = 0;
  const stop = new AbortController();
  const load = (async () => {
    while (!stop.signal.aborted) {
      const request = { command: { number: count }, idempotencyKey: `${count}` };
      const answers = await Promise.all([1, 2, 3].map((node) => cluster.call(node, '/v1/ask', request)));
      if (answers.some(({ status }) => status === 200)) count += 1;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  })();
  const restart: MachineCluster['restart'] = async (nodes, program) => {
    for (const node of nodes) {
      await cluster.restart([node], program);
      await expect.poll(() => cluster.call(node, '/readyz')).toMatchObject({ status: 200 });
      await expect.poll(() => count).toBeGreaterThan(count + 2);
    }
  };
  try {
    await expect.poll(() => count).toBeGreaterThan(2);
    await restart([1, 2], 'current');
    await expect
      .poll(async () => (await cluster.upgrade('finalize', 3, 1)).text)
      .toContain(`${releaseOf(PREVIOUS)} still runs on node 3`);
    await restart([3], 'current');
    await restart([1, 2, 3], PREVIOUS);
    await restart([2], 'current');
    await cluster.restart([4], 'current');
    const add = ['members', 'add', '4', '--address', cluster.peerAddress(4), '--timeout', '120000'];
    expect(await run([...add, '--endpoints', cluster.endpoints.join()])).toMatchObject({ code: 0 });
    await restart([1, 3], 'current');
    expect([1, 2, 3, 4].map((node) => formatOf(cluster, node))).toEqual(Array(4).fill(PREVIOUS_FORMAT));

    await expect
      .poll(async () => (await cluster.upgrade('finalize', 4)).text)
      .toContain('done: the cluster has version 10');

    await expectFinalized(cluster, [1, 2, 3, 4]);
    await restart([1], 'current');
  } finally {
    stop.abort();
    await load;
  }
  await cluster.ask(1, { command: { number: count }, idempotencyKey: `${count}` });
  expect(await cluster.ask(4, { read: 'count' })).toEqual({ type: 'Done', value: count + 1 });
  expect(await cluster.ask(3, { read: 'numbers' })).toEqual({ type: 'Done', value: numbers(count + 1) });
});

long.it('a node that has missed the finalization follows, also after a restart of the other', async () => {
  const cluster = await machineCluster('own.mjs', OWN);
  await cluster.restart([1, 2], PREVIOUS);
  await cluster.restart([1], 'current');
  await cluster.stop(2);
  const pending = `${cluster.folderOf(2)}-pending`;
  cpSync(cluster.folderOf(2), pending, { recursive: true });
  await cluster.restart([2], 'current');
  await expect.poll(() => cluster.upgrade('finalize', 1)).toMatchObject({ code: 0 });
  for (const node of [1, 2]) await cluster.kill(node);
  rmSync(cluster.folderOf(2), { recursive: true });
  cpSync(pending, cluster.folderOf(2), { recursive: true });

  await cluster.restart([1, 2], 'current');

  await expectFinalized(cluster, [2]);
  expect(await cluster.ask(2, 1)).toBe('stored');
});

long.it.each([
  { program: 'own.mjs', release: 5, request: (number: number) => number },
  { program: 'own.mjs', release: 6, request: (number: number) => number },
  { program: 'own.mjs', release: 7, request: (number: number) => number },
  { program: 'own.mjs', release: 8, request: (number: number) => number },
  { program: 'own.mjs', release: 9, request: (number: number) => number },
  { program: 'replicated.mjs', release: 9, request: (number: number) => ({ command: { number } }) },
] as const)(
  'a recording of $program at cluster version $release replays',
  async ({ program, release, request }) => {
    const founders = program === 'own.mjs' ? 2 : 1;
    const cluster = await machineCluster(program, { founders, args: [...OWN.args, '--record'] });
    const nodes = [1, 2].slice(0, founders);
    for (const [place, each] of ([release, 'current'] as const).entries()) {
      await cluster.restart(nodes, each);
      for (const number of numbers(20)) await cluster.ask(1, request(20 * place + number));
      for (const node of nodes) await cluster.stop(node);

      const { text } = await run(['replay', `${cluster.folderOf(1)}-recording`, '--system', cluster.file]);

      expect(text).toMatch(/^timeline +(\d+) of \1 lines\nmatches /m);
    }
  },
);

long.it('a recording of a replicated service that no longer replays names the release for it', async () => {
  const cluster = await machineCluster('replicated.mjs', { founders: 1, args: ['--record'] });
  await cluster.restart([1], 6);
  await cluster.ask(1, { command: { number: 1 } });
  await cluster.stop(1);

  const { text } = await run(['replay', `${cluster.folderOf(1)}-recording`, '--system', cluster.file]);

  expect(text).toContain('Use the code that recorded it (version 0.5.0)');
});
