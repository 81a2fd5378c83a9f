import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { parseSettings } from '../../../../../runtime-node/cli/cluster/settings.js';
import { KAHUNA_LIMITS } from '../../../../../runtime-node/index.js';
import type { Driver, Fields, ServicePath } from './driver.js';
import { beginSession } from './session.js';
import { PROTOCOLS, freshName, startService, TRANSPORTS, type Service } from './start.js';

let strict: Service;
let usual: Service;
beforeAll(async () => {
  [usual, strict] = await Promise.all([
    startService(),
    startService({
      limits: { ...KAHUNA_LIMITS.limits, maxValueBytes: 100, maxBatchItems: 3, maxPageRows: 2 },
      tuning: { maxTransactionMutations: 2, maxHolds: 3, maxHoldsPerHolder: 2 },
    }),
  ]);
});
afterAll(() => Promise.all([strict.stop(), usual.stop()]));

/** A text of the given number of bytes, in half as many characters. */
const text = (bytes: number): string => 'é'.repeat(Math.floor(bytes / 2)) + 'x'.repeat(bytes % 2);
const itemsOf = (bucket: string, length: number): readonly Fields[] =>
  Array.from({ length }, (_, i) => ({ key: `${bucket}/${i}`, value: 'x', flags: 1 }));
const codesOf = (answers: unknown): readonly number[] =>
  (answers as readonly Fields[]).map(({ type }) => Number(type)).sort((a, b) => a - b);

it('limits=kahuna sets the limits that are not set by name', () => {
  const settings = parseSettings('maxKeyBytes=0,limits=kahuna,maxPageRows=7', {});

  expect(settings).toMatchObject({
    maxKeyBytes: 0,
    maxPageRows: 7,
    maxValueBytes: 4_194_304,
    maxTransactionMutations: 20_000,
  });
  expect(() => parseSettings('limits=1', {})).toThrow('limits=kahuna');
});

it('a long bucket is refused in REST and gRPC, and a scan is whole', async () => {
  const driver = await usual.driver('REST');
  const items = itemsOf('large', 4_097).map((item) => ({ ...item, durability: 0 }));
  await driver.call('kv/try-set-many', { items });

  const large = { prefixKey: 'large', durability: 0 };
  const reason = expect.stringContaining('`iterate`') as string;
  expect(await driver.call('kv/get-by-bucket', large)).toMatchObject({ type: 100, items: [], reason });
  await expect((await usual.driver('gRPC')).call('kv/get-by-bucket', large)).rejects.toThrow('`iterate`');
  expect((await driver.call('kv/scan-all-by-prefix', large)).items).toHaveLength(4_097);
  expect(
    (await driver.call('kv/get-by-range', { prefix: 'large', limit: 0, durability: 0 })).items,
  ).toHaveLength(4_097);
});

describe.each(TRANSPORTS)('the limits of the port, by %s,', (protocol) => {
  let driver: Driver;
  beforeAll(async () => {
    driver = await strict.driver(protocol);
  });

  it.each<[string, ServicePath, (over: number) => Fields, number, number]>([
    ['key', 'kv/try-set', (over) => ({ key: text(16_384 + over), value: 'x' }), 0, 100],
    ['value', 'kv/try-set', (over) => ({ key: 'k', value: text(100 + over), durability: 0 }), 0, 100],
    [
      'compareValue',
      'kv/try-set',
      (over) => ({ key: 'k', compareValue: text(100 + over), flags: 16 }),
      1,
      100,
    ],
    ['script', 'kv/try-execute-tx-script', (over) => ({ script: `return "${text(65_527 + over)}"` }), 3, 99],
    ['lease', 'kv/snapshot-hold/renew', (over) => ({ holdId: 'h', leaseMs: 86_400_000 + over }), 103, 100],
  ])(
    'refuse a %s one above the limit, and only when they are on',
    async (_what, path, body, taken, refused) => {
      const unlimited = await usual.driver(protocol);

      expect((await driver.call(path, body(0))).type).toBe(taken);
      expect((await driver.call(path, body(1))).type).toBe(refused);
      expect((await unlimited.call(path, body(1))).type).toBe(taken);
    },
  );

  it.each<[ServicePath, string]>([
    ['kv/try-acquire-exclusive-lock', 'key'],
    ['kv/try-acquire-prefix-lock', 'key'],
    ['kv/try-acquire-range-lock', 'prefix'],
    ['kv/try-acquire-range-lock', 'startKey'],
    ['kv/try-acquire-range-lock', 'endKey'],
  ])('refuse %s with a long %s', async (path, field) => {
    const session = await beginSession(driver);
    const bucket = field === 'key' ? {} : { prefix: 'é' };

    expect((await session.call(path, { ...bucket, [field]: text(16_385) })).type).toBe(100);
    expect((await session.call(path, { ...bucket, [field]: text(16_384) })).type).toBe(5);
    await session.rollback();
  });

  it('let a key that is too long be deleted', async () => {
    const key = `long/${text(16_384)}`;
    await driver.call('kv/try-execute-tx-script', { script: `set "${key}" 1` });

    expect((await driver.call('kv/try-delete', { key })).type).toBe(4);
  });

  it('refuse all of a batch with too many items, or with one that is too large', async () => {
    const prefixKey = freshName('batch');

    const many = await driver.call('kv/try-set-many', { items: itemsOf(prefixKey, 4) });
    const large = await driver.call('kv/try-set-many', {
      items: [...itemsOf(prefixKey, 1), { key: 'k', value: text(101) }],
    });

    expect([codesOf(many.items), codesOf(large.items)]).toEqual([
      [100, 100, 100, 100],
      [100, 100],
    ]);
    expect(await driver.call('kv/get-by-bucket', { prefixKey })).toMatchObject({ type: 103 });
  });

  it('cut pages, also for a limit of 0 or 2^53 - 1, and refuse a negative limit', async () => {
    const prefix = freshName('page');
    await driver.call('kv/try-set-many', { items: itemsOf(prefix, 3) });

    for (const limit of [0, 3, Number.MAX_SAFE_INTEGER]) {
      expect(await driver.call('kv/get-by-range', { prefix, limit })).toMatchObject({
        items: [{}, {}],
        hasMore: true,
      });
    }
    expect((await driver.call('kv/get-by-range', { prefix, limit: -2 })).type).toBe(100);
    expect((await driver.call('kv/get-by-bucket', { prefixKey: prefix })).items).toHaveLength(3);
  });
});

describe.each(PROTOCOLS)('the limits of the node, by %s,', (protocol) => {
  let driver: Driver;
  beforeAll(async () => {
    driver = await strict.driver(protocol);
  });

  it.each([0, 1])(
    'refuse a key too many with locking type %i, and the session still commits',
    async (lockingType) => {
      const prefixKey = `${freshName('full')}/`;
      const session = await beginSession(driver, { lockingType });

      const codes: unknown[] = [];
      for (const name of 'aabcb') codes.push((await session.set(prefixKey + name, name)).type);

      expect(codes).toEqual([0, 0, 0, 113, 0]);
      expect((await driver.call('kv/try-delete', { key: `${prefixKey}c` })).type).toBe(103);
      expect((await session.commit()).type).toBe(8);
      expect(await driver.call('kv/get-by-bucket', { prefixKey })).toMatchObject({
        items: [{ value: 'a' }, { value: 'b' }],
      });
    },
  );

  it('count locks that are asked for at once', async () => {
    const session = await beginSession(driver);
    const lock = (): Promise<Fields> =>
      session.call('kv/try-acquire-exclusive-lock', { key: freshName('lock'), expiresMs: 0 });

    expect(codesOf(await Promise.all([lock(), lock(), lock()]))).toEqual([5, 5, 113]);
  });

  it.each(['set s1 1 set s2 2 set s3 3', 'set s1 1 get s2 get s3'])('abort %s', async (script) => {
    const answer = await driver.call('kv/try-execute-tx-script', { script, parameters: [] });

    expect(answer).toMatchObject({ type: 102, reason: expect.stringContaining('maxTransactionMutations') });
    expect((await driver.call('kv/try-get', { key: 's1' })).type).toBe(103);
  });

  it('refuse a hold too many, of a holder or in all, but not one that exists', async () => {
    const hold = (holderId: string, l: number): Promise<Fields> =>
      driver.call('kv/snapshot-hold/acquire', { holderId, timestamp: { n: 1, l, c: 0 }, leaseMs: 600_000 });

    const ofOne = await Promise.all([hold('a', 1), hold('a', 2), hold('a', 3)]);
    const others = [await hold('b', 1), await hold('c', 1), await hold('b', 1)];
    for (const { type, holdId } of [...ofOne, ...others]) {
      if (type === 0) await driver.call('kv/snapshot-hold/release', { holdId });
    }

    expect(codesOf(ofOne)).toEqual([0, 0, 112]);
    expect(others).toMatchObject([{ type: 0 }, { type: 112 }, { type: 0 }]);
  });
});
