/** The features that only REST or only gRPC has, and the readers of the client. */

import fc from 'fast-check';
import { expect, it } from 'vitest';

import { createEventReader } from '../../../../runtime-node/store/client/event-stream.js';
import { createClient } from '../../../../runtime-node/client/index.js';
import type { Fields } from '../../../../runtime-node/service/client/json-body.js';
import { frameIn } from '../../../../runtime-node/store/client/rest-watch.js';
import { startService, until } from '../api/services/start.js';
import { realNode } from '../../adapter/support/real-node.js';
import { watchCall } from './protocols.js';

const post = (url: string, body: unknown): Promise<Response> =>
  fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });

it('a gRPC call outlives a used id, its limit and a cancelled watch', async () => {
  const url = await realNode({ watchMaxPerCall: 2 });
  await using client = createClient({ endpoints: [url] });
  const call = watchCall(url);
  const frames = (async function* () {
    for await (const message of call)
      yield* (message.frames as readonly Fields[]).filter(({ type }) => type !== 1);
  })();
  const next = async (): Promise<unknown> => (await frames.next()).value;
  const open = (watchId: number): Promise<unknown> => {
    call.write({ watchId, scopeValue: 'k', durability: 1 });
    return next();
  };

  expect([await open(1), await open(1), await open(0), await open(2), await open(3)]).toMatchObject([
    { watchId: 1, type: 6, partitionId: -1 },
    { watchId: 1, type: 5, refusal: 100 },
    { watchId: 0, type: 5, refusal: 100 },
    { watchId: 2, type: 6 },
    { watchId: 3, type: 5, refusal: 111 },
  ]);
  call.write({ type: 1, watchId: 2 });
  await open(3);
  await client.keys.set('k', 'v');

  expect([await next(), await next()]).toMatchObject(
    [1, 3].map((watchId) => ({ watchId, type: 0, key: 'k' })),
  );
});

it('REST sends the fields of the specification, and a stopping node ends both wires with lag reason 5', async () => {
  const { url, stop } = await startService({ partitions: 1 });
  await until(
    () => fetch(`${url}/readyz`),
    ({ ok }) => ok,
  );
  const call = watchCall(url);
  call.write({ watchId: 1, scopeValue: 'k', durability: 1 });
  await new Promise((resolve) => call.once('readable', resolve));
  const response = await post(`${url}/v1/kv/watch`, {
    scopeKind: 0,
    scopeValue: 'k',
    partitions: null,
    resumePartitions: null,
  });
  await post(`${url}/v1/kv/try-set`, { key: 'k', value: 'bmV3', flags: 1 });

  const [text, messages] = await Promise.all([response.text(), call.toArray(), stop()]);

  const zero = { n: 0, l: 0, c: 0 };
  const frames = text.match(/(?<=^data: ).*(?=\n\n)/gm)?.map((data) => JSON.parse(data) as Fields);
  expect(response.headers.get('content-type')).toBe('text/event-stream');
  expect(frames?.filter(({ frame }) => frame !== 1)).toMatchObject([
    { frame: 6, type: 3, partitionId: -1, partitions: [1] },
    {
      frame: 0,
      type: 3,
      partitionId: 1,
      key: 'k',
      kind: 0,
      value: 'bmV3',
      revision: 0,
      expires: zero,
      transactionId: zero,
      origin: null,
    },
    { frame: 3, type: 3, partitionId: -1, lagReason: 5 },
  ]);
  expect(messages.at(-1).frames.at(-1)).toMatchObject({ type: 3, lagReason: 5 });
});

it('any value in any field is answered or refused by name', async () => {
  const url = await realNode();
  const valid = {
    watch: {
      scopeKind: 2,
      scopeValue: 'a',
      startKey: '',
      capacity: 1,
      partitions: [],
      resumeFrom: null,
      resumePartitions: [],
    },
    'history-holds': { operation: 0, holderId: 'h', partitions: [1], timestamp: { l: 5 }, leaseMs: 5 },
  };
  const fields = Object.entries(valid).flatMap(([path, body]) =>
    Object.keys(body).map((name) => ({ path, body, name })),
  );
  const small = fc.oneof(fc.integer({ min: -2, max: 6 }), fc.jsonValue({ maxDepth: 1 }));

  await fc.assert(
    fc.asyncProperty(
      fc.constantFrom(...fields),
      fc.oneof(small, fc.array(small)),
      async ({ path, body, name }, value) => {
        const response = await post(`${url}/v1/kv/${path}`, { ...body, [name]: value });
        if (response.ok) return response.body?.cancel();
        expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(name)]);
      },
    ),
  );
});

it('events are read wherever the stream is cut, and no frame makes the reader throw', () => {
  const frame = fc.record({
    frame: fc.nat(8),
    kind: fc.jsonValue(),
    value: fc.jsonValue(),
    cursors: fc.jsonValue(),
    timestamp: fc.jsonValue(),
  });
  fc.assert(
    fc.property(
      fc.array(frame),
      fc.constantFrom('\n', '\r\n'),
      fc.integer({ min: 1, max: 50 }),
      (frames, end, size) => {
        const lines = frames.map((one) => JSON.stringify(one));
        const text = `${lines.map((line) => `: comment${end}data: ${line}${end}${end}`).join('')}data: {"cut`;
        const pieces = text.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? [];

        expect(pieces.flatMap(createEventReader())).toEqual(lines);
        expect(() => frames.map(frameIn)).not.toThrow();
      },
    ),
  );
});
