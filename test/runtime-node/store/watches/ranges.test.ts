import { describe, expect, it } from 'vitest';

import { partitionOfKey } from '../../../../core/keys/partition-of-key.js';
import type { WatchCursor } from '../../../../core/watches/cursor.js';
import { isTerminal, type WatchFrame } from '../../../../core/watches/frames.js';
import type { WatchSettings } from '../../../../runtime-node/service/http/watch-limits.js';
import { until } from '../api/services/start.js';
import { watchedNode, type Watched } from './protocols.js';
import { take } from './take.js';

const HOME = partitionOfKey('users/a', 4);
const USERS = { scope: { keySpace: 'users' } };

/** `users` is registered, with the keys a, n and z. */
async function rangedNode(protocol: 'REST' | 'gRPC', settings: Partial<WatchSettings> = {}) {
  const node = await watchedNode(protocol, settings, {
    rangeSplitMinRangeSize: 1,
    rangeSplitSettleWindowMs: 0,
  });
  await node.client.registerKeyRange('users');
  await write(node, 'anz');
  return node;
}

async function write({ client }: Watched, letters: string): Promise<void> {
  for (const letter of letters) await client.keys.set(`users/${letter}`, 'v');
}

const split = ({ client }: Watched, at: string) => client.splitRange('users', `users/${at}`);
const merge = ({ client }: Watched) =>
  until(
    () => client.mergeRanges(),
    ({ merges }) => merges === 1,
  );

function watermarksIn(frames: readonly WatchFrame[]): WatchCursor[] {
  const cursors = frames.flatMap((frame) =>
    frame.type === 'Progress' ? [{ ...frame.cursor, index: 0 }] : [],
  );
  return [...new Map(cursors.map((cursor) => [cursor.partition, cursor])).values()];
}

describe.each(['REST', 'gRPC'] as const)('over %s', (protocol) => {
  it('a split ends the watches of the keys that move, and they resume by watermarks', async () => {
    const node = await rangedNode(protocol);
    const [all, lower] = [await node.open(USERS), await node.open({ scope: { prefix: 'users/a' } })];

    await split(node, 'm');
    await write(node, 'za');
    const frames = await all.until(isTerminal);
    const lagged = frames.at(-1) as Extract<WatchFrame, { type: 'Lagged' }>;

    expect(lagged).toMatchObject({ type: 'Lagged', lagReason: 4 });
    expect(frames.filter(({ type }) => type === 'Change')).toEqual([]);
    expect(await lower.changes(1)).toMatchObject([{ key: 'users/a', revision: 1 }]);
    await split(node, 't');
    await write(node, 'z');
    for (const from of [{ cursors: watermarksIn(frames) }, { resumeFrom: lagged.watermark }]) {
      const resumed = await node.open({ ...USERS, ...from });
      const changes = await resumed.changes(3);

      expect(resumed.first).toMatchObject({ cursors: [HOME, 5, 6].map((partition) => ({ partition })) });
      expect(changes.filter(({ key }) => key === 'users/z')).toMatchObject([
        { revision: 1, partition: 5 },
        { revision: 2, partition: 6 },
      ]);
    }
  });
});

it('a registration ends the watches of its key space only', async () => {
  const node = await rangedNode('REST');
  const [users, orders] = [await node.open(USERS), await node.open({ scope: { prefix: 'ord' } })];

  await node.client.registerKeyRange('orders');
  await write(node, 'a');

  expect((await orders.until(isTerminal)).at(-1)).toMatchObject({ lagReason: 4 });
  expect(await users.changes(1)).toMatchObject([{ key: 'users/a' }]);
});

it('our client follows a key through splits and merges, at once or later', async () => {
  const node = await rangedNode('REST');
  const { keys } = node.client;
  const [live, strict] = [keys.watch({ key: 'users/z' }), keys.watch('users/', { resume: false })];
  await Promise.all([live.opened, strict.opened]);
  const from = live.cursors;
  const received = take(live, 5);

  await write(node, 'z');
  for (const move of [() => split(node, 'm'), () => merge(node), () => split(node, 't'), () => merge(node)]) {
    await move();
    await write(node, 'z');
  }

  const expected = [HOME, 5, HOME, 6, HOME].map((partition, i) => ({ partition, revision: i + 1 }));
  expect(await received).toMatchObject(expected);
  expect(await take(keys.watch({ key: 'users/z' }, { from }), 5)).toMatchObject(expected);
  await expect(take(strict, 2)).rejects.toMatchObject({ code: 'lagged' });
});

it('a resume that would miss the changes of a new partition says so', async () => {
  const node = await rangedNode('REST');
  const before = watermarksIn(await (await node.open(USERS)).until(({ type }) => type === 'Progress'));
  await write(node, 'z');
  await split(node, 'm');
  await write(node, 'z');
  const after = watermarksIn(await (await node.open(USERS)).until(({ type }) => type === 'Progress'));

  const withoutTarget = await node.open({ ...USERS, cursors: after });
  const onlySource = await node.open({ ...USERS, cursors: before, partitions: [HOME] });

  expect(await withoutTarget.until(isTerminal)).toEqual([{ type: 'HistoryUnavailable', partition: 5 }]);
  expect((await onlySource.until(isTerminal)).filter(({ type }) => type !== 'Progress')).toMatchObject([
    { key: 'users/z', revision: 1 },
    { type: 'Lagged', lagReason: 4 },
  ]);
});

it('a hold covers the partitions to which its keys move', async () => {
  const node = await rangedNode('REST', { watchHistoryBytes: 0 });
  const { keys, historyHolds } = node.client;
  const resume = (from: readonly WatchCursor[], count: number) =>
    take(keys.watch({ key: 'users/z' }, { from }), count);
  const hold = async () => {
    await using watch = keys.watch({ key: 'users/z' });
    await watch.opened;
    const [{ partition, timestamp }] = watch.cursors as [WatchCursor];
    const holds = await historyHolds.acquire('me', [partition], timestamp, { leaseMs: 60_000 });
    return { from: watch.cursors, release: () => historyHolds.release(holds.map(({ id }) => id)) };
  };

  const onHashed = await hold();
  await split(node, 'm');
  await write(node, 'z');
  expect(await resume(onHashed.from, 1)).toMatchObject([{ partition: 5 }]);

  const onSplit = await hold();
  await onHashed.release();
  await split(node, 't');
  await write(node, 'z');
  expect(await resume(onSplit.from, 1)).toMatchObject([{ partition: 6 }]);

  await onSplit.release();
  await write(node, 'z');
  await expect(resume(onSplit.from, 1)).rejects.toMatchObject({ code: 'historyUnavailable' });
});
