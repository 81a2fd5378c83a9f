/** A replicated service that a release has used until it was killed: with a migration, a replaced member, checkpoints and backups. */

import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { restoreOwnRecords } from '../../../core/replicated/records.js';
import { nodeOf } from '../../../core/replicated/roster.js';
import { segmentFile } from '../../../runtime-node/adapter/storage/log-folder.js';
import { REPLICATED_LAYOUT } from '../../../runtime-node/store/replicated/folders.js';
import { temporaryFolder } from '../../runtime-node/adapter/support/temporary-folder.js';
import { bookingsCluster, type Bookings, type Order } from '../machine-bookings.js';
import { run } from '../program.js';
import { ALL_RELEASES, releaseProgram, type ReleaseNumber } from '../release.js';
import { hasRetiredLogFile, recordsOf } from './traces-of-use.js';
import { MEMBERS, operate } from './used-store.js';

const FIRST_REPLICATED = 6;
/** Backups of a replicated service came with its effects. */
const FIRST_WITH_EFFECTS = 7;
const NOTE = 'x'.repeat(100_000);

async function use(release: ReleaseNumber, store: string | undefined) {
  const bookings = await bookingsCluster(3, store === undefined ? [] : ['--backup-store', store]);
  const { cluster } = bookings;
  if (release >= FIRST_WITH_EFFECTS) bookings.turn('effects', true);
  async function order(count: number): Promise<void> {
    for (const one of Array.from({ length: count }, () => bookings.newOrder()))
      await expect.poll(() => bookings.send(one, 1)).toBe(true);
  }
  async function backUp(kind: string): Promise<void> {
    if (store !== undefined)
      await expect.poll(() => cluster.call(1, `/v1/backups/${kind}`, {})).toMatchObject({ status: 200 });
  }
  await cluster.restart([1, 2, 3], release);
  await order(5);
  await backUp('full');

  await cluster.kill(3);
  await cluster.restart([4], release);
  const replace = ['members', 'replace', '3', '--with', '4', '--address', cluster.peerAddress(4)];
  await order(1);
  await operate(cluster, releaseProgram(release), ...replace);
  bookings.turn('second', true);
  await cluster.restart(MEMBERS, release);
  await expect.poll(() => cluster.ask(1, { read: 'migrations' })).toMatchObject({ value: 1 });
  const isYoung = (node: number): boolean => existsSync(segmentFile(cluster.folderOf(node), 1));
  for (let round = 0; MEMBERS.some(isYoung); round += 1) {
    await cluster.ask(1, { command: { type: 'Note', text: `${round}${NOTE}` }, version: 2 });
    if (round % 50 === 0) await order(1);
  }
  await backUp('incremental');
  const backedUp = structuredClone(bookings.orders);

  const endLoad = bookings.beginLoad();
  await bookings.awaitOrders(10);
  await Promise.all(MEMBERS.map((node) => cluster.kill(node)));
  await endLoad();
  return { bookings, backedUp };
}

/** Each order is booked once, and its timers and its call end once. */
async function expectWhole(bookings: Bookings, nodes: readonly number[]): Promise<void> {
  const { cluster } = bookings;
  await cluster.restart(nodes, 'current');
  await bookings.expectOrders(nodes);
  await expect.poll(() => cluster.upgrade('finalize', 1)).toMatchObject({ code: 0 });
  for (const node of nodes) await cluster.kill(node);
  bookings.turn('effects', true);
  await cluster.restart(nodes, 'current');
  bookings.newOrder();
  await bookings.expectOrders(nodes);
  await bookings.expectAgenda(nodes);
  expect(await cluster.ask(1, { read: 'migrations' })).toEqual({ type: 'Done', value: 1 });
  expect(cluster.logs()).not.toMatch(/state-differs|a turn failed/);
  for (const node of nodes) await cluster.kill(node);
}

async function restore(store: string, orders: readonly Order[]): Promise<Bookings> {
  const target = join(await temporaryFolder(), 'new');
  const flags = ['--backup-store', store, '--to', target, '--nodes', '1', '--cluster', 'again'];
  expect(await run(['restore', ...flags])).toMatchObject({ code: 0 });
  const again = await bookingsCluster(1, ['--cluster', 'again']);
  cpSync(join(target, 'node-1'), again.cluster.folderOf(1), { recursive: true });
  again.orders.push(...orders);
  for (const name of ['effects', 'second'] as const) again.turn(name, true);
  return again;
}

test.each(ALL_RELEASES.filter((release) => release >= FIRST_REPLICATED))(
  'a used replicated service of version %i opens, and its backup is restored',
  async (release) => {
    const store = release >= FIRST_WITH_EFFECTS ? await temporaryFolder() : undefined;
    const { bookings, backedUp } = await use(release, store);
    for (const node of MEMBERS) {
      const folder = bookings.cluster.folderOf(node);
      const { snapshot } = restoreOwnRecords(await recordsOf(folder, REPLICATED_LAYOUT)).image;
      expect(await hasRetiredLogFile(folder)).toBe(true);
      expect(snapshot?.config.voters.map(nodeOf).toSorted((a, b) => a - b)).toEqual(MEMBERS);
    }

    await expectWhole(bookings, MEMBERS);
    if (store !== undefined) await expectWhole(await restore(store, backedUp), [1]);
  },
);
