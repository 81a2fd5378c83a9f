import { afterEach, expect, it, vi } from 'vitest';
import { KeyValueCode, ZERO_TIMESTAMP, type ClientAnswer, type ClientCall } from '../../../../core/index.js';
import { refusal } from '../../../../core/operations/operation.js';
import { piecesOfJson } from '../../../../runtime-node/service/http/json-pieces.js';
import { createReading } from '../../../../runtime-node/service/http/reading.js';
import { createTurns } from '../../../../runtime-node/service/http/turns.js';
import { listJson, valueJson } from '../../../../runtime-node/store/rest/answers/parts.js';
import { readBody } from '../../../../runtime-node/store/rest/fields.js';
import { doBatch } from '../../../../runtime-node/store/service/calls/batch.js';
import { doRange } from '../../../../runtime-node/store/service/calls/range.js';
import { readGetMany } from '../../../../runtime-node/store/service/requests/batch.js';
import { fakeBackend } from '../api/fake-backend.js';

const MIB = 1 << 20;
const VALUE = new Uint8Array(4 * MIB);
const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

afterEach(() => void vi.useRealTimers());

function backendWith(maxBytes: number, request: (call: ClientCall) => Promise<ClientAnswer>) {
  const reading = createReading(maxBytes);
  const turns = createTurns({ maxRows: 128, maxWaiting: 1_000 });
  const admission = { reading, turns, maxRequestsUnderWay: 1_000, maxResponseBytes: 64 * MIB };
  const held = () => Number(/^wavetank_client_reading_bytes (\d+)/m.exec(reading.metrics())?.[1]);
  return { backend: { ...fakeBackend(request), admission }, held };
}

/** The page of a range with five pages. */
function pageFor({ operation }: ClientCall, rows: number, value: Uint8Array): ClientAnswer {
  const number = operation.type === 'Scan' ? Number(operation.from?.key.slice('b/'.length) ?? 0) + 1 : 0;
  const item = { key: `b/${number}`, value, revision: 0, lastModified: ZERO_TIMESTAMP };
  const items = Array.from({ length: rows }, () => item);
  const page = { family: 'page', code: KeyValueCode.got, items, hasMore: number < 5, lastKey: item.key };
  return { ...page, at: ZERO_TIMESTAMP } as unknown as ClientAnswer;
}

const RANGE = { type: 'Range', range: { prefix: 'b/', limit: Infinity } } as const;

it('reads that need far more than the share together all end, and never hold much more than the share and one answer', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  let most = 0;
  const { backend, held } = backendWith(16 * MIB, async (call) => {
    most = Math.max(most, held());
    await nextTurn();
    return pageFor(call, 1, VALUE);
  });

  const done = await Promise.all(Array.from({ length: 30 }, () => doRange(backend, RANGE)));

  expect(done.map(({ items }) => items.length)).toEqual(Array(30).fill(5));
  expect(most).toBeGreaterThan(16 * MIB);
  expect(most).toBeLessThanOrEqual((16 + 8 + 20 + 8) * MIB);
  expect(held()).toBe(0);
});

it('a read that gets no room in time is told to retry, and has asked for nothing', async () => {
  vi.useFakeTimers();
  let asked = 0;
  const { backend } = backendWith(MIB, () => new Promise(() => (asked += 1)));
  void doRange(backend, RANGE);

  const second = doRange(backend, RANGE);
  await vi.advanceTimersByTimeAsync(1_000);

  expect(await second).toMatchObject({
    code: KeyValueCode.mustRetry,
    reason: expect.stringMatching(/^overloaded/),
  });
  expect(asked).toBe(1);
});

it('fewer reads begin in a heap that fills up', async () => {
  vi.useFakeTimers();
  const reading = createReading(8 * MIB, () => 10 * MIB);
  const load = vi.fn(() => new Promise<object>(() => undefined));

  for (let i = 0; i < 8; i += 1) void reading.run((read) => read.load(MIB, load));
  await vi.advanceTimersByTimeAsync(1);

  expect(load).toHaveBeenCalledTimes(2);
});

it('a read of many partitions waits for its own pages without a time limit', async () => {
  vi.useFakeTimers();
  const slowPage = () => new Promise<object>((resolve) => setTimeout(resolve, 700, {}));

  const pages = createReading(MIB).run((read) => Promise.all([1, 2, 3].map(() => read.load(MIB, slowPage))));
  await vi.runAllTimersAsync();

  expect(await pages).toEqual([{}, {}, {}]);
});

it('a read loads no further page when its client has gone', async () => {
  let asked = 0;
  const { backend } = backendWith(
    64 * MIB,
    (call) => ((asked += 1), Promise.resolve(pageFor(call, 1, VALUE))),
  );

  const { code } = await doRange(backend, RANGE, () => asked < 2);

  expect([code, asked]).toEqual([KeyValueCode.mustRetry, 2]);
});

it('a page of tiny rows may exceed the share, and ends at the most rows of an answer', async () => {
  const { backend } = backendWith(400_000, (call) => Promise.resolve(pageFor(call, 512, new Uint8Array(1))));
  const admission = { ...backend.admission, maxResponseRows: 2_000 };

  const { items, hasMore } = await doRange({ ...backend, admission }, RANGE);

  expect([items.length, hasMore]).toEqual([2_000, true]);
});

it('a batch stops reading large values while an older read has used up the share', async () => {
  const { backend, held } = backendWith(16 * MIB, async () => {
    await nextTurn();
    return { ...refusal(KeyValueCode.got), value: VALUE };
  });
  const body = JSON.stringify({ items: Array.from({ length: 100 }, (_, i) => ({ key: `${i}` })) });
  const got = async () =>
    (
      await doBatch(
        { ...backend, admission: { ...backend.admission, maxResponseBytes: 1e9 } },
        readGetMany(readBody(body)),
      )
    ).rows.filter(({ answer }) => answer.code === KeyValueCode.got).length;

  const beside = await backend.admission.reading.run((older) => (older.keep(16 * MIB), got()));

  expect(beside).toBeLessThanOrEqual(16);
  expect(await got()).toBe(100);
  expect(held()).toBe(0);
});

it('the text of a long list is outside the heap', () => {
  const values = Array.from({ length: 300 }, (_, i) => new Uint8Array(i % 100 === 0 ? 5_000 : 3_000).fill(i));

  const json = listJson(values, valueJson);

  const inHeap = [json].flat().reduce((sum, part) => sum + (typeof part === 'string' ? part.length : 0), 0);
  expect(inHeap).toBeLessThan(64 << 10);
  expect(JSON.parse(`[${Buffer.concat([...piecesOfJson(json)]).toString()}]`)).toEqual(
    values.map((value) => Buffer.from(value).toString('base64')),
  );
});
