import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { limitsWithin } from '../../../../runtime-node/service/http/heap.js';
import { parsedJsonBytes } from '../../../../runtime-node/service/http/json-size.js';
import { createLifter } from '../../../../runtime-node/service/http/large-strings.js';
import { createParsing, ELEMENT_BYTES, ROW_BYTES } from '../../../../runtime-node/service/http/parsing.js';
import { decodedBytes } from '../../../../runtime-node/store/grpc/message-size.js';
import { loadSchema } from '../../../../runtime-node/store/grpc/schema.js';

const MIB = 1 << 20;

function sizeOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  const parts = Object.values(value);
  return parts.reduce<number>(
    (sum, part) => sum + sizeOf(part),
    ROW_BYTES + Math.max(0, parts.length - 1) * ELEMENT_BYTES,
  );
}

describe('the size of JSON', () => {
  const tricky = fc.string({ unit: fc.constantFrom('"', '\\', ',', '{', '[', 'a') });

  it('counts the elements, whatever the strings hold', () => {
    const values = fc.array(fc.oneof(fc.jsonValue(), tricky, fc.dictionary(tricky, tricky)));
    fc.assert(
      fc.property(values, (value) => {
        expect(parsedJsonBytes(JSON.stringify(value), ROW_BYTES, Infinity)).toBe(sizeOf(value));
      }),
    );
  });

  it('ends for any text, just above the limit', () => {
    fc.assert(
      fc.property(tricky, (text) => {
        expect(parsedJsonBytes(text, ROW_BYTES, 2_000)).toBeLessThanOrEqual(2_000 + ROW_BYTES);
      }),
    );
  });

  it('a body of many short strings is kept in few pieces while it comes', () => {
    const body = Buffer.from(JSON.stringify(Array.from({ length: 100_000 }, (_, i) => (i % 2 ? 'a' : '\n'))));
    const lifter = createLifter(body.length);

    for (let at = 0; at < body.length; at += 1_000) lifter.push(body.subarray(at, at + 1_000));

    const { chunks } = lifter.end();
    expect(chunks.length).toBeLessThan(2_048);
    expect(Buffer.concat(chunks).equals(body)).toBe(true);
  });
});

describe('the size of a gRPC message', () => {
  const { root } = loadSchema('keyvalues.proto');
  const stream = root.lookupType('GrpcBatchClientKeyValueRequest');
  const watch = root.lookupType('GrpcWatchRequest');

  it('counts rows at every depth, and packed numbers', () => {
    const rows = stream.encode({ Frame: { Items: [{}, { Frame: { Items: [{}] } }] } }).finish();
    const numbers = watch.encode({ Partitions: [1, 2, 3] }).finish();

    expect(decodedBytes(stream, rows, Infinity)).toBe(5 * (ROW_BYTES + ELEMENT_BYTES));
    expect(decodedBytes(watch, numbers, Infinity)).toBe(4 * ELEMENT_BYTES);
  });

  it('ends for any bytes, and grows no faster than they do', () => {
    const byte = fc.oneof(fc.constantFrom(0x8a, 0x01, 0x0a, 0, 2, 5), fc.nat(255));
    fc.assert(
      fc.property(fc.array(byte, { maxLength: 60 }), (bytes) => {
        const size = decodedBytes(stream, Uint8Array.from(bytes), Infinity);
        expect(size).toBeLessThanOrEqual(Math.ceil(bytes.length / 2) * (ROW_BYTES + ELEMENT_BYTES));
      }),
    );
  });
});

describe('the memory for parsed requests', () => {
  it('is shared by large requests, and never shuts out small ones', () => {
    const parsing = createParsing(10 * MIB);
    const first = parsing.take(10 * MIB);

    const types = [11 * MIB, 2 * MIB, MIB].map((bytes) => parsing.take(bytes).type);
    if (first.type === 'Reserved') for (let times = 0; times < 2; times += 1) first.release();

    expect(types).toEqual(['TooLarge', 'Full', 'Reserved']);
    expect(parsing.held()).toBe(0);
  });

  it('counts small requests in JSON apart from large ones, and refuses no request for good because of its text', () => {
    const parsing = createParsing(10 * MIB);

    const types = [20 * MIB, 2 * MIB, MIB, MIB, MIB].map((textBytes) => parsing.take(0, textBytes).type);

    expect(types).toEqual(['Reserved', 'Full', 'Reserved', 'Reserved', 'Full']);
  });

  it.each([
    [Infinity, 16],
    [30 * MIB, 5],
    [0, 2],
  ])('with %d free bytes of heap has room for %d requests', (free, count) => {
    const parsing = createParsing(32 * MIB, () => free);

    const taken = Array.from({ length: 20 }, () => parsing.take(2 * MIB));

    expect(taken.filter(({ type }) => type === 'Reserved')).toHaveLength(count);
  });

  it('lets a bounded number of requests wait, in their order', async () => {
    const parsing = createParsing(MIB);
    const first = parsing.take(0, MIB / 2);
    const order: number[] = [];

    const waits = [0, 1, 2, 3].map(async (i) => {
      const reservation = await parsing.wait(0, MIB);
      if (reservation !== undefined) order.push(i);
      reservation?.release();
    });
    const overtaking = parsing.take(0, 1).type;
    if (first.type === 'Reserved') first.release();
    await Promise.all(waits);

    expect([overtaking, order, parsing.held()]).toEqual(['Full', [0, 1, 2], 0]);
    expect([parsing.take(0, MIB).type, parsing.wait(0, MIB)]).toEqual(['Reserved', expect.any(Promise)]);
  });

  it('follows the memory limit, and holds the largest batch of Kahuna in 256 MiB', () => {
    const { maxParsedBytes } = limitsWithin(256 * MIB, { maxParsedBytes: 1 << 30 });

    expect(maxParsedBytes).toBeLessThan(52 * MIB);
    expect(maxParsedBytes).toBeGreaterThan(20_000 * (2 * ROW_BYTES + 9 * ELEMENT_BYTES));
  });
});
