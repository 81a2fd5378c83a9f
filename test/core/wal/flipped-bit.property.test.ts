import fc from 'fast-check';
import { expect, it } from 'vitest';
import { correctSegment, flipBit } from '../../../core/wal/flipped-bit.js';
import { createLogImage } from '../../../core/wal/log-image.js';
import { sumOfWords } from '../../../core/wal/record.js';
import { defined } from '../../support/defined.js';
import { runs } from '../../support/tiers.js';

function logOf(values: readonly Uint8Array[]) {
  const image = createLogImage('5eed'.repeat(8), 2_048);
  const places = values.map((value) => image.append([{ type: 'Put', key: 'key', value }]));
  return { file: defined(image.segments.get(1)), places };
}

it('one flipped bit in each record is corrected', () => {
  const records = fc.array(fc.tuple(fc.uint8Array({ maxLength: 200, size: 'max' }), fc.nat()), {
    maxLength: 5,
  });
  fc.assert(
    fc.property(records, fc.nat(44 * 8 - 1), (drawn, inHeader) => {
      const { file, places } = logOf(drawn.map(([value]) => value));
      const damaged = file.slice();
      flipBit(damaged, inHeader);
      places.forEach(({ offset, end }, i) =>
        flipBit(damaged, 8 * offset + (defined(drawn[i])[1] % (8 * (end - offset)))),
      );

      correctSegment(damaged);

      expect(Buffer.compare(damaged, file)).toBe(0);
    }),
    { numRuns: runs(500) },
  );
});

it('other damage is left as it is', () => {
  fc.assert(
    fc.property(fc.uint8Array({ minLength: 1, maxLength: 60 }), fc.nat(400), (bytes, at) => {
      const { file } = logOf([new Uint8Array(100).fill(7), new Uint8Array(100).fill(9)]);
      const damaged = file.slice();
      damaged.set(bytes, at);
      const found = damaged.slice();

      correctSegment(damaged);

      expect(damaged.every((byte, i) => byte === found[i] || byte === file[i])).toBe(true);
    }),
    { numRuns: runs(500) },
  );
});

it('damage whose CRC looks like one flipped bit is not corrected', () => {
  const { file, places } = logOf([new Uint8Array(100)]);
  // The polynomial itself, which no CRC-32 notices, and one bit more.
  file.set([0x41, 0x06, 0x71, 0xdb, 0x01, 0, 0, 0, 0, 0x10], defined(places[0]).end - 50);
  const found = file.slice();

  correctSegment(file);

  expect(file).toEqual(found);
});

it('the second checksum does not depend on the parts of a payload', () => {
  fc.assert(
    fc.property(fc.array(fc.uint8Array()), (parts) => {
      expect(sumOfWords(parts)).toBe(sumOfWords([Buffer.concat(parts)]));
    }),
    { numRuns: runs(500) },
  );
});
