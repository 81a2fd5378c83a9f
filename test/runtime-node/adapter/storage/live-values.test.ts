import { crc32 } from 'node:zlib';
import { expect, it } from 'vitest';
import type { LiveRecord } from '../../../../core/wal/live-records.js';
import { layOutRecord, payloadOf, sealRecord } from '../../../../core/wal/record.js';
import { liveValues, type OpenSegment } from '../../../../runtime-node/adapter/storage/live-values.js';

const SEED = 7;
const VALUES = { a: Buffer.from('one'), large: Buffer.alloc(3 << 20, 5), b: Buffer.from('two') };

function recordOfValues() {
  const changes = Object.entries(VALUES).map(([key, value]) => ({ type: 'Put' as const, key, value }));
  const parts = layOutRecord(changes, Buffer.allocUnsafe);
  sealRecord(
    parts,
    { seed: SEED, offset: 0, sequence: 1, stateBatches: 0 },
    crc32(Buffer.concat(payloadOf(parts))),
  );
  return Buffer.concat(parts);
}

async function read(bytes: Buffer, keys: readonly string[]) {
  const lengths: number[] = [];
  const file = {
    read(into: Buffer, at: number, length: number, position: number) {
      lengths.push(bytes.copy(into, at, position, position + length));
      return Promise.resolve();
    },
  } as unknown as OpenSegment['file'];
  const wanted = keys.map((key) => ({ key, record: { offset: 0 } as LiveRecord }));
  const values: (string | undefined)[] = [];
  const segment = { file, bytes: bytes.length, seed: SEED };
  for await (const { value } of liveValues(segment, wanted, ({ key }) => key !== 'large'))
    values.push(value && Buffer.from(value).toString());
  return { values, lengths };
}

it('reads a large record once for all its live keys, and in pieces', async () => {
  const bytes = recordOfValues();

  const { values, lengths } = await read(bytes, ['a', 'large', 'b']);

  expect(values).toEqual(['one', 'two']);
  expect(lengths.reduce((sum, length) => sum + length)).toBeLessThan(bytes.length + 100);
  expect(Math.max(...lengths)).toBe(1 << 20);
});

it('gives no value of a record whose payload has changed', async () => {
  const bytes = recordOfValues();
  bytes[2 << 20] = 6;

  expect((await read(bytes, ['a'])).values).toEqual([undefined]);
});
