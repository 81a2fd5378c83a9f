/** Data that exceeds one answer or one request, sent through our client to a node with small limits. */

import { describe, expect, it } from 'vitest';

import type { WavetankClient } from '../../../../runtime-node/client/index.js';
import { realNode } from '../../adapter/support/real-node.js';
import { clientOf, failureOf } from './support.js';

const KEYS = Array.from({ length: 12 }, (_, at) => `photos/${String(at).padStart(2, '0')}`);
const VALUE_BYTES = 700;
const LIMIT = 2_000;

/** A node whose answers hold two of these keys. */
async function filledNode(): Promise<{ readonly endpoint: string; readonly client: WavetankClient }> {
  const endpoint = await realNode({ maxResponseBytes: LIMIT });
  const client = clientOf([endpoint]);
  await client.keys.setMany(KEYS.map((key, at) => ({ key, value: new Uint8Array(VALUE_BYTES).fill(at) })));
  return { endpoint, client };
}

describe('keys with more bytes than one answer holds', () => {
  it('are refused as a bucket and in a scan, with what to do instead', async () => {
    const { client } = await filledNode();
    for (const read of [() => client.keys.getByBucket('photos'), () => client.keys.scan('photos')]) {
      const { code, reason } = await failureOf(read());

      expect(code).toBe('invalidInput');
      expect(reason).toMatch(
        /more than 2000 bytes, .*\(maxResponseBytes\): read a bucket in pages, with `iterate`/,
      );
    }
  });

  it('come in pages that end where the answer is full', async () => {
    const { client } = await filledNode();
    const page = await client.keys.range('photos');
    const all: string[] = [];
    for await (const { key, value } of client.keys.iterate('photos')) all.push(`${key} ${value?.[0]}`);

    expect(page.items.map(({ key }) => key)).toEqual(KEYS.slice(0, 2));
    expect(page.cursor).toBeDefined();
    expect(all).toEqual(KEYS.map((key, at) => `${key} ${at}`));
  });

  it('come in pages in a transaction too', async () => {
    const { client } = await filledNode();
    const seen = await client.transaction(async (session) => {
      const all: string[] = [];
      for await (const { key } of session.iterate('photos')) all.push(key);
      return all;
    });

    expect(seen).toEqual(KEYS);
  });

  it('are all there when they are asked for by their names', async () => {
    const { client } = await filledNode();
    const rows = await client.keys.getMany([...KEYS, 'photos/none']);

    expect(rows.map(({ outcome }) => outcome)).toEqual([...KEYS.map(() => 'got'), 'doesNotExist']);
    expect(rows.map(({ value }) => value?.[0])).toEqual([...KEYS.keys(), undefined]);
  });

  it('are named one by one to who asks for them over REST', async () => {
    const { endpoint } = await filledNode();
    const items = KEYS.map((key) => ({ key, revision: -1, durability: 1 }));
    const answer = await fetch(new URL('/v1/kv/try-get-many', endpoint), {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ items }),
    });
    const { items: rows } = (await answer.json()) as { items: { type: number; reason?: string }[] };

    const [got, later] = [rows.filter(({ type }) => type === 3), rows.filter(({ type }) => type === 101)];
    expect([got.length, later.length]).toEqual([2, KEYS.length - 2]);
    for (const { reason } of later) expect(reason).toContain('maxResponseBytes');
  });

  it('has no limit for one value', async () => {
    const { client } = await filledNode();
    await client.keys.set('one', new Uint8Array(3 * LIMIT));

    expect((await client.keys.get('one'))?.value).toHaveLength(3 * LIMIT);
    expect((await client.keys.getMany(['one']))[0]?.value).toHaveLength(3 * LIMIT);
  });
});

it('a value that is too large is refused once and for all, and the client goes on', async () => {
  const { keys } = clientOf([await realNode({ maxSingleBodyBytes: 100_000 })]);

  const { code, reason, attempts } = await failureOf(keys.set('k', new Uint8Array(1_000_000)));

  expect([code, attempts]).toEqual(['invalidInput', 1]);
  expect(reason).toMatch(/at most 100000 \(maxSingleBodyBytes\)/);
  expect((await keys.set('k', 'small')).written).toBe(true);
});
