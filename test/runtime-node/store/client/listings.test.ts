/** A listing is whole or an error, and a bucket has exactly its own keys. */

import { afterAll, describe, expect, it } from 'vitest';

import { createClient, type Row } from '../../../../runtime-node/client/index.js';
import { startEmbedded } from '../../../../runtime-node/store/embedded/embedded.js';
import { freshName, startService } from '../api/services/start.js';

const LISTING_ROWS = 4_096;
const timeoutMs = 300_000;
const lifetimeMs = 300_000;

const service = await startService();
const clients = {
  'a cluster': createClient({ endpoints: [service.url], timeoutMs }),
  'an embedded node': await startEmbedded({ timeoutMs }),
};
afterAll(async () => {
  for (const client of Object.values(clients)) await client.close();
  await service.stop();
});

const namesOf = (rows: readonly Pick<Partial<Row>, 'key'>[]): readonly unknown[] =>
  rows.map(({ key }) => key);
const NAMES_ITERATE = { message: expect.stringContaining('`iterate`') as string, isOutcomeUnknown: false };

describe.each(Object.entries(clients))('a listing of %s', (_, client) => {
  const { keys } = client;

  /** All these buckets have the same text before `|`, so they share a partition. */
  async function shelfWithNeighbours(ephemeral = false) {
    const bucket = `${freshName('shelf')}|1`;
    const own = [`${bucket}/a`, `${bucket}/c`];
    const neighbours = [bucket, `${bucket}0/a`, `${bucket}/b/a`];
    await keys.setMany([...own, ...neighbours].map((key) => ({ key, value: 'x', ephemeral })));
    return { bucket, own, neighbours };
  }

  it.each([
    ['', false],
    ['/', false],
    ['', true],
  ])('has exactly the keys of its bucket (ending "%s", ephemeral %s)', async (ending, ephemeral) => {
    const { bucket, own } = await shelfWithNeighbours(ephemeral);
    const name = bucket + ending;
    const iterated: Row[] = [];

    for await (const row of keys.iterate(name, { limit: 1, ephemeral })) iterated.push(row);
    const inSession = await client.transaction(
      async (session) => {
        await session.set(`${bucket}/b/own`, 'x', { ephemeral });
        return session.getByBucket(name, { ephemeral });
      },
      { lifetimeMs },
    );

    for (const rows of [await keys.getByBucket(name, { ephemeral }), iterated, inSession])
      expect(namesOf(rows)).toEqual(own);
    expect(await keys.scan(bucket, { ephemeral })).toHaveLength(6);
  });

  it('has no key without a slash in a registered bucket', async () => {
    const { bucket, own } = await shelfWithNeighbours();
    await client.registerKeyRange(bucket);

    expect(namesOf(await keys.getByBucket(bucket))).toEqual(own);
  });

  it.each(['optimistic', 'pessimistic'] as const)(
    'in an %s session leaves the neighbours alone',
    async (locking) => {
      const { bucket, neighbours } = await shelfWithNeighbours();
      const session = await client.begin({ locking, lifetimeMs });
      await session.getByBucket(bucket);
      await session.set(`${bucket}/d`, 'x');

      for (const key of neighbours) await keys.set(key, 'y');
      await client.transaction((other) => other.getByBucket(`${bucket}/b`), { lifetimeMs, attempts: 1 });

      await expect(session.commit()).resolves.toBeUndefined();
    },
  );

  it('in a session locks and validates its bucket under both names', async () => {
    const { bucket } = await shelfWithNeighbours();
    const [reader, holder, other] = [
      await client.begin({ locking: 'optimistic', lifetimeMs }),
      await client.begin({ lifetimeMs }),
      await client.begin({ lifetimeMs, lockWaitMs: 0 }),
    ];
    await reader.getByBucket(bucket);
    await reader.set(freshName('notes/count'), '2');
    await holder.lockBucket(bucket);

    await expect(other.set(`${bucket}/new`, 'x')).rejects.toMatchObject({ code: 'alreadyLocked' });
    await holder.unlockBucket(`${bucket}/`);
    await other.set(`${bucket}/new`, 'x');
    await other.commit();

    await expect(reader.commit()).rejects.toMatchObject({ code: 'aborted' });
    await holder.rollback();
  });

  it('is whole up to its limit, and then an error that names iterate', async () => {
    const bucket = `${freshName('seats')}|1`;
    const seats = Array.from({ length: LISTING_ROWS }, (_, at) => `${bucket}/${at}`);
    await keys.setMany([...seats, `${bucket}/nested/1`].map((key) => ({ key, value: null })));
    const script = client.script('get by bucket @b');
    expect(await keys.getByBucket(bucket)).toHaveLength(LISTING_ROWS);
    expect((await script.run({ b: bucket })).entries).toHaveLength(LISTING_ROWS);

    await keys.set(`${bucket}/more`, null);

    await expect(keys.getByBucket(bucket)).rejects.toMatchObject(NAMES_ITERATE);
    await expect(client.transaction((tx) => tx.getByBucket(bucket), { lifetimeMs })).rejects.toMatchObject(
      NAMES_ITERATE,
    );
    for (const read of ['get by bucket @b', 'scan by prefix @b']) {
      for (const text of [read, `let a = ${read} return count(a)`]) {
        const failure = { ...NAMES_ITERATE, code: 'errored' };
        await expect(client.script(text).run({ b: bucket })).rejects.toMatchObject(failure);
      }
    }
    expect(await keys.scan(bucket)).toHaveLength(LISTING_ROWS + 2);
  });
});
