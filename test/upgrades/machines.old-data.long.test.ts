/** The folders and backups that each release has written for a replicated service or an own machine. All nodes are killed under load. */

import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { long } from '../support/tiers.js';
import { bookingsCluster, type Bookings, type Order } from './machine-bookings.js';
import { machineCluster, type MachineCluster } from './machine-cluster.js';
import { run } from './program.js';

type ReplicatedRelease = 6 | 7 | 8 | 9;

const ALL = [1, 2, 3];
const FIRST_WITH_EFFECTS = 7;
/** A request of an own machine that a restart has cut off is given up soon. */
const OWN = { founders: 2, args: ['--set', 'requestTimeoutMs=2000'] };

async function begin(release: ReplicatedRelease) {
  const bookings = await bookingsCluster(3);
  if (release >= FIRST_WITH_EFFECTS) bookings.turn('effects', true);
  await bookings.cluster.restart(ALL, release);
  const endLoad = bookings.beginLoad();
  await bookings.awaitOrders(10);
  return { bookings, cluster: bookings.cluster, endLoad };
}

async function leaderOf(cluster: MachineCluster, nodes: readonly number[]): Promise<number> {
  let leader: number | undefined;
  const leads = async (node: number) =>
    /^wavetank_replicated_leads 1/m.test((await cluster.call(node, '/metrics')).text);
  await expect
    .poll(async () => (leader = nodes[(await Promise.all(nodes.map(leads))).indexOf(true)]))
    .toBeDefined();
  return leader as number;
}

function logHas(cluster: MachineCluster, node: number, { number }: Order): boolean {
  const folder = join(cluster.folderOf(node), 'wal');
  return readdirSync(folder).some((name) => readFileSync(join(folder, name)).includes(`order-${number}-key`));
}

/** Kills both nodes while the leader has an order in its log that the other has never seen. */
async function killWithTail(bookings: Bookings, nodes: readonly number[]) {
  const { cluster } = bookings;
  for (;;) {
    const leader = await leaderOf(cluster, nodes);
    const follower = nodes.find((node) => node !== leader) as number;
    // The log does not have the text of a header.
    const tail = Object.assign(bookings.newOrder(), { hasHeader: false });
    cluster.pause(follower);
    expect(await bookings.send(tail, leader)).toBe(false);
    if (logHas(cluster, leader, tail)) {
      for (const node of nodes) await cluster.kill(node);
      return { leader, follower, tail };
    }
    // The node had lost the lead before the order arrived.
    cluster.resume(follower);
  }
}

async function finalize(cluster: MachineCluster): Promise<void> {
  await expect.poll(async () => (await cluster.upgrade('finalize', 1)).text).toContain('has version 10');
}

/** The service has all orders, and goes on through the finalization and another crash. Only then do its timers and calls end. */
async function expectToGoOn(bookings: Bookings, nodes: readonly number[]): Promise<void> {
  const { cluster } = bookings;
  bookings.newOrder();
  await bookings.expectOrders(nodes);
  await finalize(cluster);
  for (const node of nodes) await cluster.kill(node);
  bookings.turn('effects', true);
  await cluster.restart(nodes, 'current');
  bookings.newOrder();
  await bookings.expectOrders(nodes);
  await bookings.expectAgenda(nodes);
  expect(await cluster.ask(1, { read: 'migrations' })).toEqual({ type: 'Done', value: 1 });
  expect(cluster.logs()).not.toMatch(/state-differs|a turn failed/);
}

async function opensWithTail({ release, fate }: { release: ReplicatedRelease; fate: 'kept' | 'dropped' }) {
  const { bookings, cluster, endLoad } = await begin(release);
  bookings.turn('second', true);
  await cluster.restart(ALL, release);
  await expect.poll(() => cluster.ask(1, { read: 'migrations' })).toMatchObject({ value: 1 });
  await bookings.awaitOrders(5);
  await cluster.kill(3);
  await bookings.awaitOrders(10);
  const { leader, follower, tail } = await killWithTail(bookings, [1, 2]);
  await endLoad();

  // The node that is behind cannot lead, so the other one decides about the tail.
  await cluster.restart([3, fate === 'kept' ? leader : follower], 'current');
  const { value: cents } = (await cluster.ask(3, { read: 'cents' })) as { value: object };
  await cluster.restart([fate === 'kept' ? follower : leader], 'current');

  expect(`Order ${tail.number}` in cents).toBe(fate === 'kept');
  await expectToGoOn(bookings, ALL);
}

const WITH_TAIL =
  'a replicated service of cluster version $release opens with a node behind, and a tail that is $fate';

test.each([
  { release: 6, fate: 'kept' },
  { release: 7, fate: 'dropped' },
] as const)(WITH_TAIL, opensWithTail);

long.it.each([
  { release: 6, fate: 'dropped' },
  { release: 7, fate: 'kept' },
  { release: 8, fate: 'kept' },
  { release: 8, fate: 'dropped' },
  { release: 9, fate: 'kept' },
  { release: 9, fate: 'dropped' },
] as const)(WITH_TAIL, opensWithTail);

long.it.each([6, 7, 8, 9] as const)(
  'a replicated service of cluster version %i ends the migration in which it was killed',
  async (release) => {
    const { bookings, cluster, endLoad } = await begin(release);
    bookings.turn('second', true);
    bookings.turn('halts', true);
    for (const node of ALL) await cluster.kill(node);
    for (const node of ALL) cluster.start(node);
    await expect.poll(() => bookings.hasHalted()).toBe(true);
    for (const node of ALL) await cluster.kill(node);
    await endLoad();
    bookings.turn('halts', false);

    await cluster.restart(ALL, 'current');

    await expectToGoOn(bookings, ALL);
  },
);

long.it.each([7, 8, 9] as const)(
  'a backup of a replicated service of cluster version %i is restored',
  async (release) => {
    const [store, target] = [await temporaryFolder(), join(await temporaryFolder(), 'new')];
    const old = await bookingsCluster(1, ['--backup-store', store]);
    old.turn('effects', true);
    await old.cluster.restart([1], release);
    const endLoad = old.beginLoad();
    await old.awaitOrders(5);
    old.turn('second', true);
    await old.cluster.restart([1], release);
    await expect.poll(() => old.cluster.ask(1, { read: 'migrations' })).toMatchObject({ value: 1 });
    await old.awaitOrders(5);
    await endLoad();
    expect(await old.cluster.call(1, '/v1/backups/full', {})).toMatchObject({ status: 200 });
    await old.cluster.kill(1);

    const restore = [
      'restore',
      '--backup-store',
      store,
      '--to',
      target,
      '--nodes',
      '1',
      '--cluster',
      'again',
    ];
    expect(await run(restore)).toMatchObject({ code: 0 });
    const again = await bookingsCluster(1, ['--cluster', 'again']);
    cpSync(join(target, 'node-1'), again.cluster.folderOf(1), { recursive: true });
    again.orders.push(...old.orders);
    for (const name of ['effects', 'second'] as const) again.turn(name, true);
    await again.cluster.restart([1], 'current');

    await expectToGoOn(again, [1]);
  },
);

long.it.each([2, 3, 4, 5, 6, 7, 8, 9] as const)(
  'an own machine of cluster version %i opens with its long lists',
  async (release) => {
    const nodes = [1, 2];
    const cluster = await machineCluster(release === 2 ? 'durable-actor.mjs' : 'own.mjs', OWN);
    await cluster.restart(nodes, release);
    const stored: number[] = [];
    let next = 0;
    const stop = new AbortController();
    const load = [...nodes, ...nodes].map(async (node) => {
      while (!stop.signal.aborted) {
        const number = next++;
        if ((await cluster.call(node, '/v1/ask', number)).status === 200) stored.push(number);
      }
    });
    try {
      await expect.poll(() => stored.length).toBeGreaterThan(200);
      for (const node of nodes) await cluster.kill(node);
    } finally {
      stop.abort();
      await Promise.all(load);
    }
    const listsOfNodes = () =>
      Promise.all(nodes.map((node) => cluster.ask(node, 'list') as Promise<number[]>));

    await cluster.restart(nodes, 'current');

    const opened = await listsOfNodes();
    for (const list of opened) expect(stored.filter((number) => !list.includes(number))).toEqual([]);
    await cluster.ask(1, -1);
    await finalize(cluster);
    for (const number of [-2, -3]) {
      await cluster.ask(2, number);
      for (const node of nodes) await cluster.kill(node);
      await cluster.restart(nodes, 'current');
    }
    expect(await listsOfNodes()).toEqual(opened.map((list) => [...list, -1, -2, -3]));
  },
);

long.it('the nodes of an own machine that 0.5.0 has cut off from those of 0.4.0 talk again', async () => {
  const cluster = await machineCluster('own.mjs', OWN);
  await cluster.restart([1], 5);
  await cluster.stop(1);
  await cluster.restart([2], 6);
  await cluster.stop(2);

  await cluster.restart([1, 2], 'current');

  expect(await cluster.ask(1, 7)).toBe('stored');
});

test('a wrapped machine of 0.4.0 finds whole lists, also those that 0.5.0 has stored by entry', async () => {
  const [plain, wrapped] = [await machineCluster('own.mjs', OWN), await machineCluster('wrapped.mjs', OWN)];
  const numbers = Array.from({ length: 21 }, (_, i) => i);
  await plain.restart([1, 2], 6);
  for (const number of numbers.slice(0, -1)) await plain.ask(1, number);
  for (const node of [1, 2]) await plain.stop(node);
  for (const node of [1, 2]) cpSync(plain.folderOf(node), wrapped.folderOf(node), { recursive: true });

  await wrapped.restart([1, 2], 'current');
  await wrapped.ask(1, numbers.at(-1));
  await wrapped.restart([1, 2], 'current');

  for (const node of [1, 2]) expect(await wrapped.ask(node, 'list')).toEqual(numbers);
});
