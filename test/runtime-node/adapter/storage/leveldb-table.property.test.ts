/** Tables as LevelDB writes them, with compressed and with plain blocks, and any damage to them. */

import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';
import { Level } from 'level';
import { beforeAll, describe, expect, it } from 'vitest';

import { correctJournal } from '../../../../runtime-node/adapter/storage/leveldb-check.js';
import { correctTable, damageOfTable } from '../../../../runtime-node/adapter/storage/leveldb-table.js';
import { decompressSnappy } from '../../../../runtime-node/adapter/storage/snappy.js';
import { defined } from '../../../support/defined.js';

/** Some values compress well and some do not. There are enough that the index has more than one entry. */
async function writeTable(compression: boolean): Promise<Buffer> {
  const folder = await mkdtemp(join(tmpdir(), 'wavetank-test-'));
  const options = { valueEncoding: 'view', compression } as const;
  const database = new Level<string, Uint8Array>(folder, options);
  await database.open();
  for (let i = 0; i < 300; i += 1) {
    const value = Uint8Array.from({ length: 200 }, (_, at) =>
      i % 3 === 0 ? (i * 7919 + at * at * 31) >>> 3 : i,
    );
    await database.put(`a common beginning of keys/${String(i).padStart(8, '0')}`, value);
  }
  await database.close();
  // The next start makes a table of the journal.
  const again = new Level<string, Uint8Array>(folder, options);
  await again.open();
  await again.close();
  const name = (await readdir(folder)).find((each) => each.endsWith('.ldb')) as string;
  const table = await readFile(join(folder, name));
  await rm(folder, { recursive: true });
  return table;
}

describe.each([true, false])('a table of LevelDB (compressed: %s)', (compression) => {
  let table: Buffer;
  beforeAll(async () => {
    table = await writeTable(compression);
  });

  it('that is whole has no damage', () => {
    expect(table.length).toBeGreaterThan(10_000);
    expect(damageOfTable(table)).toBeUndefined();
  });

  it('is damaged when any byte of its blocks has changed', () => {
    fc.assert(
      fc.property(fc.nat(table.length - 49), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const other = Buffer.from(table);
        other[at] = (other[at] as number) ^ flip;

        expect(damageOfTable(other)).toMatch(/is damaged in the block at byte \d+/);
      }),
    );
  });

  it('is whole again after the correction of any flipped bit', () => {
    const fromEnd = fc.oneof(fc.nat(table.length - 1), fc.nat(60));
    fc.assert(
      fc.property(fromEnd, fc.nat(7), (back, bit) => {
        const other = Buffer.from(table);
        other[table.length - 1 - back] = defined(other.at(-1 - back)) ^ (1 << bit);

        correctTable(other);

        expect(damageOfTable(other)).toBeUndefined();
        expect(other.subarray(0, -48).equals(table.subarray(0, -48))).toBe(true);
      }),
    );
  });

  it('never makes a correction throw, whatever it is', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80, size: 'max' }), fc.nat(60), (bytes, kept) => {
        const file = Buffer.concat([bytes, table.subarray(table.length - kept)]);

        for (const correct of [correctTable, correctJournal]) expect(() => correct(file)).not.toThrow();
      }),
    );
  });

  it('never makes the reader throw, whatever it is', () => {
    fc.assert(
      fc.property(fc.nat(table.length), fc.uint8Array({ maxLength: 100 }), (at, noise) => {
        const other = Buffer.concat([table.subarray(0, at), noise, table.subarray(at)]);

        expect(['string', 'undefined']).toContain(typeof damageOfTable(other));
      }),
    );
  });
});

describe('a compressed block', () => {
  it('may copy what it is just making', () => {
    // 9 bytes: "ab", then 7 bytes from 2 back.
    const block = Buffer.from([9, 1 << 2, 0x61, 0x62, (3 << 2) | 1, 2]);

    expect(decompressSnappy(block)?.toString()).toBe('ababababa');
  });

  it('that is none is told from one, and takes no more memory than one', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
        const result = decompressSnappy(Buffer.from(bytes));

        expect(result === undefined || result.length <= 32 * bytes.length).toBe(true);
      }),
    );
  });
});
