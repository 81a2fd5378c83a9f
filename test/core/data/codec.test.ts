import { isUtf8 } from 'node:buffer';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { dataCodec } from '../../../core/index.js';
import { utf8Bytes, utf8Text } from '../../../core/data/utf8.js';
import { runs } from '../../support/tiers.js';

const { encode, decode } = dataCodec();

it('data comes back as it was', () => {
  const data = fc.anything({
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    stringUnit: 'binary',
    maxDepth: 3,
  });

  fc.assert(
    fc.property(data, (value) => void expect(decode(encode(value))).toEqual({ ok: true, value })),
    {
      examples: [['\ud800 %41'], ['€'.repeat(10_000)], [JSON.parse('{"__proto__":{"$set":1}}')]],
    },
  );
});

it('UTF-8 is read as Node reads it', () => {
  const bytes = fc
    .array(fc.constantFrom(0x25, 0x41, 0x80, 0xa0, 0xbf, 0xc0, 0xc3, 0xe2, 0xed, 0xf0, 0xf4), {
      maxLength: 4,
    })
    .map((list) => Buffer.from(list));

  fc.assert(
    fc.property(
      bytes,
      (given) => void expect(utf8Text(given)).toBe(isUtf8(given) ? given.toString() : undefined),
    ),
    { numRuns: runs(2_000) },
  );
});

it('any JSON with tags is read, or refused with what the tag takes', () => {
  const key = fc.constantFrom(
    '$map',
    '$set',
    '$bytes',
    '$bigint',
    '$number',
    '$record',
    '$undefined',
    '$date',
    'a',
  );

  fc.assert(
    fc.property(fc.object({ key, maxKeys: 2, maxDepth: 3 }), (json) => {
      const decoded = decode(utf8Bytes(JSON.stringify(json)));

      if (decoded.ok) expect(decode(encode(decoded.value))).toEqual(decoded);
      else expect(decoded.reason).toMatch(/^the value of "\$\w+" must be/);
    }),
    { numRuns: runs(1_000) },
  );
});

it.each([
  ['500 levels', '['.repeat(100_000) + ']'.repeat(100_000)],
  ['10,000 digits', `{"$bigint":"${'9'.repeat(10_001)}"}`],
])('more than %s are refused', (limit, text) => {
  expect(decode(utf8Bytes(text))).toEqual({ ok: false, reason: expect.stringContaining(limit) });
});
