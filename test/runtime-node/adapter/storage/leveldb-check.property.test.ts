/** Our reader of LevelDB's journals, checked against LevelDB itself and against arbitrary damage. */

import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';
import { Level } from 'level';
import { beforeAll, describe, expect, it } from 'vitest';

import { crc32c } from '../../../../runtime-node/adapter/storage/crc32c.js';
import { checkDatabase, readJournal } from '../../../../runtime-node/adapter/storage/leveldb-check.js';
import { runs } from '../../../support/tiers.js';

it('the checksum is that of the RFC', () => {
  // RFC 3720, B.4.
  expect(crc32c(new Uint8Array(32))).toBe(0x8a9136aa);
  expect(crc32c(new Uint8Array(32).fill(0xff))).toBe(0x62a8ab43);
  expect(crc32c(Uint8Array.from({ length: 32 }, (_, i) => i))).toBe(0x46dd794e);
  expect(crc32c(new TextEncoder().encode('123456789'))).toBe(0xe3069283);
});

describe('a journal that LevelDB wrote', () => {
  const sizes = [10, 40_000, 32_761, 0, 100_000, 5, 32_700, 60, 1];
  let journal: Buffer;

  beforeAll(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'wavetank-test-'));
    const database = new Level<string, Uint8Array>(folder, { valueEncoding: 'view' });
    await database.open();
    for (const [i, size] of sizes.entries())
      await database
        .batch()
        .put(`key ${i}`, new Uint8Array(size).fill(i + 1))
        .write({ sync: true });
    const name = (await readdir(folder)).find((each) => each.endsWith('.log')) as string;
    journal = await readFile(join(folder, name));
    expect(await checkDatabase(folder)).toEqual({ ok: true, batches: undefined });
    await database.close();
    expect(await checkDatabase(folder)).toEqual({ ok: true, batches: undefined });
    await rm(folder, { recursive: true });
  });

  it('has a record for each batch', () => {
    const { records, damage } = readJournal(journal);

    expect(damage).toBeUndefined();
    expect(records.map(({ length }) => length > 12)).toEqual(sizes.map(() => true));
    expect(records.map((record, i) => record.includes(`key ${i}`))).toEqual(sizes.map(() => true));
  });

  it('may have lost its end, at any byte', () => {
    fc.assert(
      fc.property(fc.nat(journal.length), (length) => {
        const { records, damage } = readJournal(journal.subarray(0, length));

        expect(damage).toBeUndefined();
        expect(records.length).toBeLessThanOrEqual(sizes.length);
      }),
    );
  });

  it('is damaged when any byte but those of the last batch has changed', () => {
    const last = journal.lastIndexOf('key 8') - 30;
    fc.assert(
      fc.property(fc.nat(last), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const other = Buffer.from(journal);
        other[at] = (other[at] as number) ^ flip;

        const { records, damage } = readJournal(other);

        // The padding at the end of a block may be anything.
        if (records.length === sizes.length) expect(32_768 - (at % 32_768)).toBeLessThan(7);
        else expect(damage).toBeDefined();
      }),
      { numRuns: runs(40) },
    );
  });

  it('never makes the reader throw, whatever it is', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 2_000 }), (bytes) => {
        expect(Array.isArray(readJournal(Buffer.from(bytes)).records)).toBe(true);
      }),
    );
  });
});
