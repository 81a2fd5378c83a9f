/** The store's other features, on one node. Each trial has keys of its own. */

import assert from 'node:assert/strict';

import { startEmbedded } from '../../../../runtime-node/embedded/index.js';
import {
  BUCKET,
  countOf,
  fillerOf,
  keyOf,
  mapConcurrently,
  numbers,
  STORED_KEYS,
  valueOf,
} from './orders.js';
import { startNode, TIMEOUT_MS, type Node } from './processes.js';
import type { Row, Suite } from './row.js';

const INCREMENT = 'let n = get @key set @key to_int(n) + 1';

function row(name: string, size: number, run: Row<Node>['run']): Row<Node> {
  return { name, via: 'client', size, job: 'linear', run };
}

export const CALLS: Suite<Node> = {
  open: (_folder, defer) => startNode([], defer),
  rows: [
    {
      ...row('write, read and delete N keys in batches', STORED_KEYS, async ({ size, timed }) => {
        await using node = await startEmbedded();
        await timed(async () => {
          await fillerOf(node)(size);
          assert.equal(await countOf(node.keys.iterate(BUCKET)), size);
          for (let n = 0; n < size; n += 500) await node.keys.deleteMany(numbers(500, n).map(keyOf));
          assert.equal(await countOf(node.keys.iterate(BUCKET)), 0);
        });
      }),
      via: 'embedded',
    },
    row('write and read N revisions of a key', 1_000, ({ size, id, timed }, { client: { keys } }) =>
      timed(async () => {
        const written = await mapConcurrently(numbers(size), (n) => keys.set(id, valueOf(n)));
        const values = await mapConcurrently(written, ({ revision }) => keys.getText(id, { revision }));
        assert.deepEqual(values, numbers(size).map(valueOf));
      }),
    ),
    row('a session reads and writes N keys', 200, async ({ size, id, timed }, { client }) => {
      await timed(async () => {
        await using session = await client.begin({ lifetimeMs: TIMEOUT_MS });
        for (const n of numbers(size))
          if ((await session.get(`${id}/${n}`)) === undefined) await session.set(`${id}/${n}`, valueOf(n));
        await session.commit();
      });
      assert.equal(await countOf(client.keys.iterate(id)), size);
    }),
    row('a script reads and writes N keys', 250, async ({ size, id, timed }, { client }) => {
      const source = numbers(size).map((n) => `let v = get "${id}/${n}" set "${id}/${n}" ${n}`);
      await timed(() => client.script(source.join('\n')).run());
      assert.equal(await countOf(client.keys.iterate(id)), size);
    }),
    row('N scripts at once on one key', 200, async ({ size, id, timed }, { client }) => {
      await client.keys.set(id, '0');
      const script = client.script(INCREMENT);
      await timed(() => Promise.all(numbers(size).map(() => script.run({ key: id }))));
      assert.equal(await client.keys.getText(id), `${size}`);
    }),
    row('N open sessions commit at once', 200, async ({ size, id, timed }, { client }) => {
      await timed(async () => {
        const sessions = await mapConcurrently(numbers(size), async (n) => {
          const session = await client.begin({ lifetimeMs: TIMEOUT_MS });
          await session.set(`${id}/${n}`, valueOf(n));
          return session;
        });
        await Promise.all(sessions.map((session) => session.commit()));
      });
      assert.equal(await countOf(client.keys.iterate(id)), size);
    }),
    row('N waiters take a lock in turn', 100, async ({ size, id, timed }, { client }) => {
      const take = async (): Promise<number> => {
        await using lock = await client.locks.acquireOrThrow(id, {
          expiresMs: TIMEOUT_MS,
          waitMs: TIMEOUT_MS,
        });
        return lock.fencingToken;
      };
      assert.equal(new Set(await timed(() => Promise.all(numbers(size).map(take)))).size, size);
    }),
    row('N values of a sequence, with idempotency keys', 1_000, async ({ size, id, timed }, { client }) => {
      await client.sequences.create(id);
      const next = (n: number): Promise<number> => client.sequences.next(id, { idempotencyKey: keyOf(n) });
      assert.equal(new Set(await timed(() => mapConcurrently(numbers(size), next))).size, size);
    }),
    row('N watches get one change each', 100, ({ size, id, timed }, { client: { keys } }) =>
      timed(async () => {
        const watches = await mapConcurrently(numbers(size), async (n) => {
          const watch = keys.watch({ key: `${id}/${n}` });
          await watch.opened;
          return watch;
        });
        await mapConcurrently([...watches.entries()], async ([n, watch]) => {
          await keys.set(`${id}/${n}`, valueOf(n));
          assert.equal((await watch.next()).value?.key, `${id}/${n}`);
        });
        await Promise.all(watches.map((watch) => watch.close()));
      }),
    ),
  ],
};
