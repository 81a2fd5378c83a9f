/** Watches, over each interface. */

import { describe, expect, it } from 'vitest';

import { compareTimestamps, wallMs, ZERO_TIMESTAMP, type Timestamp } from '../../../../core/index.js';
import { partitionOfKey } from '../../../../core/keys/partition-of-key.js';
import type { KeyChange } from '../../../../core/watches/change.js';
import { isTerminal, type WatchRequest } from '../../../../core/watches/frames.js';
import { until } from '../api/services/start.js';
import { PROTOCOLS, watchedNode } from './protocols.js';
import { long } from '../../../support/tiers.js';

const ALL = { scope: { prefix: '' } };
const BUCKET = { scope: { keySpace: 'a' } };
const PARTITION = partitionOfKey('a/1', 4);
/** Keys that are spread over all four partitions. */
const SPREAD = Array.from({ length: 24 }, (_, i) => `p${i}/k`).sort();

const keysOf = (changes: readonly KeyChange[]): string[] => changes.map(({ key }) => key);
const time = (wall: number): Timestamp => ({ ...ZERO_TIMESTAMP, wall: wallMs(wall) });
const ACQUIRE = {
  type: 'Acquire',
  holder: 'feed',
  partitions: [1, 2],
  timestamp: time(50),
  leaseMs: 60_000,
} as const;

describe.each(PROTOCOLS)('a watch over %s', (protocol) => {
  it('brings large values whole and in order, between small ones', async () => {
    const { client, open } = await watchedNode(protocol);
    const watch = await open(BUCKET);
    const sizes = [3, 49_152, 1, 300_001, 49_153, 0, 98_304];
    const values = sizes.map((size) => Uint8Array.from({ length: size }, (_, at) => (at * 7 + size) % 251));

    for (const value of values) await client.keys.set('a/\0"', value);

    const changes = await watch.changes(values.length);
    expect(
      changes.map(({ value }, i) => Buffer.compare(value as Uint8Array, values[i] as Uint8Array)),
    ).toEqual(sizes.map(() => 0));
  });

  it("has no expiries in Kahuna's protocol", async () => {
    const { client, open } = await watchedNode(protocol);
    const watch = await open(BUCKET);

    await client.keys.set('a/1', 'A', { expiresMs: 1 });
    await expect.poll(() => client.keys.exists('a/1')).toBe(false);
    await client.keys.set('a/2', 'B');

    expect((await watch.changes(2)).map(({ kind, key }) => `${kind} ${key}`)).toEqual(['set a/1', 'set a/2']);
  });

  it('sees set, extend and delete directly after it has opened; with keys only, without values', async () => {
    const { client, open } = await watchedNode(protocol);
    const bare = await open({ scope: { key: 'a/1' }, keysOnly: true });
    const watch = await open({ scope: { key: 'a/1' } });

    const { lastModified } = await client.keys.set('a/1', 'A');
    await client.keys.set('a/1', 'refused', { ifRevision: 9 });
    await client.keys.set('a/10', 'another key');
    await client.keys.extend('a/1', 60_000);
    await client.keys.set('a/1', '');
    await client.keys.delete('a/1');

    const changes = await watch.changes(4);
    expect(watch.first).toMatchObject({ type: 'Opened', cursors: [{ partition: PARTITION }] });
    expect(
      changes.map(({ kind, value, revision, expires }) => [kind, value, revision, expires.wall > 0]),
    ).toEqual([
      ['set', Uint8Array.of(65), 0, false],
      ['extended', null, 0, true],
      ['set', Uint8Array.of(), 1, false],
      ['deleted', null, 2, false],
    ]);
    expect(changes[0]).toMatchObject({
      commitTimestamp: lastModified,
      transactionId: ZERO_TIMESTAMP,
      partition: PARTITION,
    });
    const times = changes.map(({ commitTimestamp }) => commitTimestamp);
    expect(times.map((at, i) => Math.sign(compareTimestamps(at, times[i - 1] ?? ZERO_TIMESTAMP)))).toEqual([
      1, 1, 1, 1,
    ]);
    expect(await bare.changes(4)).toEqual(changes.map((change) => ({ ...change, value: null })));
  });

  it('covers a prefix in all partitions, or in those asked for', async () => {
    const { client, open } = await watchedNode(protocol);
    const watch = await open({ scope: { prefix: 'p' } });
    const some = await open({ scope: { prefix: 'p' }, partitions: [2] });

    for (const key of ['o', 'q', ...SPREAD]) await client.keys.set(key, 'v');

    const changes = await watch.changes(SPREAD.length);
    expect(keysOf(changes).sort()).toEqual(SPREAD);
    expect(new Set(changes.map(({ partition }) => partition)).size).toBe(4);
    const second = changes.filter(({ partition }) => partition === 2);
    expect(await some.changes(second.length)).toEqual(second);
    expect((await open({ scope: { prefix: 'a|x' } })).first).toMatchObject({
      cursors: [{ partition: PARTITION }],
    });
  });

  it('leaves deeper keys and the end out of a range', async () => {
    const { client, open } = await watchedNode(protocol);
    const watch = await open({ scope: { keySpace: 'g|a/', start: 'g|a/2', end: 'g|a/5' } });

    for (const key of ['1', '2', '3/deeper', '5', '4']) await client.keys.set(`g|a/${key}`, 'v');

    expect(keysOf(await watch.changes(2))).toEqual(['g|a/2', 'g|a/4']);
  });

  it('is refused for ephemeral keys, bad requests and beyond the limit, until a client is gone', async () => {
    const { open, metric } = await watchedNode(protocol, { watchMaxPerNode: 1 });
    const only = await open(ALL);
    const refusals: readonly [WatchRequest, number][] = [
      [{ ...ALL, ephemeral: true }, 109],
      [{ ...ALL, capacity: 65_537 }, 100],
      [{ ...ALL, partitions: [1, 5] }, 100],
      [{ ...ALL, resumeFrom: time(-1) }, 100],
      [{ ...BUCKET, partitions: [(PARTITION % 4) + 1] }, 100],
      [{ scope: { key: '' } }, 100],
      [{ scope: { prefix: '__kahuna:' } }, 100],
      [{ scope: { keySpace: 'a', start: 'a/2', end: 'a/1' } }, 100],
      [ALL, 111],
    ];

    for (const [request, code] of refusals)
      expect((await open(request)).first).toMatchObject({ type: 'Refused', code });
    only.close();

    await until(
      () => metric('wavetank_watches'),
      (count) => count === 0,
    );
    expect((await open(ALL)).first?.type).toBe('Opened');
  });

  it('sees nothing of an expiry, a rollback or an ephemeral key, and outlives its neighbour', async () => {
    const { client, open } = await watchedNode(protocol);
    const watch = await open(BUCKET);
    (await open(BUCKET)).close();

    await client.keys.set('a/brief', 'v', { expiresMs: 1 });
    await until(
      () => client.keys.exists('a/brief'),
      (exists) => !exists,
    );
    const session = await client.begin();
    await session.set('a/undone', 'v');
    await session.rollback();
    await client.keys.set('a/memory', 'v', { ephemeral: true });
    await client.keys.set('a/last', 'v');

    expect(keysOf(await watch.changes(2))).toEqual(['a/brief', 'a/last']);
  });

  it('sees all of a transaction with one timestamp, and its end in each partition', async () => {
    const { client, open } = await watchedNode(protocol);
    const watch = await open(ALL);

    const session = await client.begin();
    for (const key of SPREAD) await session.set(key, 'v');
    await session.commit();

    let ends = 0;
    const frames = await watch.until(({ type }) => type === 'TransactionEnd' && (ends += 1) === 4);
    const changes = frames.filter((frame) => frame.type === 'Change');
    expect(keysOf(changes).sort()).toEqual(SPREAD);
    const commitTimestamp = (await client.keys.get('p0/k'))?.lastModified;
    for (const change of changes)
      expect(change).toMatchObject({ commitTimestamp, transactionId: session.id });
  });

  long.it(
    'lags when its reader is slow, and then gives no more; another one gets every large value',
    async () => {
      const { client, open } = await watchedNode(protocol);
      const slow = await open({ ...BUCKET, capacity: 2 });
      const fast = await open(BUCKET);
      // More data than sockets and streams can buffer.
      const [count, bytes] = [64, 256 << 10];

      for (let i = 0; i < count; i += 1) {
        await client.keys.set('a/1', new Uint8Array(bytes));
        expect((await fast.changes(1)).map(({ revision, value }) => [revision, value?.length])).toEqual([
          [i, bytes],
        ]);
      }

      const frames = await slow.until((frame) => frame.type === 'Change' && frame.revision === count - 1);
      expect(frames.at(-1)?.type).toBe('Lagged');
      expect(frames.filter(isTerminal)).toMatchObject([{ lagReason: 1 }]);
    },
  );

  it('has progress on an idle partition with watchIdleTicks', async () => {
    const { open } = await watchedNode(protocol, { watchIdleTicks: 1 });
    const watch = await open(BUCKET);
    const now = Date.now();

    const frames = await watch.until(
      (frame) => frame.type === 'Progress' && frame.cursor.timestamp.wall > now,
    );

    expect(new Set(frames.map(({ type }) => type))).toEqual(new Set(['Progress']));
  });

  it('resumes from a watermark with exactly what was missed, and continues', async () => {
    const { client, open } = await watchedNode(protocol);
    const first = await open(BUCKET);
    await client.keys.set('a/seen', 'v');
    await first.changes(1);
    const progress = await first.until(({ type }) => type === 'Progress');
    first.close();
    await client.keys.set('a/missed', 'v');
    await client.keys.delete('a/seen');

    const cursors = progress.flatMap((frame) =>
      frame.type === 'Progress' ? [{ ...frame.cursor, index: 0 }] : [],
    );
    const second = await open({ ...BUCKET, cursors });
    await client.keys.set('a/live', 'v');

    expect((await second.changes(3)).map(({ kind, key }) => `${kind} ${key}`)).toEqual([
      'set a/missed',
      'deleted a/seen',
      'set a/live',
    ]);
  });

  it('resumes beyond the history only while that is held, and only within the limit for holds', async () => {
    const { client, open, holds } = await watchedNode(protocol, {
      watchHistoryBytes: 0,
      watchHeldHistoryBytes: 1_000,
    });
    const put = async (): Promise<Timestamp> => (await client.keys.set('a/1', 'v')).lastModified;
    const resumed = async (resumeFrom: Timestamp): Promise<unknown> =>
      (await (await open({ ...BUCKET, resumeFrom })).until(() => true))[0];
    const unavailable = { type: 'HistoryUnavailable', partition: PARTITION };
    const [early, timestamp] = [await put(), await put()];
    const held = await holds({ ...ACQUIRE, partitions: [PARTITION], timestamp });

    await put();
    expect(await resumed(early)).toEqual(unavailable);
    expect(await resumed(timestamp)).toMatchObject({ revision: 2 });

    const late = await put();
    for (let i = 0; i < 3; i += 1) await put();
    expect(await resumed(timestamp)).toEqual(unavailable);
    expect(await resumed(late)).toMatchObject({ revision: 4 });

    await holds({ type: 'Release', ids: held.holds.map(({ id }) => id) });
    await put();
    expect(await resumed(late)).toEqual(unavailable);
  });
});

it('a replayed transaction that is larger than the capacity does not block new changes', async () => {
  // In this process no socket takes frames before the reader does.
  const { client, open } = await watchedNode('embedded');
  const { lastModified: resumeFrom } = await client.keys.set('a/before', 'v');
  const keys = Array.from({ length: 8 }, (_, i) => `a/${i}`);
  const session = await client.begin();
  for (const key of keys) await session.set(key, new Uint8Array(100 << 10));
  await session.commit();
  const [watch, slow] = [
    await open({ ...BUCKET, capacity: 2, resumeFrom }),
    await open({ ...BUCKET, capacity: 1, resumeFrom }),
  ];

  for (const key of ['a/x', 'a/y']) await client.keys.set(key, 'v');

  expect(keysOf(await watch.changes(10))).toEqual([...keys, 'a/x', 'a/y']);
  expect((await slow.until(isTerminal)).at(-1)).toMatchObject({ type: 'Lagged', lagReason: 1 });
});

describe.each(PROTOCOLS)('a history hold over %s', (protocol) => {
  it('is acquired once, moves only forward, and is gone after its release or its lease', async () => {
    const { holds } = await watchedNode(protocol);
    const acquired = await holds(ACQUIRE);
    const ids = acquired.holds.map(({ id }) => id);
    const renew = { type: 'Renew', ids, leaseMs: 60_000 } as const;
    const movedTo = async (wall: number): Promise<unknown> =>
      (await holds({ ...renew, timestamp: time(wall) })).holds[0]?.timestamp.wall;

    expect(acquired).toMatchObject({
      code: 0,
      holds: [1, 2].map((partition) => ({ holder: 'feed', partition, timestamp: time(50) })),
    });
    expect((await holds(ACQUIRE)).holds.map(({ id }) => id)).toEqual(ids);
    expect([await movedTo(70), await movedTo(60), await movedTo(0)]).toEqual([70, undefined, 70]);
    expect((await holds({ ...renew, timestamp: time(60) })).code).toBe(100);
    expect((await holds(ACQUIRE)).code).toBe(100);
    expect((await holds({ ...ACQUIRE, timestamp: time(80) })).holds).toMatchObject(
      ids.map((id) => ({ id, timestamp: time(80) })),
    );
    expect(await holds({ type: 'List', holder: 'feed' })).toMatchObject({
      code: 3,
      holds: ids.map((id) => ({ id })),
    });
    expect(await holds({ type: 'List', holder: 'other' })).toEqual({ code: 3, holds: [] });
    expect((await holds({ type: 'Release', ids: ids.slice(1) })).code).toBe(4);
    expect(await holds({ type: 'Release', ids })).toMatchObject({ code: 4, holds: [{ id: ids[0] }] });

    const next = (await holds(ACQUIRE)).holds.map(({ id }) => id);
    expect((await holds({ type: 'Release', ids })).code).toBe(103);
    expect((await holds({ ...renew, ids: next, timestamp: time(0), leaseMs: 1 })).code).toBe(0);
    await until(
      () => holds({ type: 'List', holder: '' }),
      (listed) => listed.holds.length === 0,
    );
    expect((await holds({ ...renew, ids: next, timestamp: time(0) })).code).toBe(103);
  });

  it('is refused beyond the limits and for bad requests, and its key is closed to clients', async () => {
    const { holds, client } = await watchedNode(protocol, {
      historyHoldMaxPerHolder: 2,
      historyHoldMaxTotal: 3,
    });
    const codes: number[] = [];

    const limits = [{}, { partitions: [3] }, { holder: 'b' }, { holder: 'b', partitions: [1] }];
    const bad = [
      { holder: '' },
      { partitions: [] },
      { partitions: [0] },
      { leaseMs: 0 },
      { leaseMs: 86_400_001 },
      { timestamp: time(0) },
    ];
    for (const change of [...limits, ...bad]) codes.push((await holds({ ...ACQUIRE, ...change })).code);

    expect(codes).toEqual([0, 110, 110, 0, ...bad.map(() => 100)]);
    await expect(client.keys.set('__kahuna:history-hold:0', 'v')).rejects.toThrow('reserved');
  });
});
